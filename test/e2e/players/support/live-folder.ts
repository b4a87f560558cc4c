import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { LiveChannel } from "#test/support/live-channel.ts";
import { SEGMENT_SECONDS, tsPlaylist, tsSegment } from "./hls-segments.ts";
import { WINDOW_SEGMENTS } from "./live-viewers.ts";

/** A live stream with a full playlist in this folder. Each file appears whole. */
export async function liveStreamIn(folder: string): Promise<LiveChannel> {
  const channel = new LiveChannel({
    segmentSeconds: SEGMENT_SECONDS,
    windowSegments: WINDOW_SEGMENTS,
    segment: (number) => ({ name: `s${number}.ts`, bytes: tsSegment(number) }),
    playlist: (names, first) => tsPlaylist(names, { first, ended: false }),
    write(name, bytes) {
      writeFileSync(join(folder, "next"), bytes);
      renameSync(join(folder, "next"), join(folder, name));
    },
  });
  await channel.add(WINDOW_SEGMENTS);
  return channel;
}
