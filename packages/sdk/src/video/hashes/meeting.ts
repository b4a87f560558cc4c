import { dropOldest } from "../../base/drop-oldest.ts";
import { second } from "../../base/time.ts";
import type { OpenManifest } from "../../client/session/open-manifest.ts";
import { streamSwarmId } from "../../content/stream-swarms.ts";
import type { Hasher } from "../../engine/ports.ts";
import { deferred } from "../../platform/timers.ts";
import type { StreamParts } from "./stream-parts.ts";
import type { HashesWait } from "./wait.ts";

/** Video, audio and text. */
const MAX_TRACKS = 3;
/** How long after an announce its response may still be expected. */
const ANNOUNCE_MS = second / 2;

interface MeetingParts extends Pick<StreamParts, "emitter" | "session"> {
  /** The content whose peers are met. */
  readonly open: Promise<OpenManifest>;
  readonly hasher: Hasher;
  readonly now: () => number;
  /** A peer may have come. `isForgotten`: it is the first, or the signaling server has come back. */
  readonly onNews: (isForgotten: boolean) => void;
}

/**
 * The swarms in which the viewers of a title meet: one for its playlist, and one for each track being played. The latter join
 * viewers whose playlists differ, as HLS and DASH do, or those with stitched adverts.
 */
export class Meeting {
  hasPeers = false;
  readonly #parts: MeetingParts;
  readonly #title: string;
  /** The least recently played first. */
  readonly #tracks = new Set<string>();
  readonly #unlisten: readonly (() => void)[];
  #met = deferred();
  #connected = deferred();
  #announcedAt = 0;
  #announcing = Promise.resolve();

  /** `title`: the name of the playlist's swarm. */
  constructor(title: string, parts: MeetingParts) {
    this.#parts = parts;
    this.#title = title;
    void parts.open.then(
      (open) => {
        open.onHasPeers = (hasPeers) => {
          this.hasPeers = hasPeers;
          if (hasPeers) this.#met.resolve();
          else this.#met = deferred();
          if (hasPeers) parts.onNews(true);
        };
      },
      () => undefined,
    );
    this.#unlisten = [
      parts.emitter.on("tracker", ({ state }) => state === "up" && this.hasPeers && parts.onNews(true)),
      parts.emitter.on("peer-connected", () => {
        this.#connected.resolve();
        this.#connected = deferred();
        if (this.hasPeers) parts.onNews(false);
      }),
    ];
    this.#announce();
  }

  get isConnected(): boolean {
    return this.hasPeers && this.#parts.session.engine.peers().length > 0;
  }

  /** Settles when the next peer connects; undefined while one is connected. */
  get connected(): Promise<void> | undefined {
    return this.isConnected ? undefined : this.#connected.promise;
  }

  close(): void {
    for (const unlisten of this.#unlisten) unlisten();
  }

  played(track: string): void {
    const isKnown = this.#tracks.delete(track);
    dropOldest(this.#tracks.add(track), MAX_TRACKS);
    if (!isKnown) this.#announce();
  }

  /** Waits for the response to a recent announce, unless it has peers already. */
  wait(wait: HashesWait): Promise<void> {
    return wait.for(this.#met.promise, this.#announcedAt + ANNOUNCE_MS - this.#parts.now());
  }

  #announce(): void {
    const { hasher, now } = this.#parts;
    const names = [...new Set([this.#title, ...this.#tracks])];
    this.#announcedAt = now();
    this.#announcing = this.#announcing
      .then(async () => {
        const swarms = await Promise.all(names.map((name) => streamSwarmId(name, hasher)));
        const open = await this.#parts.open;
        const isFirst = !open.meeting;
        open.meeting = {
          title: swarms[0],
          names: new Map(swarms.map((swarm, at) => [swarm, names[at] ?? ""])),
        };
        open.input({ type: "meet", content: open.manifest.content, swarms });
        if (isFirst) for (const hook of this.#parts.session.hooks) hook.onMeeting?.();
      })
      // The session has closed.
      .catch(() => undefined);
  }
}
