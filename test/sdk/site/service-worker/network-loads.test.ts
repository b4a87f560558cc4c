import "../../../support/own-process.ts";
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { Timing } from "#sdk/platform/loads.ts";
import { NetworkLoads } from "#sdk/site/service-worker/network-loads.ts";

const FILE = "https://site.example/a.bin";

function stage(t: TestContext) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  let wireBytes = 0;
  const loads = new NetworkLoads((load) => {
    wireBytes += load.kind === "response" ? load.wireBytes : 0;
  });
  const end = (bytes: number, timing: Partial<Timing> = {}) => {
    const sizes = { encodedBodySize: bytes, decodedBodySize: bytes, transferSize: bytes + 300 };
    loads.onTiming({ name: FILE, initiatorType: "fetch", startTime: 0, workerStart: 0, ...sizes, ...timing });
  };
  const counted = () => {
    t.mock.timers.tick(1000);
    return wireBytes;
  };
  return { meter: () => loads.meter(FILE, 0), end, counted };
}

test("an open response counts as it is read, and its end adds only the rest", (t) => {
  const { meter, end, counted } = stage(t);
  const read = meter();
  read(100);
  read(50);
  assert.equal(counted(), 150);
  read(50);
  end(1000);
  read(800);
  assert.equal(counted(), 1000);
});

test("a cancelled response counts what was read, and takes nothing from a later one", (t) => {
  const { meter, end, counted } = stage(t);
  meter()(100);
  end(0);
  assert.equal(counted(), 100);
  end(1000, { startTime: performance.now() + 1 });
  assert.equal(counted(), 1100);
});

test("a response that ended before it was read counts once", (t) => {
  const { meter, end, counted } = stage(t);
  end(1000);
  meter()(1000);
  assert.equal(counted(), 1000);
});

test("the HTTP cache's responses, probes and the engine's requests do not count", (t) => {
  const { meter, end, counted } = stage(t);
  meter()(1000);
  end(1000, { transferSize: 0 });
  end(1);
  end(1000, { name: `${FILE}#rivulet` });
  assert.equal(counted(), 0);
});
