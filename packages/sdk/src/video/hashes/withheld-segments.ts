import { nextSegments } from "../../client/media/played-segment.ts";
import type { Playback } from "../../client/playback.ts";
import type { PluginSession } from "../../client/session/plugin.ts";
import { isOfTrack, TrackNames, trackOfPair } from "../../content/track-names.ts";
import type { Input } from "../../engine/io.ts";

interface Title {
  readonly names: TrackNames;
  /** Those that its player has loaded, by their listed URLs. */
  readonly tracks: Set<string>;
  /** What gives the withheld pieces back to the engine. */
  readonly restoring: Input[];
}

/**
 * Stops the seeding of titles that the page's own manifests list. Such a manifest may list other files too, and does not say which
 * belong to a title. So its swarm stays, and the engine forgets the pieces of the tracks that were played. The store keeps them.
 */
export class WithheldSegments {
  readonly #session: Pick<PluginSession, "engine" | "manifests">;
  /** By playlist. */
  readonly #titles = new Map<string | undefined, Title>();

  constructor(session: Pick<PluginSession, "engine" | "manifests">) {
    this.#session = session;
  }

  played(playlist: string | undefined, url: string, playback: Playback | undefined): void {
    const [listed, next] = [url, playback && nextSegments(url, playback)[0]?.url].map((one) =>
      this.#listed(one),
    );
    if (!listed) return;
    const title = this.#titles.get(playlist) ?? { names: new TrackNames(), tracks: new Set(), restoring: [] };
    this.#titles.set(playlist, title);
    title.tracks.add(title.names.played(listed) ?? (next && trackOfPair(listed, next)) ?? listed);
  }

  withhold(playlist: string | undefined): void {
    const title = this.#titles.get(playlist);
    if (!title) return;
    for (const open of this.#session.manifests.all) {
      const { content, geometry } = open.manifest;
      open.pausePrefetch(playlist);
      for (let piece = geometry.first; piece < geometry.end; piece++) {
        if (!open.engine.has(piece)) continue;
        const listed = open.manifest.listedUrl(geometry.resourceOf(piece));
        if (![...title.tracks].some((track) => isOfTrack(track, listed))) continue;
        open.input({ type: "lost", content, piece });
        // A live manifest that is opened again numbers its pieces differently.
        if (!geometry.live) title.restoring.push({ type: "found", content, piece });
      }
    }
  }

  restore(playlist: string | undefined): void {
    for (const input of this.#titles.get(playlist)?.restoring.splice(0) ?? [])
      this.#session.engine.input(input);
  }

  #listed(url: string | undefined): string | undefined {
    const { manifest } = (url && this.#session.manifests.listing(url, true)) || {};
    const resource = manifest?.findMedia(url ?? "");
    return resource === undefined ? undefined : manifest?.listedUrl(resource);
  }
}
