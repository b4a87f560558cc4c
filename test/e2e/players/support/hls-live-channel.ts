import { randomBytes } from "node:crypto";
import { toBase64Url } from "#sdk/base/bytes.ts";
import { nodeChainWriter } from "#sdk/cli/watch/chain-folder.ts";
import { STREAM_ID_BYTES } from "#sdk/content/live-stream.ts";
import { pieceCount, type Resource } from "#sdk/content/manifest.ts";
import { resourceOf } from "../../../support/client/sample.ts";
import { LiveChannel } from "../../../support/live-channel.ts";
import type { TestOrigin } from "../../../support/test-origin.ts";
import { SEGMENT_SECONDS, tsPlaylist, tsSegment } from "./hls-segments.ts";

/** The manifest lists segments for some time after they have left the playlist: somebody may still play them. */
const LISTED_WINDOWS = 3;

/** A live packager with its `rivulet manifest --watch`. */
export interface HlsChannel {
  /** Paths at the origin. */
  readonly playlist: string;
  readonly manifest: string;
  readonly channel: LiveChannel;
  stop(): Promise<void>;
}

export async function startHlsChannel(options: {
  readonly origin: TestOrigin;
  /** A path without a slash at its end; all of the channel lies below it. */
  readonly folder: string;
  /** How much later than the playlist the manifest comes, ms. */
  readonly manifestDelayMs: number;
  readonly windowSegments?: number;
  /** False: it goes on only by `channel.add`. */
  readonly isPaced?: boolean;
}): Promise<HlsChannel> {
  const { origin, folder, manifestDelayMs, windowSegments = 4, isPaced = true } = options;
  const stream = toBase64Url(randomBytes(STREAM_ID_BYTES));
  const write = (name: string, bytes: Uint8Array) => void origin.files.set(`${folder}/${name}`, bytes);
  let listed: Resource[] = [];
  let nextPiece = 0;
  const chain = nodeChainWriter("rivulet.json.chain/");
  const writeManifest = () => {
    const live = { stream, nextPiece };
    const text = chain.publish({ base: undefined, live, resources: listed }, performance.now());
    for (const [name, tail] of chain.tails()) write(`rivulet.json.chain/${name}`, tail);
    write("rivulet.json", new TextEncoder().encode(text));
  };
  const late = new Set<ReturnType<typeof setTimeout>>();
  const channel = new LiveChannel({
    segmentSeconds: SEGMENT_SECONDS,
    windowSegments,
    async segment(number) {
      const segment = { name: `live-${number}.ts`, bytes: tsSegment(number) };
      const resource = {
        ...(await resourceOf(segment.name, segment.bytes, "video/mp2t")),
        firstPiece: nextPiece,
      };
      nextPiece += pieceCount(resource);
      listed = [...listed, resource].slice(-LISTED_WINDOWS * windowSegments);
      return segment;
    },
    playlist: (names, first) => tsPlaylist(names, { first, ended: false }),
    write,
    onPlaylist() {
      // The first one is there when the channel begins.
      if (manifestDelayMs === 0 || !origin.files.has(`${folder}/rivulet.json`)) writeManifest();
      else late.add(setTimeout(writeManifest, manifestDelayMs));
    },
  });
  await (isPaced ? channel.start() : channel.add(windowSegments));
  return {
    playlist: `${folder}/index.m3u8`,
    manifest: `${folder}/rivulet.json`,
    channel,
    async stop() {
      await channel.stop();
      for (const timer of late) clearTimeout(timer);
    },
  };
}
