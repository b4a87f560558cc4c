import type { RivuletError } from "../../../base/errors.ts";
import type { OpenContents } from "../../open-contents.ts";
import type { OpenManifest } from "../../open-manifest.ts";
import type { LoadedSegment } from "../../playback.ts";
import type { Cause } from "../../reasons/cause.ts";
import type { SessionParts } from "../../session-parts.ts";
import type { HashesWait } from "./wait.ts";

export interface StreamParts
  extends Pick<
    SessionParts,
    "options" | "environment" | "problem" | "debug" | "sources" | "peer" | "guard" | "emitter"
  > {
  readonly contents: Pick<OpenContents, "open" | "drop">;
  /** Whether the page may upload now. */
  readonly mayUpload: () => boolean;
  readonly peerCount: () => number;
}

/** Why a segment is not listed: a fault, or why no peer could have sent it, so that it was not hashed. */
export type Unlisted = RivuletError | Cause;

/** Where the hashes of one stream's segments come from. */
export interface StreamHashes {
  /** Undefined for what the player has to fetch itself. */
  fetch(wait: HashesWait): Promise<Response | undefined>;
  /** Seeds the segment. Undefined if it is listed, and thereby counted. */
  keep(segment: LoadedSegment): Promise<Unlisted | undefined>;
  /** See `Manifests.renew`. */
  renew(outdated: OpenManifest): void;
  close(): void;
}
