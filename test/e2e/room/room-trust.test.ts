import assert from "node:assert/strict";
import { after, it } from "node:test";
import { endSoon } from "../../support/end-soon.ts";
import { openRoomStage } from "../../support/pages/room-stage.ts";
import { waitFor } from "../../support/wait-for.ts";
import { startInterceptingServer } from "../support/intercepting-server.ts";
import { enter, PATIENT } from "./support/room-visit.ts";

after(endSoon);

it("a server that answers in a member's place sees no message and no state, and both pages are told", async (t) => {
  const stage = await openRoomStage();
  const server = await startInterceptingServer(stage.signalUrl);
  t.after(async () => {
    await server.close();
    await stage.close();
  });
  const options = { signal: server.url, state: { name: "secret name" } };
  const ann = await enter(await stage.open(), undefined, options);
  await ann.say("secret words");
  const ben = await enter(await stage.open(), ann.link, options);
  await Promise.all([ann.say("secret words"), ben.say("secret words")]);

  for (const each of [ann, ben]) {
    const { joins, messages } = await waitFor(each.record, {
      ...PATIENT,
      until: ({ problems }) => problems.some((problem) => /^peer-untrusted: .*intercepted/.test(problem)),
      otherwise: "The page was not told",
    });
    assert.deepEqual([joins, messages], [[], []]);
  }
  // Both channels were open, each with a certificate of the server's, and carried the handshake alone.
  assert.ok(server.seen.length >= 2);
  for (const bytes of server.seen) {
    assert.ok([0x80, 0x81, 0x82].includes(bytes[0] ?? 0), `It saw a message ${bytes[0]}.`);
    assert.ok(bytes.byteLength <= 65);
    assert.ok(!Buffer.from(bytes).includes("secret"));
  }
});
