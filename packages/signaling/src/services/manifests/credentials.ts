import { readFileSync, statSync } from "node:fs";
import { findOrigin } from "@rivulet/sdk/content";
import type { SignalingServer } from "../../api.ts";
import { type OriginCredentials, readOriginCredentials } from "../../config/origin-credentials.ts";
import { servedOrigins } from "../../config/origin-mapping.ts";
import type { Core } from "../../core.ts";
import { ifValid } from "../../json/read.ts";
import { metric } from "../../monitoring/metrics.ts";
import { WatchedFile } from "../../reloading/watched-file.ts";
import type { Service } from "../../service.ts";

/** The headers with which the service logs in to origins. Access tokens expire, so their file is watched. */
export class Credentials implements Service {
  readonly #file: WatchedFile;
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
    this.#file = services.add(
      new WatchedFile({ path: isPipe ? undefined : path, subject: "credentials", load, logger }),
    );
  }

  get(origin: string): Readonly<Record<string, string>> | undefined {
    return this.#byOrigin.get(findOrigin([...this.#byOrigin.keys()], origin) ?? "");
  }

  metrics(): string[] {
    const { isValid } = this.#file;
    return [
      metric("rivulet_credentials_file_valid", "0 while the credentials file cannot be used.", isValid),
    ];
  }

  api(): Pick<SignalingServer, "reloadCredentials"> {
    return { reloadCredentials: () => this.#file.reload() };
  }
}
