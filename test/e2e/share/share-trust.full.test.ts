import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { isShareMessage } from "#sdk/share/format/messages.ts";
import { endSoon } from "../../support/end-soon.ts";
import { openShareStage, type ShareStage } from "../../support/pages/share-stage.ts";
import { waitFor } from "../../support/wait-for.ts";
import { startInterceptingServer } from "../support/intercepting-server.ts";
import { problemsOf, progressOf, receiveOn, sendFrom } from "./support/share-visit.ts";

const FILES = [{ path: "secret.bin", sizeBytes: 300_000, seed: 1 }];

after(endSoon);

describe("a share among people who do not trust the signaling server", () => {
  let stage: ShareStage;
  before(async () => {
    stage = await openShareStage();
  });
  after(() => stage?.close());

  it("a server that answers in the other's place gets no byte of it, and both sides say why", async () => {
    const server = await startInterceptingServer(stage.signalUrl);
    try {
      const [sender, receiver] = [await stage.open(), await stage.open()];
      const link = await sendFrom(sender, { signalUrl: server.url }, { files: FILES });
      await receiveOn(receiver, link, { signalUrl: server.url });
      const interception = "peer-untrusted: The connection was intercepted";
      await waitFor(() => Promise.all([sender, receiver].map(problemsOf)), {
        until: (problems) => problems.every(([first]) => first?.startsWith(interception)),
        seconds: 20,
        otherwise: "Not both sides said why",
      });
      // Both channels were open, each with a certificate of the server's.
      assert.ok(server.seen.length >= 4);
      for (const bytes of server.seen) {
        assert.ok(isShareMessage(bytes) && (bytes[0] as number) <= 0x82, `It saw a message ${bytes[0]}.`);
        assert.ok(bytes.byteLength <= 65);
      }
      const { state, doneBytes } = (await progressOf(receiver)) ?? {};
      assert.deepEqual([state, doneBytes], ["looking", 0]);
      assert.equal((await progressOf(sender))?.uploadedBytes, 0);
      await Promise.all([sender.close(), receiver.close()]);
    } finally {
      await server.close();
    }
  });
});
