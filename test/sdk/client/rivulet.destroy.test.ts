import assert from "node:assert/strict";
import { mock, test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { RivuletError } from "#sdk/base/errors.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import { sleep } from "#sdk/platform/timers.ts";
import { deferred, PIECE_BYTES } from "../../support/client/sample.ts";
import { bytesIn, VIDEO } from "../../support/client/site.ts";
import { openVirtualSite } from "../../support/client/virtual-site.ts";
import { holdResponses } from "../../support/hold-responses.ts";
import { waitFor } from "../../support/wait-for.ts";

test("destroy amid a body errors it, ends what runs, and leaves the page its own fetch", async (t) => {
  const { origin, network, visit } = await openVirtualSite(t);
  origin.faults.set("/video.bin", { stallAfterBytes: PIECE_BYTES + 10, times: 1 });
  const { rivulet, plain } = visit();
  const response = await rivulet.fetch("/video.bin");
  const reader = response.body?.getReader() ?? assert.fail();
  await reader.read();
  const reading = reader.read();
  await Promise.all([assert.rejects(reading, { code: "destroyed" }), rivulet.destroy()]);
  await rivulet.destroy();
  await waitFor(() => origin.log.requests("/video.bin").every(({ closed }) => closed));
  assert.deepEqual(network.peers, []);
  assert.equal(rivulet.state, "destroyed");
  assert.deepEqual([rivulet.stats.tracker, rivulet.lists("/video.bin")], ["off", false]);
  assert.deepEqual(await bytesIn(await rivulet.fetch("/video.bin")), VIDEO);
  assert.deepEqual(plain, ["/video.bin"]);
});

test("destroy between any two steps of a fetch leaves none of them waiting", async (t) => {
  const site = await openVirtualSite(t);
  for (const turns of [0, 1, 2, 3, 4, 6, 8, 12, 20, 40]) {
    const { rivulet } = site.visit();
    await rivulet.ready;
    const fetching = rivulet.fetch("/video.bin").then(bytesIn);
    for (let i = 0; i < turns; i++) await Promise.resolve();
    await rivulet.destroy();
    const got = await fetching.catch((error: unknown) => error);
    if (got instanceof RivuletError) assert.equal(got.code, "destroyed");
    else assert.deepEqual(got, VIDEO);
  }
});

test("destroy while it starts: ready rejects, nothing stays open, and no event follows", async (t) => {
  const { origin, network, visit } = await openVirtualSite(t);
  const opened = deferred();
  const closed = deferred();
  const store = async () => {
    await opened.promise;
    const memory = new MemoryStore({ quotaBytes: MIB });
    mock.method(memory, "close", async () => closed.resolve());
    return memory;
  };
  const visitor = visit({ environment: { store } });
  const early = visitor.rivulet.fetch("/video.bin");
  await waitFor(() => origin.log.requests("/rivulet.json").length > 0);
  const before = [...visitor.events];
  await visitor.rivulet.destroy();
  opened.resolve();
  await assert.rejects(visitor.rivulet.ready, { code: "destroyed" });
  assert.deepEqual(await bytesIn(await early), VIDEO);
  await closed.promise;
  assert.deepEqual(network.peers, []);
  assert.deepEqual(visitor.events, before);
  const release = holdResponses(origin, "/rivulet.json");
  origin.log.reset();
  const failing = visit();
  origin.files.delete("/rivulet.json");
  await waitFor(() => origin.log.requests("/rivulet.json").length > 0);
  await failing.rivulet.destroy();
  release();
  await assert.rejects(failing.rivulet.ready, RivuletError);
  assert.deepEqual(failing.events, []);
  assert.equal(failing.rivulet.state, "destroyed");
});

test("an instance that is destroyed immediately, as in React's double mount, sends no request", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  let requests = 0;
  origin.server.on("request", () => requests++);
  const { rivulet } = visit();
  await rivulet.destroy();
  await assert.rejects(rivulet.ready, { code: "destroyed" });
  await sleep(1000);
  assert.equal(requests, 0);
});
