/** Stable across releases, unlike messages. See docs/reference/errors.md. */
export type ErrorCode =
  // configuration
  /** An option, attribute, flag or argument is unknown or invalid. Correct the one that the message names. */
  | "bad-option"
  /** WebRTC, another API or a script is missing. Serve all `rivulet*.js`; in Node.js install `node-datachannel`; ignore it in SSR. */
  | "unsupported-browser"
  /** The page is not a secure context. Serve it over HTTPS or from `localhost`. */
  | "insecure-context"
  // manifest
  /** The request for the manifest or IPFS listing failed. Check the URL, CORS and the CSP's `connect-src`. */
  | "manifest-unreachable"
  /** The manifest or the layout of a CID is invalid. Run `rivulet manifest --out`, or import the CID again. */
  | "manifest-malformed"
  /** It exceeds 64 MiB, 100,000 files, 524,288 pieces or 2,048 characters per path. Use `--split` or `--exclude`. */
  | "manifest-too-large"
  /** A wrong signature, altered part or forked live chain. Check `manifestKey` and the parts; restart the publisher. */
  | "manifest-untrusted"
  /** 24 manifests are in use. Call `removeManifest` first. */
  | "too-many-manifests"
  /** Most of a player's segments have no hashes, are private, or fail the access check. Follow the message, which names the likely cause. */
  | "segments-unlisted"
  /** This viewer got other bytes than the manifest service. Serve the same to all, or use `--manifest-exclude`. */
  | "segments-differ"
  // content delivery
  /** The requested segment has left the live window. Request a newer one, or raise `--keep`. */
  | "unknown-resource"
  /** A file differs from the manifest, or a stream's id keeps changing. Regenerate it; run one publisher per stream. */
  | "stale-manifest"
  /** An IPFS gateway sent a block that does not match its CID. Remove that gateway; the next one is tried meanwhile. */
  | "integrity-mismatch"
  /** Never raised. Check for a 416 response instead. */
  | "range-not-satisfiable"
  /** The origin or IPFS gateway failed. Check its logs, CORS and `Range` support. */
  | "origin-failed"
  /** An `AbortSignal` cancelled the operation. Ignore it. */
  | "aborted"
  /** The instance was destroyed, or the room was left. Create a new one, or join again. */
  | "destroyed"
  // wire protocol
  /** A peer's frame is truncated or has an invalid field. Follow the frame layouts. */
  | "frame-malformed"
  /** A frame exceeds `MAX_FRAME_BYTES`. Send smaller chunks. */
  | "frame-too-large"
  /** A frame's type is unknown. Raise the protocol version for a new frame. */
  | "frame-unknown-type"
  /** A peer speaks another protocol version. Update the older side. */
  | "protocol-version"
  /** A valid message arrived out of turn or broke a rule. Correct what the message names. */
  | "protocol-violation"
  /** A signaling, share or room message, or an id, is invalid. Follow the protocols. */
  | "message-malformed"
  /** A signal, or a room's message or state, exceeds its limit. Send less; send large data as a share. */
  | "message-too-large"
  /** A signaling or share message's type is unknown. Upgrade the older side. */
  | "message-unknown-type"
  /** The server rejected the client, or its URL is unusable. Look up `cause.code`; use `wss:` on HTTPS pages. */
  | "signaling-refused"
  /** `authHeaders` is set, but the server checks no tokens. Require tokens there. */
  | "guard-unavailable"
  // environment
  /** A peer, super peer or server is unreachable; a port cannot be bound. Add TURN; check the address, port and firewall. */
  | "connection-failed"
  /** Peers exist, but every dial failed; `cause` has the likely reason. Set up STUN or TURN. */
  | "peers-unreachable"
  /** IndexedDB or OPFS is blocked or failing; a site's pieces stay in memory. Allow site data, or update the browser. */
  | "storage-unavailable"
  /** The disk or quota is too small: a share fails, and a site's pieces stay in memory. Free space or leave private browsing. */
  | "storage-full"
  /** Received data changed on disk, so that part is no longer seeded. Open the share URL again to verify and repair it. */
  | "storage-corrupt"
  /** A worker did not start. Serve it same-origin, from the same release, and allow it in the CSP's `worker-src`. */
  | "worker-unavailable"
  /** A file or folder is missing, unreadable, or changed while it was hashed. Check the path and permissions; a share skips that file. */
  | "file-unreadable"
  /** An output file cannot be written. Check permissions, or choose another folder. */
  | "file-unwritable"
  // file sharing
  /** A file was modified, moved or deleted after it was shared. Share it again to send the new version. */
  | "file-changed"
  /** Changed files could not be delivered; all others are complete. Ask the sender for a new share. */
  | "files-missing"
  /** A share or invite URL is truncated, of the other kind, or from a newer release. Copy the whole URL, including the fragment. */
  | "bad-link"
  /** The share has a password. Prompt for it and call `receive` again; or `--password`. */
  | "password-needed"
  /** The two sides have different passwords. Try again with the sender's password. */
  | "password-wrong"
  /** A peer failed authentication, perhaps a man in the middle. Reload both pages; check the server or super peer address. */
  | "peer-untrusted"
  /** Another tab or process is downloading the same share. Continue there, or close it. */
  | "share-open-elsewhere"
  /** The file list has an invalid path or exceeds a limit. Rename the file, or share fewer files. */
  | "share-malformed"
  // short codes
  /** Not a number and two words of the list; the code is not used up. Correct it; the message names the nearest word. */
  | "bad-code"
  /** Mistyped, expired, used, or its sender is offline. Check the number, or get a new code. */
  | "code-unknown"
  /** The words were wrong, which ends the code; both sides get this. Get a new code. */
  | "code-wrong"
  /** Nobody tried the code in time. Make a new code. */
  | "code-expired"
  /** The server or the other side broke off the key exchange. Get a new code; do not retype this one. */
  | "code-interrupted"
  /** Too many codes were made or tried. Wait a minute. */
  | "code-rate-limited"
  /** The server is too old, or has codes off. Use the link, or update the server. */
  | "codes-unavailable"
  // rooms
  /** The room has `maxMembers` members, or another tab with this `key` took the place. Join later, or raise the limit for all members. */
  | "room-full"
  /** A member's `admit` hook refused this one. Ask that member, then join again. */
  | "not-admitted"
  /** The recipient or a download's last seeder has left; a message may still have arrived. Take ids from `room.members`. */
  | "member-left"
  /** This member fell too far behind, or a topic had no listener for too long. Listen earlier; request the missing data. */
  | "messages-lost"
  /** 64 MiB are waiting to be sent. Await `send` before sending more. */
  | "send-queue-full"
  /** The handler for an `ask` is missing, or threw. Register one with `answer`; see the message. */
  | "request-failed"
  /** No response arrived within `timeoutMs`. Retry, or raise the timeout. */
  | "request-timeout"
  /** This member already publishes 64 shares. Stop one, or put several files into one share. */
  | "library-full"
  // calls
  /** Permission for the camera, microphone or screen was denied. Grant it in the browser or the operating system. */
  | "device-refused"
  /** No device matches the constraints. Connect one, or relax the constraints. */
  | "device-missing"
  /** The device could not be started. Close other programs and tabs that use it. */
  | "device-busy"
  /** Over 5 other members with video, or over 7 with any media. Turn cameras off, or show fewer and smaller videos. */
  | "call-crowded";

/** The class of all Rivulet errors. `cause` is the underlying error, if there is one. `instanceof` works across bundles. */
export class RivuletError extends Error {
  override readonly name = "RivuletError";
  readonly code: ErrorCode;
  declare cause?: unknown;

  /** Each script of a page has its own copy of this class, and must recognise the errors of the others. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return value instanceof Error && value.name === "RivuletError";
  }

  constructor(code: ErrorCode, message: string, options?: { readonly cause?: unknown }) {
    super(message);
    // Chromium 85 ignores the option.
    if (options && "cause" in options)
      Object.defineProperty(this, "cause", { value: options.cause, writable: true, configurable: true });
    this.code = code;
  }
}

/** Returns a `RivuletError` unchanged, and wraps any other error. */
export function asRivuletError(cause: unknown, code: ErrorCode, message: string): RivuletError {
  return cause instanceof RivuletError ? cause : new RivuletError(code, message, { cause });
}

/**
 * A `RivuletError` on its way to a worker or another tab: structured cloning would drop its class and its code.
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
