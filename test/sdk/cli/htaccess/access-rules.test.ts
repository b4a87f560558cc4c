import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { deniedAmong } from "#sdk/cli/htaccess/access-rules.ts";
import { parseManifest } from "#sdk/content/manifest.ts";
import type { ListedFile } from "#sdk/platform/node/listed-file.ts";
import { plant, runCli } from "#test/support/cli/run-cli.ts";
import { FILES, SAMPLES } from "./samples.ts";

function deniedIn(directory: string, base?: string): string[] {
  const files = FILES.map((name) => ({ name }) as ListedFile);
  return Array.from(deniedAmong(files, { directory, base }), ({ name }) => name);
}

test("the files that count as denied are those that Apache refuses to a guest", (t) => {
  for (const [top, sub, denied] of SAMPLES)
    assert.deepEqual(
      deniedIn(plant(t, { ".htaccess": top, "sub/.htaccess": sub })),
      denied,
      `${top}\n--\n${sub}`,
    );
});

test("a rule counts with a BOM, in UTF-16 and beside Latin-1", (t) => {
  const rule = "\ufeffRequire all denied\r\n";
  for (const bytes of [
    Buffer.from(rule),
    Buffer.from(rule, "utf16le"),
    Buffer.from("# é\rDeny from all", "latin1"),
  ])
    assert.deepEqual(deniedIn(plant(t, { ".htaccess": bytes })), FILES);
});

test("a pattern that cannot be read denies its folder", (t) => {
  const folder = plant(t, { "sub/.htaccess": '<FilesMatch "(?|a)">\nDeny from all\n</FilesMatch>' });
  assert.deepEqual(deniedIn(folder), ["sub/a.pdf", "sub/a.jpg"]);
});

test("rules above the folder count, and URLs are those of the base", (t) => {
  const site = plant(t, { ".htaccess": "RedirectMatch 403 ^/uploads/sub/", "uploads/a.pdf": "" });
  assert.deepEqual(deniedIn(join(site, "uploads")), ["sub/a.pdf", "sub/a.jpg"]);
  assert.deepEqual(deniedIn(join(site, "uploads"), "https://www.example/other/"), []);
});

test("rivulet manifest leaves denied files out and says so, whatever --include matches", async (t) => {
  const folder = plant(t, { "a.zip": "a", "members/.htaccess": "Require valid-user", "members/b.zip": "b" });
  const pathsOf = (text: string) => parseManifest(text).resources.map(({ path }) => path);
  const { stdout, stderr } = await runCli(["manifest", folder, "--include", "*.zip"]);
  assert.deepEqual(pathsOf(stdout), ["a.zip"]);
  assert.match(stderr, /an \.htaccess denies access: members\/b\.zip; --no-htaccess lists them/);
  assert.deepEqual(pathsOf((await runCli(["manifest", folder, "--no-htaccess"])).stdout), [
    "a.zip",
    "members/b.zip",
  ]);
});
