import { describe } from "node:test";
import { testPlayer } from "./support/player-suite.ts";

const FORMATS = {
  "DASH with a file for each segment": "segments.mpd",
  "DASH with ranges of one file": "ranges.mpd",
};

describe("dash.js", () => testPlayer("dash", FORMATS));
