import { RivuletError } from "../../base/errors.ts";

/** The name of a `DOMException`, such as `NotFoundError`; of any realm; empty for what has none. */
export function nameOfError(cause: unknown): string {
  return (cause as Partial<Error> | null | undefined)?.name ?? "";
}

/** With these, browsers refuse a file that has changed since the user selected it (Firefox: `AbortError`). */
const CHANGED = new Set(["NotReadableError", "NotFoundError", "AbortError"]);

/** Why a shared file cannot be read. Without a cause, its size has changed. */
export function readProblem(path: string, cause?: unknown): RivuletError {
  if (cause === undefined || CHANGED.has(nameOfError(cause))) {
    return new RivuletError(
      "file-changed",
      `"${path}" was changed, moved or deleted after it was shared. Share it again.`,
      { cause },
    );
  }
  return new RivuletError("file-unreadable", `"${path}" cannot be read: ${cause}`, { cause });
}

/** Why something could not be written; `what` begins the sentence. */
export function writeProblem(what: string, cause: unknown): RivuletError {
  if (cause instanceof RivuletError) return cause;
  if (nameOfError(cause) === "QuotaExceededError") {
    return new RivuletError(
      "storage-full",
      `${what} could not be written: the disk or this site's storage quota is full. Free some space and open the link again.`,
      { cause },
    );
  }
  return new RivuletError("file-unwritable", `${what} could not be written: ${cause}`, { cause });
}
