import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { RivuletError } from "#sdk/base/errors.ts";
import type { RivuletEvents } from "#sdk/client/events.ts";
import type { TrackerEvents } from "#sdk/engine/ports.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import { sleep } from "#sdk/platform/timers.ts";
import { settled } from "../../support/client/sample.ts";
import { bytesIn, VIDEO } from "../../support/client/site.ts";
import { openVirtualSite } from "../../support/client/virtual-site.ts";

test("the tracker's states and refusals are events, also those from before the engine ran", async (t) => {
  const { network, visit } = await openVirtualSite(t);
  network.trackerAnswers = false;
  const refusal = new RivuletError("signaling-refused", "This page is not welcome.");
  let tracker: TrackerEvents | undefined;
  const visitor = visit({
    environment: {
      tracker: (options) => {
        tracker = options.events;
        options.events.onRefused(refusal);
        return network.tracker(options);
      },
    },
  });
  await visitor.rivulet.ready;
  assert.deepEqual(visitor.of("problem"), [refusal]);
  tracker?.onUp();
  tracker?.onDown();
  assert.deepEqual(
    visitor.of("tracker").map(({ state }) => state),
    ["connecting", "up", "down"],
  );
  assert.equal(visitor.rivulet.stats.tracker, "down");
});

test("a store's problem is an event, and nothing else breaks", async (t) => {
  const { visit } = await openVirtualSite(t);
  const problem = new RivuletError("storage-unavailable", "Pieces are kept in memory only.");
  let wasTold = false;
  const visitor = visit({
    onMade: (rivulet) => {
      rivulet.on("problem", (error) => {
        wasTold = error === problem;
      });
    },
    environment: {
      store: async (_, onProblem) => {
        onProblem(problem);
        return new MemoryStore({ quotaBytes: 64 * MIB });
      },
    },
  });
  assert.deepEqual(await bytesIn(await visitor.rivulet.fetch("/video.bin")), VIDEO);
  assert.ok(wasTold);
});

test("stats are emitted when they changed, at most each half second, and only if there is a listener", async (t) => {
  const { visit } = await openVirtualSite(t);
  const visitor = visit({ options: { upload: false } });
  await bytesIn(await visitor.rivulet.fetch("/video.bin"));
  await sleep(499 - performance.now());
  assert.equal(visitor.of("stats").length, 0);
  await sleep(10);
  assert.equal(visitor.of("stats").length, 1);
  assert.equal(visitor.of("stats")[0]?.originBytes, VIDEO.length);
  await sleep(5000);
  assert.equal(visitor.of("stats").length, 1, "Nothing had changed.");
  await bytesIn(await visitor.rivulet.fetch("/data.json"));
  await sleep(5000);
  assert.equal(visitor.of("stats").length, 2);
  await bytesIn(await visitor.rivulet.fetch("/video.bin"));
  await visitor.rivulet.destroy();
  await sleep(5000);
  assert.equal(visitor.of("stats").length, 2);
});

test("a listener that throws is reported on the console, and neither the others nor the engine notice", async (t) => {
  const { visit } = await openVirtualSite(t);
  const names: (keyof RivuletEvents)[] = ["piece", "tracker", "peer-connected", "peer-disconnected", "stats"];
  const angry = () => {
    throw new Error("a bug of the page");
  };
  const onMade = (rivulet: { on(name: keyof RivuletEvents, listener: () => void): unknown }) => {
    for (const name of names) rivulet.on(name, angry);
  };
  const first = visit({ onMade });
  assert.deepEqual(await bytesIn(await first.rivulet.fetch("/video.bin")), VIDEO);
  const second = visit({ onMade, options: { patienceMs: 60_000, minBytesPerSecond: 1 } });
  assert.deepEqual(await bytesIn(await second.rivulet.fetch("/video.bin")), VIDEO);
  assert.equal(second.rivulet.stats.peerBytes, VIDEO.length);
  assert.equal(second.of("piece").length, 9, "The page's other listener got less.");
  const said = t.mock.method(console, "error").mock;
  assert.equal(said.callCount(), 0);
  await first.rivulet.destroy();
  await second.first("peer-disconnected");
  assert.ok(said.callCount() > 0);
  assert.match(String(said.calls[0]?.arguments[0]), /^\[rivulet\] A listener threw/);
});

test("a listener that throws at a problem does not keep the page from the origin", async (t) => {
  const { visit } = await openVirtualSite(t);
  const visitor = visit({
    options: { patienceMs: -1 },
    onMade: (rivulet) =>
      rivulet.on("problem", () => {
        throw new Error("a bug of the page");
      }),
  });
  await assert.rejects(visitor.rivulet.ready, { code: "bad-option" });
  assert.deepEqual(await bytesIn(await visitor.rivulet.fetch("/video.bin")), VIDEO);
});

test("a listener may destroy it amid an event, and nothing is dialled or sent after that", async (t) => {
  const { network, visit } = await openVirtualSite(t);
  const first = visit();
  await bytesIn(await first.rivulet.fetch("/video.bin"));
  const second = visit({ options: { patienceMs: 60_000, minBytesPerSecond: 1 } });
  second.rivulet.on("peer-connected", () => void second.rivulet.destroy());
  // Whether the fetch had begun by then is a matter of luck; it ends either way.
  const got = await second.rivulet.fetch("/video.bin").then(bytesIn, (error: unknown) => error);
  if (got instanceof RivuletError) assert.equal(got.code, "destroyed");
  else assert.deepEqual(got, VIDEO);
  await first.first("peer-disconnected");
  await settled();
  assert.deepEqual(network.peers, [first.rivulet.stats.peer]);
});

test("a removed listener gets no more events", async (t) => {
  const { visit } = await openVirtualSite(t);
  const { rivulet } = visit();
  const received: string[] = [];
  const remove = rivulet.on("piece", () => received.push("removed"));
  const off = () => received.push("off");
  rivulet.on("piece", off);
  remove();
  rivulet.off("piece", off);
  await bytesIn(await rivulet.fetch("/video.bin"));
  assert.deepEqual(received, []);
});
