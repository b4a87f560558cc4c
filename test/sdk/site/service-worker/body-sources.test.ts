import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { CallerInit } from "#sdk/client/http.ts";
import { BodySources } from "#sdk/site/service-worker/body-sources.ts";
import { LeaderSource } from "#sdk/site/service-worker/leader-source.ts";
import { OriginHeads, Validation } from "#sdk/site/service-worker/validation.ts";
import { PIECE_BYTES } from "../../../support/client/sample.ts";
import { fakeNetwork } from "../../../support/site/fake-network.ts";
import { bytesOfResponse } from "../../../support/site/relay.ts";
import { listedOf, openWorker, VIDEO, VIDEO_BYTES } from "../../../support/site/worker-stage.ts";

const listed = await listedOf(VIDEO_BYTES, "application/wasm");
const REST = { start: PIECE_BYTES, end: VIDEO_BYTES.length };
const RANGE = `bytes=${REST.start}-${REST.end - 1}`;

function stage(t: TestContext, headers: Record<string, string> = {}) {
  const { leaders, lead } = openWorker(t);
  const network = fakeNetwork(t, VIDEO_BYTES);
  const request = new Request(VIDEO, { headers });
  const parts = { request, listed, leaders, range: { ...REST, start: 0 }, pageId: "a" };
  const validation = new Validation(request, listed, new OriginHeads());
  return {
    network,
    lead,
    sources: new BodySources(
      { ...parts, loads: { meter: () => () => undefined } },
      new LeaderSource(parts),
      validation,
    ),
  };
}

test("the rest of a body comes from the whole file where that is fewer bytes than a range", async (t) => {
  for (const [origin, page, expected] of [
    [{ "content-encoding": "gzip", "content-length": null }, {}, [null, null]],
    [{}, {}, [null, RANGE]],
    // The HEAD request could not tell.
    [{ vary: "accept-encoding" }, {}, [null, null, RANGE]],
    [{ vary: "accept-encoding" }, { range: "bytes=0-" }, [RANGE]],
  ] as const) {
    const { network, sources } = stage(t, page);
    network.headers = origin;
    const part = (await sources.next(REST)) ?? assert.fail();
    assert.deepEqual(Uint8Array.from(await bytesOfResponse(part)), VIDEO_BYTES.subarray(REST.start));
    assert.deepEqual(
      network.requests.map(({ range }) => range),
      expected,
    );
  }
});

test("the leader learns that a range is the rest of a request for the whole file", async (t) => {
  const seen: unknown[] = [];
  for (const page of [{}, { range: "bytes=0-" }]) {
    const { lead, sources } = stage(t, page);
    lead("a", async (_, init: CallerInit) => void seen.push(init.isRest));
    await sources.fromStoreOrLeader(REST);
  }
  assert.deepEqual(seen, [true, undefined]);
});
