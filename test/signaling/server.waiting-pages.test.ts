import assert from "node:assert/strict";
import { test } from "node:test";
import { minute, parseDialId, SIGNAL_VERSION } from "@rivulet/sdk/protocol";
import { MemoryHub } from "#signaling/index.ts";
import { pageOn } from "../support/signaling/reports.ts";
import { runningServer } from "../support/signaling/running-server.ts";
import { ann, bob, content } from "../support/signaling/stage.ts";
import { TestClient } from "../support/signaling/test-client.ts";

const SITE = "https://www.example";

test("a hello that is repeated minutes later gets the whole welcome with new credentials, and keeps the swarms", async (t) => {
  let now = 0;
  const options = {
    turnUrls: ["turn:turn.example"],
    turnSecret: "secret",
    turnWithoutTokens: true,
    origins: ["https://cdn.example"],
  };
  const server = await runningServer(t, options, { now: () => now, epochNow: () => now });
  server.setPolicies({ "*": { sharePercent: 50 } });
  const waiting = await TestClient.connect(server.url, { origin: SITE });
  const greet = () => {
    waiting.send({ type: "hello", version: SIGNAL_VERSION, ...ann, policy: true });
    return waiting.next("welcome");
  };
  const first = await greet();
  await waiting.announce(content);
  now += 10 * minute;
  const second = await greet();
  assert.deepEqual({ ...second, ice: first.ice }, first);
  assert.deepEqual([second.policy?.sharePercent, second.manifests?.origins], [50, options.origins]);
  assert.deepEqual(
    [first, second].map(({ ice }) => ice?.servers[0]?.username),
    [`7200:${ann.peer}`, `7800:${ann.peer}`],
  );
  const newcomer = await pageOn(server.url, SITE, bob);
  assert.equal((await newcomer.announce(content)).peers[0]?.peer, ann.peer);
  const dial = parseDialId("0".repeat(16));
  newcomer.send({ type: "introduce", to: ann.peer, content, dial, signal: { type: "candidate" } });
  assert.equal((await waiting.next("introduce")).dial, dial);
});

test("a newcomer is sent a passive member of another process", async (t) => {
  const hub = new MemoryHub();
  const join = async (who: typeof ann) =>
    pageOn((await runningServer(t, {}, {}, hub.connect)).url, SITE, who);
  const [holder, newcomer] = [await join(ann), await join(bob)];
  holder.send({ type: "announce", content, want: 0, complete: false, file: true, watched: true });
  await holder.next("peers");
  assert.deepEqual((await newcomer.announce(content)).peers, []);
  assert.equal((await newcomer.next("peers")).peers[0]?.peer, ann.peer);
});

for (const mode of ["on", "dry-run"] as const) {
  test(`pages that each announced once to their own process, in mode ${mode}, are sent each other`, async (t) => {
    const hub = new MemoryHub();
    const servers = [];
    const pages = [];
    for (const who of [ann, bob]) {
      const server = await runningServer(t, {}, {}, hub.connect);
      server.setPolicies({ "*": { mode } });
      const page = await pageOn(server.url, SITE, who);
      assert.deepEqual((await page.announce(content)).peers, []);
      servers.push(server);
      pages.push(page);
    }
    if (mode === "dry-run") {
      for (const page of pages) assert.equal((await page.next("peers")).members, 2);
      for (const server of servers) server.setPolicies({});
      for (const page of pages) {
        await page.next("policy");
        // The other process's change is still on its way.
        assert.deepEqual((await page.next("peers")).peers, []);
      }
    }
    const pushed = await Promise.all(pages.map((page) => page.next("peers")));
    assert.deepEqual(
      pushed.map(({ peers }) => peers[0]?.peer),
      [bob.peer, ann.peer],
    );
  });
}
