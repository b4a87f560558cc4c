import { liveWindowMs } from "../../client/deadlines.ts";
import { plainGet } from "../../client/http.ts";
import type { KeptDetails, RivuletRequestInit } from "../../client/playback.ts";
import type { AwakePage } from "../awake-page.ts";
import type { PlayedTitles } from "../tabs/played-titles.ts";
import type { VisitState } from "./visit-state.ts";

/** Gives the engine the held segments one by one, so that no more than one is read from disk at a time. */
export async function seedHeld(
  visit: Pick<VisitState, "held" | "options" | "storedTracks">,
  { role, titles }: Pick<AwakePage, "role"> & { readonly titles?: PlayedTitles },
): Promise<void> {
  const { held, options } = visit;
  const running = await role.running();
  for (const [url, playback] of visit.storedTracks?.values() ?? []) {
    titles?.add(url, playback);
    running?.seedTrack(url, playback);
  }
  visit.storedTracks = undefined;
  for (const { url, details, loadedAt, body, pieces, isStored, sizeBytes } of held.take()) {
    const { playback, request, offset } = details;
    const hashed = pieces && !body ? { sizeBytes, pieces, isStored } : undefined;
    const isCounted = details.isCounted || hashed !== undefined;
    const isPast = playback?.live && performance.now() > loadedAt + liveWindowMs(playback);
    // The response to any other request may be for this viewer alone.
    const isPlain = plainGet(url, { ...request, playback } as RivuletRequestInit, url, options.authHeaders);
    const bytes = isPlain && !isPast && !Number.isNaN(offset) && (body ?? new Uint8Array());
    const tab = await role.running();
    if (bytes) {
      titles?.add(url, playback);
      await tab?.keep(url, bytes, {
        ...details,
        isCounted,
        hashed,
        ageMs: performance.now() - loadedAt,
      } as KeptDetails);
    } else if (!isCounted) tab?.bypassed(sizeBytes, true);
  }
}
