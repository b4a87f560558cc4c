import { readFileSync, statSync } from "node:fs";
import { findOrigin } from "@rivulet/sdk/content";
import type { SignalingServer } from "../../../api.ts";
import { type OriginCredentials, readOriginCredentials } from "../../../config/origin-credentials.ts";
import { readOriginMapping, servedOrigins } from "../../../config/origin-mapping.ts";
import type { Core } from "../../../core.ts";
import { ifValid } from "../../../json/read.ts";
import { metric } from "../../../monitoring/metrics.ts";
import { WatchedFile } from "../../../reloading/watched-file.ts";
import type { Service } from "../../../service.ts";
import { AwsProfile } from "./aws-profile.ts";

/** What the service logs in with: headers for origins, and a key for buckets. Both expire, so their files are watched. */
export class Credentials implements Service {
  /** Set if `--origin-map` names a bucket. */
  readonly aws: AwsProfile | undefined;
  readonly #files: readonly WatchedFile[];
  #byOrigin: OriginCredentials;

  constructor({ options, runtime: { logger }, services }: Core) {
    const { manifestCredentials = "{}", manifestCredentialsFile: path } = options;
    const served = servedOrigins(options);
    this.#byOrigin = readOriginCredentials(Buffer.from(manifestCredentials), "manifestCredentials", served);
    const load = (bytes: Buffer, source: string) => {
      this.#byOrigin = readOriginCredentials(bytes, source, served);
      logger.info({ origins: this.#byOrigin.size }, "The origin credentials were loaded.");
    };
    // A pipe, as in `<(vault read …)`, can be read only once.
    const isPipe = path !== undefined && ifValid(() => statSync(path).isFIFO());
    if (isPipe) load(readFileSync(path), path);
    const hasBucket = options.originMap.some((text) => readOriginMapping(text)?.type === "bucket");
    this.aws = hasBucket ? new AwsProfile(process.env) : undefined;
    const renew = (bytes: Buffer) => {
      this.aws?.renew(bytes.toString());
      logger.info({}, "The bucket's key was loaded.");
    };
    this.#files = [
      { path: isPipe ? undefined : path, subject: "credentials", load },
      { path: this.aws?.keyFile, subject: "AWS credentials", load: renew },
    ].flatMap((file) => (file.path === undefined ? [] : services.add(new WatchedFile({ ...file, logger }))));
  }

  get(origin: string): Readonly<Record<string, string>> | undefined {
    return this.#byOrigin.get(findOrigin([...this.#byOrigin.keys()], origin) ?? "");
  }

  metrics(): string[] {
    const isValid = this.#files.length > 0 ? this.#files.every((file) => file.isValid) : undefined;
    return [
      metric("rivulet_credentials_file_valid", "0 while the credentials file cannot be used.", isValid),
    ];
  }

  api(): Pick<SignalingServer, "reloadCredentials"> {
    const reloadCredentials = async () => {
      const results = await Promise.all(this.#files.map((file) => file.reload()));
      return results.length > 0 && results.every(Boolean);
    };
    return { reloadCredentials };
  }
}
