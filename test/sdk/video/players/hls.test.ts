import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { describe, test } from "node:test";
import HlsJs, { type FragmentLoaderContext } from "hls.js";
import { installRivuletHls, rivuletHls } from "#sdk/video/players/hls.ts";
import { FakeSource, mediaAt, withUnsentXhr } from "../../../support/players/segment-fakes.ts";

const loadPolicy = { maxTimeToFirstByteMs: 1000, maxLoadTimeMs: 1000, timeoutRetry: null, errorRetry: null };

/** Stands for hls.js's default fpsController. */
class FpsWatch {
  readonly player: unknown;
  constructor(player: unknown) {
    this.player = player;
  }
}

/** A new copy of hls.js, reduced to its handling of the configuration. */
function freshHls({ watches = true } = {}) {
  const fpsController = watches ? FpsWatch : undefined;
  const { loader } = HlsJs.DefaultConfig;
  class FakeHls extends EventEmitter {
    static DefaultConfig: Record<string, unknown> = { fLoader: undefined, fpsController, loader };
    readonly config: Record<string, unknown>;
    readonly fps: unknown;
    media: unknown = null;
    url: string | null = null;
    levels: { details?: { live: boolean } }[] = [];

    constructor(given: object = {}) {
      super();
      this.config = { ...FakeHls.DefaultConfig, ...given };
      const Fps = this.config.fpsController as (new (player: unknown) => unknown) | undefined;
      this.fps = Fps ? new Fps(this) : null;
    }

    stopLoad(): void {}
    pauseBuffering(): void {}

    /** Loads a segment that begins at this time, and returns the `playback` that Rivulet received. */
    load(start: number, source: FakeSource, part?: { start: number; duration: number }) {
      const { group, segments, durationMs, targetMs, timeoutMs, ...rest } = this.request(
        { start },
        source,
        part,
      );
      return rest;
    }

    request(frag: object, source: FakeSource, part?: object, limits: object = {}) {
      const Loader = this.config.fLoader as ReturnType<typeof rivuletHls>["fLoader"];
      const loader = new Loader(this.config as never);
      const context = { url: "/1.ts", responseType: "arraybuffer", frag, part };
      const config = {
        loadPolicy: { ...loadPolicy, ...limits },
        maxRetry: 0,
        timeout: 0,
        retryDelay: 0,
        maxRetryDelay: 0,
      };
      const callbacks = { onSuccess: () => {}, onError: () => {}, onTimeout: () => {} };
      loader.load(context as FragmentLoaderContext, config, callbacks);
      loader.destroy();
      return source.last.init.playback ?? assert.fail();
    }
  }
  return FakeHls;
}

const install = (player: ReturnType<typeof freshHls>, source: FakeSource) =>
  installRivuletHls(player as unknown as typeof HlsJs, source);

describe("hls.js", () => {
  withUnsentXhr();

  test("a player keeps its own fpsController", () => {
    const Hls = freshHls();
    const player = new Hls(rivuletHls(new FakeSource()));
    assert.ok(player.fps instanceof FpsWatch);
    assert.equal(player.fps.player, player);
  });

  test("nothing but the two classes of the configuration is set", () => {
    assert.deepEqual(Object.keys(rivuletHls(new FakeSource())), ["fLoader", "fpsController"]);
  });

  test("segments are as urgent as the player's media says, once it is attached", () => {
    const source = new FakeSource();
    const Hls = freshHls();
    const player = new Hls(rivuletHls(source));
    assert.deepEqual(player.load(20, source), { dueInMs: 0 });
    player.media = mediaAt(10, [0, 20]);
    assert.deepEqual(player.load(20, source), { dueInMs: 10_000 });
    player.media = mediaAt(15, [0, 20]);
    assert.deepEqual(player.load(20, source), { dueInMs: 5000 });
  });

  test("a segment has the shorter of the player's timeouts", () => {
    const source = new FakeSource();
    const player = new (freshHls())(rivuletHls(source));
    const timeouts = [
      [10_000, 3000],
      [2000, 3000],
      [0, 3000],
      [Number.POSITIVE_INFINITY, 3000],
    ].map(
      ([maxTimeToFirstByteMs, maxLoadTimeMs]) =>
        player.request({}, source, undefined, { maxTimeToFirstByteMs, maxLoadTimeMs }).timeoutMs,
    );
    assert.deepEqual(timeouts, [3000, 2000, 3000, 3000]);
  });

  test("stopLoad, pauseBuffering and a detach each end the prefetching of the player's stream", () => {
    const source = new FakeSource();
    const player = new (freshHls())(rivuletHls(source));
    player.url = "https://cdn.example/a.m3u8";
    player.stopLoad();
    player.pauseBuffering();
    player.emit("hlsMediaDetaching");
    assert.deepEqual(source.paused, [player.url, player.url, player.url]);
  });

  test("two players with one configuration have each their own media", () => {
    const source = new FakeSource();
    const Hls = freshHls();
    const config = rivuletHls(source);
    const [one, other] = [new Hls(config), new Hls(config)];
    one.media = mediaAt(10, [0, 20]);
    other.media = mediaAt(18, [0, 20]);
    assert.deepEqual(
      [one.load(20, source), other.load(20, source)],
      [{ dueInMs: 10_000 }, { dueInMs: 2000 }],
    );
  });

  test("a build of hls.js without an fpsController gets one that does nothing", () => {
    const Hls = freshHls({ watches: false });
    const { fps } = new Hls(rivuletHls(new FakeSource()));
    const nothing = fps as { setStreamController(controller: unknown): void; destroy(): void };
    nothing.setStreamController({});
    nothing.destroy();
  });

  test("every player that is created after the installation loads through Rivulet, and no earlier one", () => {
    const source = new FakeSource();
    const Hls = freshHls();
    const before = new Hls();
    install(Hls, source);
    assert.equal(before.config.fLoader, undefined);
    const player = new Hls({ startLevel: 2 });
    player.media = mediaAt(10, [0, 20]);
    assert.deepEqual(player.load(20, source), { dueInMs: 10_000 });
    assert.deepEqual([player.config.startLevel, player.fps instanceof FpsWatch], [2, true]);
  });

  test("after two installations, or one and a configuration, a player still has its own fpsController", () => {
    const [first, second, third] = [new FakeSource(), new FakeSource(), new FakeSource()];
    const Hls = freshHls();
    install(Hls, first);
    install(Hls, second);
    const player = new Hls();
    assert.ok(player.fps instanceof FpsWatch && player.fps.player === player);
    player.load(0, second);
    assert.deepEqual([first.requests.length, second.requests.length], [0, 1], "the later one serves");
    const own = new Hls(rivuletHls(third));
    assert.ok(own.fps instanceof FpsWatch);
    own.media = mediaAt(10, [0, 20]);
    assert.deepEqual(own.load(20, third), { dueInMs: 10_000 });
  });

  test("two installations work in a build without an fpsController too", () => {
    const Hls = freshHls({ watches: false });
    install(Hls, new FakeSource());
    install(Hls, new FakeSource());
    assert.ok(new Hls().fps);
  });

  test("a page may copy the configuration into hls.js's defaults", () => {
    const source = new FakeSource();
    const Hls = freshHls();
    Object.assign(Hls.DefaultConfig, rivuletHls(source));
    const player = new Hls();
    player.media = mediaAt(10, [0, 20]);
    assert.deepEqual(player.load(20, source), { dueInMs: 10_000 });
    assert.ok(player.fps);
  });

  test("a loader that the page made hls.js's default stays", () => {
    const Hls = freshHls();
    class PagesLoader {}
    Hls.DefaultConfig.fLoader = PagesLoader;
    install(Hls, new FakeSource());
    const Loader = new Hls().config.fLoader as new (config: object) => object;
    assert.ok(new Loader({}) instanceof PagesLoader);
  });

  test("a segment has its duration and the player's buffer target, also in hls.js 1.5", () => {
    const source = new FakeSource();
    const player = new (freshHls())({ ...rivuletHls(source), maxBufferLength: 20, maxMaxBufferLength: 12 });
    const frag = { type: "main", level: 0, sn: 0, start: 6, duration: 4, byteRange: [] };
    const details = { live: false, startSN: 0, fragments: [frag] };
    const facts = (more: object) => {
      Object.assign(player, { levels: [{ details }], media: mediaAt(0, [0, 6]), ...more });
      const { durationMs, targetMs } = player.request(frag, source);
      return [durationMs, targetMs];
    };
    assert.deepEqual(facts({}), [4000, 12_000]);
    assert.deepEqual(facts({ maxBufferLength: 25 }), [4000, 25_000]);
  });

  test("the top bit rate is that of the best level that hls.js may choose, at the playback rate", () => {
    const source = new FakeSource();
    const player = new (freshHls())(rivuletHls(source));
    const frag = { type: "main", level: 0, sn: 0, start: 6, duration: 4, byteRange: [] };
    const levels = [1e6, 3e6, 8e6].map((averageBitrate) => ({ averageBitrate }));
    Object.assign(player, { levels, media: mediaAt(0), maxBufferLength: 30 });
    const topWith = (state: object) => Object.assign(player, state).request(frag, source).topBitrate;
    assert.deepEqual(
      [2, 1].map((maxAutoLevel) => topWith({ maxAutoLevel })),
      [8e6, 3e6],
    );
    assert.equal(topWith({ media: { ...mediaAt(0), playbackRate: 2 } }), 6e6);
  });

  test("a live target is the buffer at the playlist's last change", () => {
    const source = new FakeSource();
    const player = new (freshHls())(rivuletHls(source));
    const frag = { type: "main", level: 0, sn: 0, start: 6, duration: 4, byteRange: [] };
    const details = { live: true, startSN: 0, fragments: [frag], age: 1.5, totalduration: 24 };
    Object.assign(player, { levels: [{ details }], media: mediaAt(0, [0, 6]), maxBufferLength: 30 });
    assert.equal(player.request(frag, source).targetMs, 7500);
  });

  test("a segment or part names its group and the next ones of its playlist", () => {
    const source = new FakeSource();
    const player = new (freshHls())(rivuletHls(source));
    const fragments = [7, 8, 9].map((n) => ({ sn: n, url: `/${n}.ts`, byteRange: n === 9 ? [10, 30] : [] }));
    const partList = ["a", "b"].map((relurl) => ({
      relurl,
      url: `/${relurl}`,
      byteRange: [],
      fragment: fragments[1],
    }));
    Object.assign(player, { levels: [{ details: { startSN: 7, fragments, partList } }] });
    const frag = { start: 0, type: "main", level: 0, sn: 8, cc: 2 };
    const { group, segments } = player.request(frag, source);
    assert.equal(group, "main 2");
    assert.deepEqual(segments, [
      { url: "/8.ts", range: undefined, sequence: 8 },
      { url: "/9.ts", range: { offset: 10, sizeBytes: 20 }, sequence: 9 },
    ]);
    assert.deepEqual(player.request(frag, source, { relurl: "b" }).segments, [
      { url: "/b", range: undefined, sequence: 8 },
    ]);
  });

  test("a segment names the player's current source, and whether that is live", () => {
    const source = new FakeSource();
    const player = new (freshHls())(rivuletHls(source));
    for (const [url, live] of [
      ["https://cdn.example/a.m3u8", false],
      ["https://cdn.example/b.m3u8", true],
    ] as const) {
      Object.assign(player, { url, levels: [{}, { details: { live } }] });
      assert.deepEqual(player.load(0, source), { dueInMs: 0, playlist: url, live });
    }
  });

  test("an LL-HLS part is due at its own start, not at that of its segment", () => {
    const source = new FakeSource();
    const player = new (freshHls())(rivuletHls(source));
    player.media = mediaAt(1, [0, 5.5]);
    assert.deepEqual(player.load(4, source, { start: 5.5, duration: 0.5 }), { dueInMs: 4500, partMs: 500 });
  });

  test("a part that is a byte range, and a segment with a header of the page, are counted when hls.js has loaded them", (t) => {
    t.mock.method(console, "info", () => undefined);
    const source = new FakeSource();
    const data = new ArrayBuffer(7);
    class Loader {
      openAndSendXhr(): void {}
      load(
        _context: unknown,
        _config: unknown,
        { onSuccess }: { onSuccess(...args: unknown[]): void },
      ): void {
        onSuccess({ data }, { loaded: 0 });
      }
    }
    const onSuccess = t.mock.fn();
    for (const context of [{ part: { duration: 1 }, rangeEnd: 7 }, { headers: { "X-Session": "1" } }]) {
      const loader = new (rivuletHls(source).fLoader)({ loader: Loader } as never);
      loader.load({ url: "/1.ts", ...context } as never, { loadPolicy } as never, { onSuccess } as never);
    }
    assert.deepEqual([source.bypassedBytes, onSuccess.mock.callCount()], [[7, 7], 2]);
  });
});
