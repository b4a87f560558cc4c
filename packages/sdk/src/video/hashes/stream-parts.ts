import type { RivuletError } from "../../base/errors.ts";
import type { SegmentAddress } from "../../client/media/played-segment.ts";
import type { LoadedSegment, Playback } from "../../client/playback.ts";
import type { OpenManifest } from "../../client/session/open-manifest.ts";
import type { PluginSession } from "../../client/session/plugin.ts";
import type { SessionParts } from "../../client/session/session-parts.ts";
import type { Cause } from "../../client/stats/cause.ts";
import type { SegmentAccess } from "../access/title-access.ts";
import type { HashesWait } from "./wait.ts";

export interface StreamParts extends SessionParts {
  readonly session: PluginSession;
}

/** A player has requested a segment of this content. */
export function notePlayed({ session }: StreamParts, { manifest }: OpenManifest): void {
  for (const hook of session.hooks) hook.onSegment?.(manifest.content);
}

/** Why a segment is not listed: a fault, or why no peer could have sent it, so that it was not hashed. */
export type Unlisted = RivuletError | Cause;

/** Where the hashes of one stream's segments come from. */
export interface StreamHashes {
  /** Undefined for what the player has to fetch itself. */
  fetch(wait: HashesWait, access: Pick<SegmentAccess, "waive">): Promise<Response | undefined>;
  /** The size of a segment's file, if its hashes are known and tell. */
  sizeOf(segment: SegmentAddress): number | undefined;
  /** Seeds the segment. Undefined if it is listed, and thereby counted. */
  keep(segment: LoadedSegment): Promise<Unlisted | undefined>;
  /** See `Rivulet.seedTrack`. */
  seed(url: string, playback: Playback | undefined): Promise<void> | void;
  /** See `Manifests.renew`. */
  renew(outdated: OpenManifest): void;
  close(): void;
}
