import type { Plugin } from "../../client/session/plugin.ts";
import { ListedSegments } from "../hashes/listed-segments.ts";
import { SegmentLists } from "../hashes/segment-lists.ts";
import type { WatchedSeeder } from "./index.ts";

/** Loads `rivulet-watched.js` for a page with the option `seedWatched`. */
export const watched: Plugin = {
  start(session) {
    const { options, environment, problem, storage } = session.parts;
    if (!options.seedWatched || !storage) return undefined;
    const parts = { ...session.parts, session, storage, ListedSegments, SegmentLists };
    const seeder = (environment.extension("watched") as Promise<typeof import("./index.ts")>)
      .then(({ WatchedSeeder }) => new WatchedSeeder(parts))
      .catch(problem);
    const tell = (call: (seeder: WatchedSeeder) => void) => void seeder.then((one) => one && call(one));
    return {
      onVideo: (playlist, url) => tell(({ titles }) => titles.played(playlist, url)),
      onStored: (...stored) => tell(({ titles }) => titles.record(...stored)),
      onStopSeeding: () => tell(({ titles }) => titles.review()),
      close: () => tell((one) => one.close()),
    };
  },
};
