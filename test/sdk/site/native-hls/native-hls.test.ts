import assert from "node:assert/strict";
import { resolveObjectURL } from "node:buffer";
import { type TestContext, test } from "node:test";
import type { RivuletRequestInit } from "#sdk/client/playback.ts";
import { NativeHls } from "#sdk/site/native-hls/native-hls.ts";
import type { PageAccess } from "#sdk/site/native-hls/page-access.ts";
import type { MediaOutcome, MediaReply } from "#sdk/site/service-worker/messages.ts";
import { NativeStreams } from "#sdk/site/service-worker/native-streams.ts";
import { Players } from "#sdk/site/service-worker/players.ts";
import { useVirtualTime } from "#test/support/client/virtual-time.ts";
import { deferred, settled } from "../../../support/client/sample.ts";
import { waitFor } from "../../../support/wait-for.ts";

/* The Service Worker's half and the page's half together. test/e2e/site/native-hls.full.test.ts has Chromium's player. */

const SITE = "https://site.example";
const CDN = "https://cdn.example";

function media(names: readonly string[], { head = "", end = "#EXT-X-ENDLIST" } = {}): string {
  return ["#EXTM3U", head, ...names.map((name) => `#EXTINF:4,\n${name}`), end].join("\n");
}
const TS = ["0.ts", "1.ts", "2.ts", "3.ts"];
const FILES: Record<string, string> = {
  "master.m3u8": "#EXTM3U\n#EXT-X-STREAM-INF:BANDWIDTH=1\nvod.m3u8",
  "ladder.m3u8": "#EXTM3U\n#EXT-X-STREAM-INF:BANDWIDTH=1\nvod.m3u8\n#EXT-X-STREAM-INF:BANDWIDTH=2\nhigh",
  high: media(["high.ts"]),
  "vod.m3u8": media(TS),
  "live.m3u8": media(TS, { end: "" }),
  "aes.m3u8": media(TS, { head: '#EXT-X-KEY:METHOD=AES-128,URI="key"' }),
  "fmp4.m3u8": media(["0.m4s", "1.m4s"], { head: '#EXT-X-MAP:URI="init.mp4"' }),
  "live-aes.m3u8": media(TS, { head: '#EXT-X-KEY:METHOD=AES-128,URI="key"', end: "" }),
  "ranges.m3u8": media(["#EXT-X-BYTERANGE:9@0\n0.ts"]),
};

interface Given {
  readonly host?: string;
  readonly mode?: RequestMode;
  readonly delivery?: Awaited<PageAccess["delivery"]>;
  /** The files that the host does not let scripts read. */
  readonly noCors?: RegExp;
  readonly loaded?: readonly string[];
  readonly authHeaders?: readonly string[];
  /** The body of the page's copy of `radio.m3u`. */
  readonly radio?: (signal: AbortSignal | null | undefined) => ReadableStream<Uint8Array>;
}

function playingElement(end: number) {
  const element = Object.assign(new EventTarget(), { currentTime: 0, playbackRate: 1, seeking: false, end });
  return Object.assign(element, { buffered: { length: 1, start: () => 0, end: () => element.end } });
}

async function openPage(t: TestContext, given: Given = {}) {
  useVirtualTime(t);
  const { host = SITE, mode = "no-cors", noCors, loaded = [], authHeaders } = given;
  const nameOf = (url: string) => new URL(url).pathname.slice(1);
  const read = async (url: string, from: string) => {
    if (noCors?.test(nameOf(url))) throw new TypeError("CORS");
    return Object.defineProperty(new Response(FILES[nameOf(url)] ?? from), "url", {
      value: url.split("#")[0],
    });
  };
  const worker = { isBlocked: false };
  t.mock.method(globalThis, "fetch", async (input: Request | string) => {
    if (worker.isBlocked) throw new TypeError("CSP");
    if (typeof input !== "string") return new Response(FILES[nameOf(input.url)] ?? "network");
    return input.startsWith("blob:")
      ? new Response(await resolveObjectURL(input)?.text())
      : read(input, "cors");
  });
  const element = playingElement(8);
  const elements = [element];
  const fetched: (RivuletRequestInit & { url: string })[] = [];
  const rivulet = {
    state: "running" as "running" | "origin-only" | "destroyed",
    line: undefined,
    until: Promise.resolve(),
    async fetch(url: string, init: RivuletRequestInit) {
      fetched.push({ url, ...init });
      await rivulet.until;
      init.signal?.throwIfAborted();
      return read(url, "rivulet");
    },
  };
  const players = new Players({ matchAll: async () => [{ id: "page", postMessage: () => undefined }] });
  await players.records.loaded;
  players.setServesStreams("page", true);
  const said: string[] = [];
  const copies: string[] = [];
  const page = new NativeHls(
    { rivulet, authHeaders, announce: (isServing) => players.setServesStreams("page", isServing) },
    {
      origin: SITE,
      delivery: Promise.resolve("delivery" in given ? given.delivery : "url"),
      fetch: async (url, init) => {
        copies.push(nameOf(String(url)));
        if (given.radio && copies.at(-1) === "radio.m3u")
          return Object.defineProperty(new Response(given.radio(init?.signal)), "url", { value: url });
        return read(String(url), "");
      },
      elements: () => elements,
      loaded: () => loaded.map((name) => `${host}/${name}`),
      explain: (message) => void said.push(message),
    },
  );
  const tab = { isSuspended: false };
  const streams = new NativeStreams({
    origin: SITE,
    players,
    pages: {
      get: async () => ({ postMessage: (message, [port]) => tab.isSuspended || page.receive(message, port) }),
    },
  });
  const send = (
    name: string,
    range = "bytes=0-",
    credentials = mode === "cors" ? "same-origin" : "include",
  ) =>
    streams.respond(
      { url: `${host}/${name}`, mode, credentials, headers: new Headers({ range }) } as Request,
      "page",
    );
  /** Where the responses to these requests come from. */
  const play = async (...names: string[]) => {
    const sources: string[] = [];
    for (const name of names) {
      const text = (await (await send(name))?.text()) ?? "browser";
      await settled();
      if (!(name in FILES)) sources.push(text);
    }
    return sources;
  };
  /** A request whose Service Worker is played by the test. */
  const sendByHand = (name: string) => {
    const replies: MediaReply[] = [];
    const port = {
      postMessage: (reply: MediaReply | "awake") => reply === "awake" || replies.push(reply),
      close: () => undefined,
    } as unknown as MessagePort;
    const request = {
      url: `${host}/${name}`,
      mode,
      credentials: "include",
      isOpaque: host !== SITE,
    } as const;
    page.receive({ rivulet: "media", request }, port);
    return { replies, say: (data: MediaOutcome) => port.onmessage?.(new MessageEvent("message", { data })) };
  };
  return { play, send, sendByHand, element, elements, rivulet, fetched, said, copies, worker, tab };
}

for (const [where, given, copied] of [
  ["on the page's host", {}, []],
  ["on a CDN, with crossorigin", { host: CDN, mode: "cors" }, []],
  ["on a CDN", { host: CDN }, ["master.m3u8", "vod.m3u8"]],
] as const)
  test(`segments ${where} go to Rivulet with their playlist and the player's buffer`, async (t) => {
    const { play, element, fetched, copies } = await openPage(t, given);
    element.end = 0;
    assert.deepEqual(
      await play("master.m3u8", "vod.m3u8", "0.ts"),
      ["network"],
      "the first frame waits for nothing",
    );
    Object.assign(element, { end: 8, currentTime: 2, playbackRate: 2 });
    assert.deepEqual(await play("1.ts", "other.ts"), ["rivulet", "network"]);
    const playlist = `${"host" in given ? CDN : SITE}/master.m3u8`;
    assert.deepEqual(
      fetched.map(({ playback, credentials }) => [
        { ...playback, segments: playback?.segments?.slice(0, 1) },
        credentials,
      ]),
      [
        [
          {
            dueInMs: 3000,
            playlist,
            live: false,
            group: playlist.replace("master", "vod"),
            segments: [{ url: playlist.replace("master.m3u8", "1.ts"), sequence: 1 }],
          },
          "same-origin",
        ],
      ],
    );
    assert.deepEqual(copies, copied);
  });

test("a live playlist is one stream, whatever directives its reloads have", async (t) => {
  const { play, fetched } = await openPage(t);
  await play("live.m3u8?a=1&_HLS_msn=5&_HLS_part=1", "1.ts");
  const { segments, ...playback } = fetched[0]?.playback ?? assert.fail();
  const playlist = `${SITE}/live.m3u8?a=1`;
  assert.deepEqual(playback, { dueInMs: 8000, playlist, live: true, group: playlist });
});

test("a segment of a ladder waits less than its duration, and a rendition's playlist may have any name", async (t) => {
  const { play, fetched } = await openPage(t);
  assert.deepEqual(await play("ladder.m3u8", "high", "high.ts"), ["rivulet"]);
  assert.equal(fetched[0]?.playback?.dueInMs, 3200);
});

test("a key never goes to Rivulet", async (t) => {
  const { play } = await openPage(t);
  assert.deepEqual(await play("aes.m3u8", "key", "1.ts"), ["network", "rivulet"]);
});

test("Safari gets the requested range in a constructed response", async (t) => {
  const { play, send } = await openPage(t, { delivery: "blob" });
  await play("vod.m3u8");
  const response = await send("1.ts", "bytes=2-4");
  assert.deepEqual(
    [response?.status, response?.headers.get("content-range"), await response?.text()],
    [206, "bytes 2-4/7", "vul"],
  );
});

test("segments from a CDN follow an initialization section only if that was not opaque", async (t) => {
  const readable = await openPage(t, { host: CDN });
  assert.deepEqual(await readable.play("fmp4.m3u8", "init.mp4", "1.m4s"), ["cors", "rivulet"]);
  const opaque = await openPage(t, { host: CDN, loaded: ["fmp4.m3u8", "init.mp4"] });
  assert.deepEqual(await opaque.play("0.m4s", "1.m4s", "init.mp4"), ["network", "network", "network"]);
  assert.match(opaque.said.join(), /crossorigin/);
});

test("a URL on a CDN stays with the page or with the network", async (t) => {
  const { play, rivulet } = await openPage(t, { host: CDN });
  assert.deepEqual(await play("vod.m3u8", "1.ts"), ["rivulet"]);
  rivulet.state = "origin-only";
  assert.deepEqual(await play("1.ts", "2.ts"), ["rivulet", "network"]);
  rivulet.state = "running";
  assert.deepEqual(await play("2.ts", "3.ts"), ["network", "rivulet"]);
});

test("a player that began before the Service Worker has its playlists read again", async (t) => {
  const { play, fetched } = await openPage(t, { loaded: ["master.m3u8", "vod.m3u8", "0.ts"] });
  assert.equal((await play("1.ts", "2.ts"))[1], "rivulet");
  assert.equal(fetched[0]?.playback?.playlist, `${SITE}/master.m3u8`);
});

for (const [why, playlist, given, reason] of [
  ["a CDN without CORS", "vod.m3u8", { host: CDN, noCors: /./ }, /CORS/],
  ["a key on a CDN", "aes.m3u8", { host: CDN }, /crossorigin/],
  ["byte ranges", "ranges.m3u8", {}, /byte ranges/],
  ["a CSP without blob:", "vod.m3u8", { delivery: undefined }, /blob:/],
] as const)
  test(`with ${why} the browser sends its own requests, and the owner is told once`, async (t) => {
    const { play, said } = await openPage(t, given);
    assert.deepEqual(await play(playlist, "0.ts", playlist, "1.ts"), ["browser", "browser"]);
    assert.equal(said.length, 1);
    assert.match(said[0] ?? "", reason);
  });

test("a CDN that refuses segments without cookies or CORS is tried once", async (t) => {
  const { play, fetched } = await openPage(t, { host: CDN, noCors: /ts$/ });
  assert.deepEqual(await play("vod.m3u8", "1.ts", "2.ts"), ["network", "network"]);
  assert.equal(fetched.length, 1);
});

test("cookies for another site stop sharing, unless authHeaders names them", async (t) => {
  for (const [authHeaders, source] of [
    [[], "network"],
    [["Cookie"], "rivulet"],
  ] as const) {
    const { play, send, fetched } = await openPage(t, { host: CDN, mode: "cors", authHeaders });
    await play("vod.m3u8");
    assert.equal(await (await send("1.ts", "bytes=0-", "include"))?.text(), source);
    assert.ok(fetched.every(({ credentials }) => credentials === "include"));
  }
});

test("a seek away from the buffer leaves the segment in flight to the network", async (t) => {
  const { play, send, element, rivulet, fetched } = await openPage(t);
  await play("vod.m3u8");
  const gate = deferred();
  rivulet.until = gate.promise;
  const response = send("1.ts");
  await waitFor(() => fetched.length);
  for (const [currentTime, isAborted] of [
    [9, false],
    [60, true],
  ] as const) {
    Object.assign(element, { currentTime }).dispatchEvent(new Event("seeking"));
    assert.equal(fetched[0]?.signal?.aborted, isAborted);
  }
  gate.resolve();
  assert.equal(await (await response)?.text(), "network");
});

test("a suspended page holds up one request, and serves again when it runs", async (t) => {
  const { play, send, tab } = await openPage(t);
  await play("vod.m3u8");
  t.mock.timers.enable({ apis: ["setInterval"] });
  tab.isSuspended = true;
  const response = send("1.ts");
  await settled();
  t.mock.timers.tick(2000);
  assert.equal(await (await response)?.text(), "network");
  assert.deepEqual(await play("2.ts"), ["browser"]);
  tab.isSuspended = false;
  assert.deepEqual(await play("2.ts", "3.ts"), ["browser", "rivulet"]);
});

test("a request that the Service Worker may not send is redirected to the browser", async (t) => {
  const { send, worker } = await openPage(t);
  worker.isBlocked = true;
  const response = await send("key");
  assert.deepEqual([response?.status, response?.headers.get("location")], [307, `${SITE}/key`]);
  assert.equal(send("key"), undefined);
});

async function pass(t: TestContext, ms: number): Promise<void> {
  await settled();
  t.mock.timers.tick(ms);
  await settled();
}

test("a request ends when its Service Worker falls silent, and its blob URL is revoked", async (t) => {
  const { play, sendByHand, fetched } = await openPage(t, { host: CDN });
  await play("vod.m3u8");
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { replies, say } = sendByHand("1.ts");
  const reply = await (async () => {
    while (!replies[0]) await settled();
    return replies[0];
  })();
  assert.ok(reply.from === "url");
  await pass(t, 5000);
  say("awake?");
  await pass(t, 5000);
  assert.ok(resolveObjectURL(reply.url));
  await pass(t, 1000);
  assert.equal(resolveObjectURL(reply.url), undefined);
  assert.ok(fetched[0]?.signal?.aborted);
});

test("the Service Worker shows that it runs while a CDN is slow to respond", async (t) => {
  const { play, send } = await openPage(t, { host: CDN });
  await play("fmp4.m3u8");
  t.mock.timers.enable({ apis: ["setTimeout", "setInterval"] });
  const slow = deferred<Response>();
  const network = t.mock.method(globalThis, "fetch", () => slow.promise);
  const response = send("init.mp4");
  while (network.mock.callCount() === 0) await settled();
  for (let step = 0; step < 5; step++) await pass(t, 2000);
  network.mock.restore();
  slow.resolve(new Response("cors"));
  await response;
  assert.deepEqual(await play("1.m4s"), ["rivulet"]);
});

test("a retry does not wait for a request that lost its Service Worker", async (t) => {
  const { play, sendByHand, rivulet, fetched } = await openPage(t, { host: CDN });
  await play("vod.m3u8");
  t.mock.timers.enable({ apis: ["setTimeout"] });
  rivulet.until = deferred().promise;
  sendByHand("1.ts");
  await settled();
  sendByHand("1.ts");
  await pass(t, 500);
  assert.equal(fetched.length, 2);
});

test("a segment does not wait for an initialization section that lost its Service Worker", async (t) => {
  const { play, sendByHand, said } = await openPage(t, { host: CDN });
  await play("fmp4.m3u8");
  t.mock.timers.enable({ apis: ["setTimeout"] });
  sendByHand("init.mp4");
  const { replies } = sendByHand("1.m4s");
  await pass(t, 500);
  assert.deepEqual([replies, said], [[{ from: "network" }], []]);
});

for (const [what, start, chunks] of [
  ["audio", "ID3", 1],
  ["text", "#EXTM3U\n", 8],
] as const)
  test(`the copy of endless ${what} with a playlist's name is cancelled`, async (t) => {
    const chunk = new TextEncoder().encode(start.padEnd(2 ** 20 + 1));
    const body = { pulls: 0, isCancelled: false };
    const source: UnderlyingDefaultSource<Uint8Array> = {
      pull: (stream) => void (++body.pulls < 20 && stream.enqueue(chunk)),
      cancel: () => void Object.assign(body, { isCancelled: true }),
    };
    const radio = () => new ReadableStream(source, { highWaterMark: 0 });
    const { play } = await openPage(t, { host: CDN, radio });
    await play("radio.m3u");
    assert.deepEqual(body, { pulls: chunks, isCancelled: true });
    assert.deepEqual(await play("vod.m3u8", "1.ts"), ["rivulet"]);
  });

test("a copy that stalls does not block later ones, or count against its host", async (t) => {
  const { play, said } = await openPage(t, {
    host: CDN,
    radio: (signal) =>
      new ReadableStream({ start: (stream) => signal?.addEventListener("abort", () => stream.error()) }),
  });
  t.mock.timers.enable({ apis: ["setTimeout"] });
  await play("radio.m3u", "vod.m3u8");
  await pass(t, 10_000);
  t.mock.timers.reset();
  assert.deepEqual([await play("1.ts"), said], [["rivulet"], []]);
});

for (const [before, source] of [
  [[], "network"],
  [["1.ts"], "rivulet"],
] as const)
  test(`a segment still comes, from ${source}, when another element of its stream is emptied`, async (t) => {
    const { play, send, element, elements, rivulet, fetched } = await openPage(t, { host: CDN });
    elements.push(playingElement(8));
    await play("vod.m3u8", ...before);
    const gate = deferred();
    rivulet.until = gate.promise;
    const response = send("1.ts");
    await waitFor(() => fetched.length > before.length);
    element.dispatchEvent(new Event("emptied"));
    gate.resolve();
    assert.equal(await (await response)?.text(), source);
  });

for (const [how, change] of [
  ["replaces a removed one", (all: object[]) => all.splice(0, 1, playingElement(0))],
  ["plays beside another", (all: object[]) => all.push(playingElement(0))],
  ["is outside the document", (all: object[]) => all.pop()],
] as const)
  test(`a new player that ${how} does not wait for peers`, async (t) => {
    const { play, elements } = await openPage(t);
    await play("vod.m3u8", "0.ts", "1.ts");
    change(elements);
    assert.deepEqual(await play("2.ts"), ["network"]);
  });

for (const [why, playlist, given, segment] of [
  ["a key", "live-aes.m3u8", {}, "1.ts"],
  ["byte ranges", "ranges.m3u8", {}, "0.ts"],
  ["an opaque initialization section", "fmp4.m3u8", { loaded: ["init.mp4"] }, "1.m4s"],
  ["segments without CORS", "live.m3u8", { noCors: /ts$/ }, "1.ts"],
] as const)
  test(`the reloads of a playlist with ${why} are not copied`, async (t) => {
    const { play, copies } = await openPage(t, { host: CDN, ...given });
    await play(playlist, segment, playlist, `${playlist}?_HLS_msn=5`);
    assert.deepEqual(copies, [playlist]);
  });

for (const state of ["origin-only", "destroyed"] as const)
  test(`no playlist is copied in the state ${state}`, async (t) => {
    const { play, rivulet, copies } = await openPage(t, { host: CDN });
    rivulet.state = state;
    await play("live.m3u8", "0.ts", "live.m3u8");
    assert.deepEqual(copies, []);
  });

test("a VOD is shared once Rivulet has recovered", async (t) => {
  const { play, rivulet } = await openPage(t, { host: CDN });
  rivulet.state = "origin-only";
  await play("master.m3u8", "vod.m3u8", "0.ts");
  rivulet.state = "running";
  assert.equal((await play("1.ts", "2.ts"))[1], "rivulet");
});

test("segments of the page's host that redirect to a CDN without CORS are tried once", async (t) => {
  const { play, fetched, said } = await openPage(t, { noCors: /ts$/ });
  assert.deepEqual(await play("vod.m3u8", "1.ts", "2.ts"), ["network", "network"]);
  assert.equal(fetched.length, 1);
  assert.match(said.join(), /CORS/);
});

for (const [when, change] of [
  ["after a seek", { seeking: true }],
  ["in a stall", { currentTime: 7.8 }],
] as const)
  for (const [mode, again] of [
    ["cors", "network"],
    ["no-cors", "rivulet"],
  ] as const)
    test(`${when} the network streams a segment, if the player accepts that in mode ${mode}`, async (t) => {
      const { play, element } = await openPage(t, { mode });
      assert.deepEqual(await play("vod.m3u8", "1.ts"), ["rivulet"]);
      Object.assign(element, change);
      assert.deepEqual(await play("3.ts", "1.ts"), ["network", again]);
    });

test("a live stream's initialization section is remembered for longer than its segments", async (t) => {
  const { play, sendByHand } = await openPage(t, { host: CDN });
  await play("fmp4.m3u8", "init.mp4");
  for (const segment of ["0.m4s", "1.m4s"]) {
    for (let number = 0; number < 1100; number++) sendByHand(`${segment}-${number}.ts`).say("failed");
    assert.deepEqual(await play(segment), ["rivulet"]);
  }
});
