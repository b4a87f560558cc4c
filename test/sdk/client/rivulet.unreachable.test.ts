import assert from "node:assert/strict";
import { test } from "node:test";
import type { Transport } from "#sdk/engine/ports.ts";
import { sleep } from "#sdk/platform/timers.ts";
import { bytesIn, VIDEO } from "../../support/client/site.ts";
import { openVirtualSite } from "../../support/client/virtual-site.ts";
import { waitFor } from "../../support/wait-for.ts";

test("a page whose dial is answered and never connects says why, also when an earlier page's dials failed", async (t) => {
  const site = await openVirtualSite(t);
  let answers = 0;
  const behindNat: Transport = {
    connect({ peer, initiator, events }) {
      const say = (type: string) =>
        setImmediate(() =>
          events.onSignal(connection, { type, sdp: "a=candidate:1 1 udp 1 a.local 9 typ host" }),
        );
      const signal = () => (initiator ? answers++ : say("answer"));
      const connection = { peer, bufferedBytes: 0, send: () => false, close: () => undefined, signal };
      if (initiator) say("offer");
      return connection;
    },
  };
  const environment = {
    transport: () => behindNat,
    unreached: { has: (party: string) => party === "peers", set: () => undefined },
  };
  await bytesIn(await site.visit({ environment }).rivulet.fetch("/video.bin"));
  const visitor = site.visit({ environment });
  assert.deepEqual(await bytesIn(await visitor.rivulet.fetch("/video.bin")), VIDEO);
  await waitFor(() => answers > 0);
  // The dial's timeout, and the time to confirm it.
  await sleep(15_000 + 2_000);
  assert.deepEqual(
    visitor.of("problem").map(({ code, cause }) => [code, cause]),
    [["peers-unreachable", "no-stun"]],
  );
  assert.equal(visitor.rivulet.state, "running");
});
