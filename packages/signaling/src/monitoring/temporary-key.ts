import type { SignalingOptions } from "../config/options.ts";
import type { Logger } from "./logger.ts";

/** A temporary manifest key harms only a cluster, and pages that pin it, of which the server does not know. */
export function reportTemporaryKey(options: SignalingOptions, isClustered: boolean, logger: Logger): void {
  const { manifestKeyFile, origins, originMap } = options;
  if (manifestKeyFile !== undefined || origins.length + originMap.length === 0) return;
  const fact = "Manifests are signed with a temporary key";
  if (isClustered)
    logger.warn({}, `${fact}: give all processes of the cluster the same --manifest-key-file.`);
  else logger.info({}, `${fact}. If your pages pin it with manifestKey, set --manifest-key-file.`);
}
