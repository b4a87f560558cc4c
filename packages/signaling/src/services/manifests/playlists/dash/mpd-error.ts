import type { FailureCode } from "../../common/failure.ts";

/** Why an MPD is refused. The message ends a sentence that begins with its URL, and quotes nothing of it. */
export class MpdError extends Error {
  readonly code: FailureCode;

  constructor(code: FailureCode, message: string) {
    super(message);
    this.code = code;
  }
}
