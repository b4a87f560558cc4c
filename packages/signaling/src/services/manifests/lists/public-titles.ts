import type { Caller } from "../common/caller.ts";
import { isOfOrigin, isOutage } from "../common/failure.ts";
import type { Section } from "../common/section.ts";
import type { CommonParts } from "../origin/common-parts.ts";
import type { PlaylistPositions } from "./playlist-positions.ts";
import type { NamedRequest } from "./segment-request.ts";

/**
 * Whether a stranger finds a VOD segment by its playlist, for a page's option `seedWatched`. The playlists are read from the
 * origin, never from an origin map. Undefined if that is unknown, as it is where tokens are required: the service may have a login then.
 */
export async function isPublic(
  { playlist, viewer, segment }: Pick<NamedRequest, "playlist" | "viewer"> & { readonly segment: Section },
  caller: Caller,
  parts: CommonParts & { readonly positions: PlaylistPositions },
): Promise<boolean | undefined> {
  const { positions, origins, options } = parts;
  if (options.manifestRequireToken) return undefined;
  if (origins.read(playlist.href).type !== "allowed") return undefined;
  const playhead = { playlist, viewer, segment: segment.url, offset: segment.range?.offset };
  const found = await positions.find(playhead, { ...caller, session: undefined });
  if (!found) return false;
  if (found.type === "position") return !found.isLive;
  return isOfOrigin(found) && !isOutage(found) ? false : undefined;
}
