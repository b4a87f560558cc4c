import type { ServiceStatus } from "../../monitoring/counts.ts";
import type { AudienceStatus, Selection } from "../../monitoring/status.ts";
import type { StatusBody } from "./body.ts";
import { type PageFile, readPageFile } from "./page-file.ts";
import { selectionOf } from "./selection.ts";

interface StatusParts {
  readonly status: (selection: Selection) => Promise<AudienceStatus>;
  readonly policyError: () => string | undefined;
  readonly service: () => ServiceStatus | undefined;
}

const NO_SNIFFING = { "x-content-type-options": "nosniff" };

/** The responses of `/status` and `/status.json`. The caller checks the token. */
export class StatusEndpoint {
  readonly #parts: StatusParts;
  #file: PageFile | undefined;

  constructor(parts: StatusParts) {
    this.#parts = parts;
  }

  async page() {
    this.#file ??= await readPageFile();
    return { status: 200, body: this.#file.body, headers: { ...this.#file.headers, ...NO_SNIFFING } };
  }

  async json(query: URLSearchParams) {
    const selection = selectionOf(query);
    if (typeof selection === "string")
      return { status: 400, body: { code: "bad-request", message: selection } };
    const policyError = this.#parts.policyError();
    const service = this.#parts.service();
    const body: StatusBody = {
      ...(await this.#parts.status(selection)),
      ...(policyError && { policyError }),
      ...(service && { service }),
    };
    return { status: 200, body: JSON.stringify(body), headers: NO_SNIFFING };
  }
}
