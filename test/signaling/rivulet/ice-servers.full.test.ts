import assert from "node:assert/strict";
import { test } from "node:test";
import { type IceHandout, SIGNAL_VERSION } from "#sdk/protocol/signaling/index.ts";
import { Coturn } from "#test/support/coturn.ts";
import { identity } from "#test/support/signaling/identities.ts";
import { runningServer } from "#test/support/signaling/running-server.ts";
import { TestClient } from "#test/support/signaling/test-client.ts";
import { TurnClient } from "#test/support/turn-client.ts";

const UNAUTHORIZED = 401;

test("when coturn refuses the welcome's credential, a silent client has one that it accepts", async (t) => {
  const coturn = await Coturn.start("north", { addresses: ["127.0.0.1"] });
  t.after(() => coturn.dispose());
  // The visit begins 70 s ago.
  let skewMs = -70_000;
  const { url } = await runningServer(
    t,
    { turnUrls: [coturn.url("tcp")], turnSecret: coturn.secret, turnWithoutTokens: true, turnTtlMs: 60_000 },
    { now: () => performance.now() + 70_000 + skewMs, epochNow: () => Date.now() + skewMs },
  );
  const allocate = async (ice: IceHandout | undefined) => {
    const { username = "", credential = "" } = ice?.servers[0] ?? {};
    const turn = await TurnClient.connectAs(coturn, username, credential);
    return turn.allocate().finally(() => turn.close());
  };
  const client = await TestClient.connect(url);
  const { peer, secret } = identity(1);
  client.send({ type: "hello", version: SIGNAL_VERSION, peer, secret });
  const { ice } = await client.next("welcome");
  skewMs = 0;
  assert.equal(await allocate(ice), UNAUTHORIZED);
  assert.equal(await allocate((await client.next("ice")).ice), 0);
});
