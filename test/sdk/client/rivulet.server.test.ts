import assert from "node:assert/strict";
import { test } from "node:test";
import * as whole from "#sdk/entries/index.ts";
import * as lazy from "#sdk/entries/lazy.ts";
import { startTestOrigin } from "#test/support/test-origin.ts";

for (const [entry, { Rivulet }] of Object.entries({ whole, lazy })) {
  test(`${entry}: on a server it requests and prints nothing, and its fetch forwards to the global one`, async (t) => {
    const origin = await startTestOrigin({ files: new Map([["/a.txt", Buffer.from("text")]]) });
    t.after(() => origin.close());
    const printed = t.mock.method(console, "error");
    // Node.js prints a warning at its first use.
    const storage = t.mock.fn();
    Object.defineProperty(globalThis, "localStorage", { get: storage, configurable: true });
    t.after(() => Reflect.deleteProperty(globalThis, "localStorage"));
    for (const manifest of ["/rivulet.json", `${origin.url}/rivulet.json`]) {
      const rivulet = new Rivulet({ signal: origin.url.replace("http", "ws"), manifest });
      rivulet.prefetch("/next.html");
      assert.equal(await (await rivulet.fetch(`${origin.url}/a.txt`)).text(), "text");
      await assert.rejects(rivulet.ready, { code: "unsupported-browser", message: /runs only in browsers/ });
      assert.equal(rivulet.state, "origin-only");
    }
    assert.equal(origin.log.requests("/rivulet.json").length, 0);
    assert.deepEqual([printed.mock.callCount(), storage.mock.callCount()], [0, 0]);
  });

  test(`${entry}: it is quiet on a server that defines DOM classes too, as Angular's does`, async (t) => {
    Object.assign(globalThis, { HTMLVideoElement: class {} });
    t.after(() => Reflect.deleteProperty(globalThis, "HTMLVideoElement"));
    await assert.rejects(new Rivulet({ signal: "wss://signal.example" }).ready, {
      code: "unsupported-browser",
    });
  });
}
