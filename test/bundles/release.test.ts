import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { VERSION } from "#sdk/base/version.ts";
import { filesIn, plant } from "#test/support/cli/run-cli.ts";
import { fullTest } from "#test/support/full.ts";
import { release, typeIn } from "#test/support/project.ts";
import { root } from "../../scripts/root.ts";

const [top, sdk, signaling, demo] = [".", "packages/sdk", "packages/signaling", "demo"].map((folder) =>
  JSON.parse(readFileSync(join(root, folder, "package.json"), "utf8")),
);

fullTest(
  "npm run release names both tarballs with the right checksums, and the script's integrity",
  async () => {
    const { folder, printed } = await release();
    const names = [`rivulet-sdk-${VERSION}.tgz`, `rivulet-signaling-${VERSION}.tgz`];
    assert.equal(
      await typeIn(folder, "LC_ALL=C sha256sum -c SHA256SUMS"),
      names.map((name) => `${name}: OK\n`).join(""),
    );
    const hash = createHash("sha256").update(readFileSync(join(root, "packages/sdk/dist/rivulet.js")));
    for (const text of [...names, `sha256-${hash.digest("base64")}`])
      assert.ok(printed.includes(text), printed);
  },
);

for (const [name, code, others] of [
  ["sdk", /^dist\/(.*\.js|.*\.d\.ts|rivulet[\w-]*\.js\.map)$/, ["dist/THIRD-PARTY-LICENSES.txt"]],
  [
    "signaling",
    /^(dist\/.*\.(js|d\.ts)|deploy\/(policy\/)?\w[\w.-]*)$/,
    ["dist/THIRD-PARTY-LICENSES.txt", "dist/status.html"],
  ],
] as const)
  fullTest(
    `the tarball of ${name} has its code, licence, README and changelog, and nothing else`,
    async (t) => {
      const folder = plant(t);
      await typeIn(folder, `tar xzf ${(await release())[name]} --strip-components 1`);
      const rest = filesIn(folder).filter((file) => !code.test(file));
      assert.deepEqual(rest, ["CHANGELOG.md", "LICENSE", "README.md", ...others, "package.json"]);
    },
  );

test("the packages, the changelog and the docs name the version that the code does", async () => {
  assert.deepEqual([top.version, sdk.version, signaling.version], [VERSION, VERSION, VERSION]);
  assert.deepEqual([demo.version, demo.dependencies["@rivulet/sdk"]], [VERSION, VERSION]);
  assert.equal(/^## (\d.*)/m.exec(readFileSync(join(root, "CHANGELOG.md"), "utf8"))?.[1], VERSION);
  const named = await typeIn(root, "git grep -oE 'rivulet-[a-z]+-[0-9.]+tgz'");
  assert.deepEqual(
    named.split("\n").filter((line) => line && !line.endsWith(`-${VERSION}.tgz`)),
    [],
  );
});

test("a CDN's short address leads to the script of the script tag", () => {
  assert.deepEqual([sdk.unpkg, sdk.jsdelivr], ["./dist/rivulet.js", "./dist/rivulet.js"]);
});

test("the top package, which a git URL installs, offers and needs what the two packages do", () => {
  const below = (name: string, paths: object) =>
    JSON.parse(JSON.stringify(paths), (key, value) => {
      if (key === "rivulet-source") return undefined;
      return typeof value === "string" ? value.replace("./dist", `./packages/${name}/dist`) : value;
    });
  assert.deepEqual(top.exports, {
    ...below("sdk", sdk.exports),
    "./signaling": below("signaling", signaling.exports["."]),
  });
  assert.deepEqual(top.bin, { ...below("sdk", sdk.bin), ...below("signaling", signaling.bin) });
  for (const kind of ["dependencies", "optionalDependencies"])
    assert.deepEqual(top[kind], { ...sdk[kind], ...signaling[kind] });
});
