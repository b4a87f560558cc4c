/** The server that owns the bytes. `test/contracts/origin.ts` says what it has to do. */
export interface Origin {
  /**
   * Fetches bytes [start, end) of `url`; with `end` undefined everything, without a Range header.
   * @throws RivuletError `origin-failed` (its cause is the response's status, 0 when CORS blocks the responses
   * of that server, or the network's error), `stale-manifest` when the resource's length is not `sizeBytes`, `aborted`.
   */
  fetch(request: OriginRequest): Promise<void>;
  /** Whether a Range header would cost a CORS preflight. With `isWholeFile` none is then sent. */
  needsPreflight?(url: string): boolean;
  /** Whether an earlier response suggests that the server would send the whole file for a range. */
  ignoresRanges?(url: string): boolean;
  /** Sends one request past Rivulet's Service Worker, and rejects as `fetch` does. Absent where the origin has no access control. */
  send?(url: string, init: RequestInit): Promise<Response>;
  /** How the whole resource is compressed for the transfer; undefined when it is not. Never rejects. */
  compression?(request: Pick<OriginRequest, "url" | "sizeBytes" | "init">): Promise<Compression | undefined>;
}

export interface Compression {
  /** The size on the wire, where the server states it. */
  readonly bytes: number | undefined;
}

export interface OriginRequest {
  readonly url: string;
  /** The resource's listed length. */
  readonly sizeBytes: number;
  readonly start: number;
  readonly end: number | undefined;
  /** The page's own request has no Range header, so the server need not allow one across origins. */
  readonly isWholeFile?: boolean;
  readonly signal: AbortSignal;
  /** Credentials, headers and the like. Without `cache` the browser's cache is not trusted to have the listed version. */
  readonly init?: RequestInit | undefined;
  /** Whether a failure or a stall may be followed by another request now. By default it may not. */
  readonly mayRetry?: () => boolean;
  /** The response has begun. Called once, before the first `onBytes`. */
  readonly onAnswer: (start: ResponseStart) => void;
  /** The callee may keep the bytes. Nothing more is read until its promise settles. */
  readonly onBytes: (bytes: Uint8Array) => Promise<void> | undefined;
  /**
   * Called before the fetch rejects, with the unread response or the error that `fetch` gave. When it returns true the
   * callee keeps the response, which then ends with `signal`.
   */
  readonly onFailure?: (outcome: FetchOutcome) => boolean;
}

export type FetchOutcome = { readonly response: Response } | { readonly error: unknown };

export interface ResponseStart {
  /** `range`: the requested bytes. `whole`: the resource from its first byte, whatever was requested. */
  readonly kind: "range" | "whole";
  /** Its body is being read. */
  readonly response?: Response;
}
