/** Stable error codes. Programs should check `error.code`; the message is for people, and may change. */
export type ErrorCode =
  // configuration
  | "bad-option"
  | "unsupported-browser"
  | "insecure-context"
  // manifest
  | "manifest-unreachable"
  | "manifest-malformed"
  | "manifest-too-large"
  | "manifest-untrusted"
  | "too-many-manifests"
  | "segments-unlisted"
  | "segments-differ"
  // content delivery
  | "unknown-resource"
  | "stale-manifest"
  | "integrity-mismatch"
  | "range-not-satisfiable"
  | "origin-failed"
  | "aborted"
  | "destroyed"
  // wire
  | "frame-malformed"
  | "frame-too-large"
  | "frame-unknown-type"
  | "protocol-version"
  | "protocol-violation"
  | "message-malformed"
  | "message-too-large"
  | "message-unknown-type"
  | "signaling-refused"
  | "guard-unavailable"
  // environment
  | "connection-failed"
  | "peers-unreachable"
  | "storage-unavailable"
  | "storage-full"
  | "storage-corrupt"
  | "worker-unavailable"
  | "file-unreadable"
  | "file-unwritable"
  // shares
  | "file-changed"
  | "files-missing"
  | "bad-link"
  | "password-needed"
  | "password-wrong"
  | "peer-untrusted"
  | "share-open-elsewhere"
  | "share-malformed"
  // short codes
  | "bad-code"
  | "code-unknown"
  | "code-wrong"
  | "code-expired"
  | "code-interrupted"
  | "code-rate-limited"
  | "codes-unavailable"
  // rooms
  | "room-full"
  | "not-admitted"
  | "member-left"
  | "messages-lost"
  | "send-queue-full"
  | "request-failed"
  | "request-timeout"
  | "library-full"
  // calls
  | "device-refused"
  | "device-missing"
  | "device-busy"
  | "call-crowded";

/** The class of all Rivulet errors. `cause` is the underlying error, if there is one. */
export class RivuletError extends Error {
  override readonly name = "RivuletError";
  readonly code: ErrorCode;

  /** Each script of a page has its own copy of this class, and must recognise the errors of the others. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return value instanceof Error && value.name === "RivuletError";
  }

  constructor(code: ErrorCode, message: string, options?: { readonly cause?: unknown }) {
    super(message, options);
    this.code = code;
  }
}

/** Returns a `RivuletError` unchanged, and wraps any other error. */
export function asRivuletError(cause: unknown, code: ErrorCode, message: string): RivuletError {
  return cause instanceof RivuletError ? cause : new RivuletError(code, message, { cause });
}

/**
 * A `RivuletError` on its way to a worker or another tab: structured cloning would drop its class and its code. Scripts of
 * other releases read these fields.
 */
export interface PlainError {
  readonly code: ErrorCode;
  readonly message: string;
  readonly cause?: unknown;
}

/** Objects may not be cloneable: a cause that is an `Error` becomes a string, and any other object is dropped. */
export function toPlain({ code, message, cause }: PlainError): PlainError {
  if (cause instanceof Error) return { code, message, cause: String(cause) };
  return cause === undefined || cause instanceof Object ? { code, message } : { code, message, cause };
}

export function fromPlain({ code, message, cause }: PlainError): RivuletError {
  return new RivuletError(code, message, cause === undefined ? undefined : { cause });
}

/** A peer violated the protocol; `what` says how, in a few words. */
export function violation(what: string): RivuletError {
  return new RivuletError("protocol-violation", `The peer violated the protocol: ${what}.`);
}

/** The origin's bytes differ from the manifest. `why` ends the sentence. */
export function staleManifest(what: string, why: string): RivuletError {
  return new RivuletError(
    "stale-manifest",
    `${what} does not match the manifest: ${why}. Rebuild the manifest with each deployment.`,
  );
}
