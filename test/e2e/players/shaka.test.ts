import { describe } from "node:test";
import { testPlayer } from "./support/player-suite.ts";

const FORMATS = {
  "DASH with a file for each segment": "segments.mpd",
  "HLS in MPEG-TS with ranges of one file": "stream-ranges.m3u8",
  "DASH with ranges of one file": "ranges.mpd",
  "HLS in fragmented MP4 with a file for each segment": "segments.m3u8",
};

describe("Shaka Player", () => testPlayer("shaka", FORMATS));
