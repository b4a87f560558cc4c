import assert from "node:assert/strict";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { NodePlatform } from "#sdk/platform/node/peer-platform.ts";
import type { SignalingOptions } from "#signaling/index.ts";
import { TestRivulet } from "#test/support/client/test-rivulet.ts";
import { MemoryNetwork } from "../client/memory-network.ts";
import { bytesOf } from "../client/sample.ts";
import { bytesIn, peersHave, testEnvironment } from "../client/site.ts";
import { runningServer } from "../signaling/running-server.ts";
import { startTestOrigin } from "../test-origin.ts";
import { waitFor } from "../wait-for.ts";
import { plant, startCli } from "./run-cli.ts";
import { playlist, put } from "./watch-stage.ts";

const RENDITIONS = ["lo", "hi"];
const WINDOW_SEGMENTS = 6;
const SEGMENT_BYTES = 100_000;

/** A live stream of two renditions that the test advances, its real watcher, and viewers who can reach only a seeder. */
export async function openLiveSeedStage(
  t: TestContext,
  platform: NodePlatform,
  options: Partial<SignalingOptions> = {},
) {
  let watcher: ReturnType<typeof startCli> | undefined;
  // Before the folder is removed, to which it writes.
  t.after(() => watcher?.stop("SIGKILL"));
  const directory = plant(t);
  for (const rendition of RENDITIONS) mkdirSync(join(directory, rendition));
  const origin = await startTestOrigin({ root: directory });
  t.after(() => origin.close());
  const server = await runningServer(t, options);
  const manifest = `${origin.url}/rivulet.json`;
  let [next, written, viewers] = [0, 0, 0];
  const published = () => fetch(manifest).then((response) => response.text());
  /** Returns the new segment's name. */
  const write = () => {
    const first = Math.max(0, next + 1 - WINDOW_SEGMENTS);
    const names = Array.from({ length: ++next - first }, (_, at) => `s${first + at}.ts`);
    const name = names.at(-1) ?? "";
    for (const rendition of RENDITIONS) {
      put(directory, `${rendition}/${name}`, bytesOf(SEGMENT_BYTES, ++written));
      put(directory, `${rendition}/index.m3u8`, playlist(names, `#EXT-X-MEDIA-SEQUENCE:${first}\n`));
    }
    return name;
  };
  /** Resolves when the manifest lists all that was written. */
  const listed = () => waitFor(async () => (await published()).includes(`"next":${2 * written}`));
  /** Requests a segment as a player with a full buffer does, and checks its bytes. */
  const play = async (rivulet: TestRivulet, path: string): Promise<void> => {
    const playback = { dueInMs: 30_000, live: true };
    const response = await rivulet.fetch(`${origin.url}/${path}`, { playback });
    assert.deepEqual(await bytesIn(response), new Uint8Array(readFileSync(join(directory, path))));
  };
  return {
    directory,
    origin,
    server,
    manifest,
    write,
    listed,
    published,
    watch() {
      watcher = startCli(t, ["manifest", "--watch", directory]);
      return watcher;
    },
    seed: (...args: string[]) => startCli(t, ["seed", ...args, "--signal", server.url, "--json"]),
    /** The next segments reuse the first names. */
    restartEncoder: () => {
      next = 0;
    },
    async join(): Promise<TestRivulet> {
      const rivulet = new TestRivulet(
        { signal: server.url, manifest, maxConnections: 1 },
        {
          ...testEnvironment(origin.url, new MemoryNetwork(), ++viewers),
          fetch: fetchAsViewer,
          origin: () => testEnvironment(origin.url, new MemoryNetwork(), 0).origin(fetchAsViewer),
          transport: (given) => platform.transport(given),
          tracker: ({ events, ...given }) =>
            platform.tracker({
              ...given,
              events: {
                ...events,
                onPeers: (content, peers, ...rest) =>
                  events.onPeers(
                    content,
                    peers.filter(({ complete }) => complete),
                    ...rest,
                  ),
              },
            }),
        },
      );
      t.after(() => rivulet.destroy());
      await waitFor(() => rivulet.stats.peers.length > 0, { seconds: 90 });
      return rivulet;
    },
    play,
    /** The same, once the viewer knows that the seeder has it. */
    async playSeeded(rivulet: TestRivulet, path: string): Promise<void> {
      await listed();
      await peersHave(rivulet, `/${path}`, 0, SEGMENT_BYTES);
      await play(rivulet, path);
    },
    /** The paths that the seeder has requested, of those that match. */
    seederRequests: (pattern: RegExp) =>
      origin.log
        .requests()
        .filter(({ path, headers }) => pattern.test(path) && headers["user-agent"] !== "viewer")
        .map(({ path }) => path),
  };
}

function fetchAsViewer(input: RequestInfo | URL, init?: RequestInit): Promise<Response> {
  const request = new Request(input, init);
  request.headers.set("user-agent", "viewer");
  return fetch(request);
}
