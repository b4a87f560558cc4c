import { describe } from "node:test";
import { versionsOf } from "../../support/older/versions.ts";
import { testPlayer } from "./support/player-suite.ts";

const FORMATS = {
  "DASH with a file for each segment": "segments.mpd",
  "DASH with ranges of one file": "ranges.mpd",
};

for (const { title, folder } of versionsOf("dashjs"))
  describe(title, () => testPlayer("dash", folder, FORMATS));
