import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, before, describe, it } from "node:test";
import { olderVersionsOf } from "../../support/older/versions.ts";
import { openOwnSettingsStage, type PlayerKind } from "./support/own-settings-stage.ts";

const MODULES = new URL("../../../node_modules/", import.meta.url);
const PACKAGES: Readonly<Record<PlayerKind, string>> = {
  hls: "hls.js",
  shaka: "shaka-player",
  dash: "dashjs",
};
/** How each player says which version it is, made to say another. */
const PRETEND: Readonly<Record<PlayerKind, string>> = {
  hls: 'Object.defineProperty(Hls, "version", { value: "1.4.14" });',
  shaka: 'shaka.Player.version = "v4.15.9";',
  dash: 'player.getVersion = () => "4.7.4";',
};

const versionOf = (folder: URL): string =>
  JSON.parse(readFileSync(new URL("package.json", folder), "utf8")).version;

describe("the players' versions that the package names", () => {
  let stage: Awaited<ReturnType<typeof openOwnSettingsStage>>;
  before(async () => {
    stage = await openOwnSettingsStage();
  });
  after(() => stage.close());

  const { peerDependencies } = JSON.parse(
    readFileSync(new URL("../../../packages/sdk/package.json", import.meta.url), "utf8"),
  );

  for (const [kind, name] of Object.entries(PACKAGES) as [PlayerKind, string][]) {
    const oldest = new URL(`${name}-oldest/`, MODULES);
    const between = olderVersionsOf(name).filter(({ folder }) => versionOf(folder) !== versionOf(oldest));
    for (const folder of [oldest, ...between.map((one) => one.folder)]) {
      const version = versionOf(folder);
      it(`${name} ${version} plays, with segments from another viewer`, async () => {
        if (folder === oldest)
          assert.ok(peerDependencies[name].startsWith(`^${version}`), "the oldest one is tried");
        const { ended, errors, console } = await stage.watchFromPeer(kind, { folder });
        assert.deepEqual(errors, []);
        assert.ok(ended);
        assert.deepEqual(
          console.filter((line) => line.startsWith("[rivulet]")),
          [],
        );
      });
    }

    it(`${name} in a version that is too old plays by itself, with one line on the console`, async () => {
      const { ended, errors, stats, console } = await stage.watch(kind, { prepare: PRETEND[kind] });
      assert.deepEqual(errors, []);
      assert.ok(ended);
      assert.equal(stats.peerBytes + stats.storeBytes, 0);
      const lines = console.filter((line) => line.startsWith("[rivulet]"));
      assert.equal(lines.length, 1, lines.join("\n"));
      assert.match(lines[0] ?? "", /v?(1\.4\.14|4\.15\.9|4\.7\.4) is not supported/);
    });
  }
});
