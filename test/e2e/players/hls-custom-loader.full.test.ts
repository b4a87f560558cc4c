import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { MODULES, openOwnSettingsStage } from "./support/own-settings-stage.ts";

/** Signs each URL, and notes the type of each response. */
const loadWith = (inner: string) => `load(context, config, callbacks) {
  const onSuccess = (...result) => {
    heard.push(context.responseType);
    callbacks.onSuccess(...result);
  };
  ${inner}.load({ ...context, url: context.url + "?signature=1" }, config, { ...callbacks, onSuccess });
}`;

const LOADERS = {
  extends: `class extends Hls.DefaultConfig.loader { ${loadWith("super")} }`,
  wraps: `class {
    constructor(config) { this.inner = new Hls.DefaultConfig.loader(config); }
    get stats() { return this.inner.stats; }
    get context() { return this.inner.context; }
    abort() { this.inner.abort(); }
    destroy() { this.inner.destroy(); }
    ${loadWith("this.inner")}
  }`,
};

const CASES = [
  ["hls.js", "extends"],
  ["hls.js", "wraps"],
  ["hls.js-oldest", "extends"],
] as const;

describe("a page's own `loader` for hls.js", () => {
  let stage: Awaited<ReturnType<typeof openOwnSettingsStage>>;
  before(async () => {
    stage = await openOwnSettingsStage();
  });
  after(() => stage.close());

  for (const [name, how] of CASES)
    it(`one that ${how} that of ${name} still runs, and segments come from another viewer`, async () => {
      const own = { settings: `{ loader: ${LOADERS[how]} }`, folder: new URL(`${name}/`, MODULES) };
      const { ended, errors, heard, asked, console } = await stage.watchFromPeer("hls", own);
      assert.deepEqual([ended, errors], [true, []]);
      assert.deepEqual(new Set(heard), new Set(["text", "arraybuffer"]));
      assert.ok(asked.every(({ url }) => url.endsWith("?signature=1")));
      assert.doesNotMatch(console.join("\n"), /\[rivulet\]/);
    });
});
