import assert from "node:assert/strict";
import { test } from "node:test";
import { Rivulet } from "#sdk/entries/index.ts";
import { replaceFor } from "#test/support/client/replace-for.ts";
import { useVirtualTime } from "#test/support/client/virtual-time.ts";

const FILE = "https://site.example/a.txt";
const WEBRTC = { RTCPeerConnection: class {}, RTCDataChannel: class {}, WebSocket: undefined };

for (const [where, globals] of Object.entries({ "without an engine": {}, "with an engine": WEBRTC }))
  test(`the fetch of @rivulet/sdk can replace the global one, ${where}`, async (t) => {
    useVirtualTime(t);
    t.mock.method(console, "error", () => undefined);
    const origin = async (url: unknown) => new Response("text", { status: url === FILE ? 200 : 404 });
    replaceFor(t, globalThis, { ...globals, fetch: origin });
    const rivulet = new Rivulet({
      signal: "ws://127.0.0.1:9",
      manifest: "https://site.example/rivulet.json",
    });
    t.after(() => rivulet.destroy());
    let calls = 0;
    globalThis.fetch = (input, init) =>
      ++calls > 1 ? assert.fail("It calls itself.") : rivulet.fetch(input, init);
    assert.equal(await (await fetch(FILE)).text(), "text");
    assert.equal(calls, 1);
  });
