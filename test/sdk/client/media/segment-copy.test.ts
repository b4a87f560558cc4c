import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import {
  fetchAndCopy,
  type OnBypassed,
  type OnCopy,
  type SegmentHolder,
  type SegmentInit,
} from "#sdk/client/media/segment-copy.ts";
import { teeSegment } from "#sdk/client/media/tee-segment.ts";
import { guardedSource } from "#sdk/video/players/guarded-source.ts";
import { copying } from "#sdk/video/players/hls-copy.ts";
import { fullTest } from "#test/support/full.ts";

const URL = "https://cdn.example/1.m4s";
const playback = { dueInMs: 0 };

interface Exchange {
  readonly range: string | undefined;
  readonly response: Response;
  readonly onCopy: OnCopy;
  readonly bypassed: OnBypassed;
}

const initOf = (range: string | undefined) => ({ playback, headers: range ? { range } : {} });

const holderOf = (response: Response, onCopy: OnCopy, bypassed: OnBypassed): SegmentHolder => ({
  fetch: async () => response,
  hold: (_url, bytes, details) => void onCopy(bytes, details),
  bypassed,
});

const WAYS: Record<string, (t: TestContext, exchange: Exchange) => Promise<unknown>> = {
  async "a page without an engine"(_t, { range, response, onCopy, bypassed }) {
    return (await fetchAndCopy(URL, initOf(range), holderOf(response, onCopy, bypassed))).arrayBuffer();
  },
  async "an engine"(_t, { range = null, response, onCopy, bypassed }) {
    const handed = await teeSegment({ url: URL, range, playback }, async () => response, {
      keep: (_url, bytes, details) => onCopy(bytes, details),
      bypassed,
    });
    return handed.arrayBuffer();
  },
  async "hls.js's own loader"(_t, { range, response, onCopy, bypassed }) {
    const lines = Array.from(response.headers, ([name, value]) => `${name}: ${value}\r\n`);
    const xhr = { status: response.status, getAllResponseHeaders: () => lines.join("") };
    const data = await response.arrayBuffer();
    const ownLoader: SegmentInit["ownLoader"] = (url, startCopy) => {
      const { onSuccess } = copying(
        { onSuccess: () => {} } as never,
        startCopy,
        guardedSource(() => undefined),
      );
      onSuccess({ url, data }, { loading: {} } as never, {} as never, xhr as never);
      return new Promise(() => undefined);
    };
    return fetchAndCopy(URL, { ...initOf(range), ownLoader }, holderOf(response, onCopy, bypassed));
  },
};

const CASES = [
  ["a whole segment is copied", { status: 200 }, { offset: undefined }],
  ["an ignored range has no offset", { range: "bytes=70-74", status: 200 }, { offset: undefined }],
  [
    "a range has its request's offset where Content-Range is hidden",
    { range: "bytes=70-74" },
    { offset: 70 },
  ],
  ["an open range has its offset", { range: "bytes=70-" }, { offset: 70 }],
  [
    "a suffix range has the offset of its Content-Range",
    { range: "bytes=-5", sent: "bytes 95-99/100" },
    { offset: 95 },
  ],
  ["a suffix range without Content-Range is only counted", { range: "bytes=-5" }, { bypassed: 5 }],
  ["several ranges are only counted", { range: "bytes=0-1,7-9" }, { bypassed: 5 }],
  [
    "a response above 64 MiB is only counted",
    { status: 200, size: 64 * MIB + 1 },
    { bypassed: 64 * MIB + 1 },
  ],
] as [string, { range?: string; sent?: string; status?: number; size?: number }, object][];

for (const [at, [way, load]] of Object.entries(WAYS).entries())
  for (const [name, { range, sent, status = 206, size = 5 }, expected] of CASES)
    (size > MIB && at > 0 ? fullTest : test)(`${name}, by ${way}`, async (t) => {
      const response = new Response(new Uint8Array(size), {
        status,
        headers: sent ? { "content-range": sent } : {},
      });
      const outcome = await new Promise((resolve, reject) => {
        const onCopy: OnCopy = (_bytes, { offset }) => resolve({ offset });
        load(t, { range, response, onCopy, bypassed: (bypassed) => resolve({ bypassed }) }).catch(reject);
      });
      assert.deepEqual(outcome, expected);
    });
