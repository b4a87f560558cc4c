import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { loadManifest } from "#sdk/client/manifest/manifest-loader.ts";
import { plant, runCli, startCli } from "#test/support/cli/run-cli.ts";
import { sha256 } from "#test/support/client/sample.ts";
import { bytesIn, openSite } from "#test/support/client/site.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { type Files, fixture } from "./fixture.ts";

interface ReleasedManifest {
  text: string;
  /** The swarm that released pages join for it. */
  content: string;
  files?: Files;
  key?: string;
  headers?: Record<string, string>;
}

const manifests = fixture<Record<"plain" | "live" | "signed", ReleasedManifest>>("manifests");
const { plain, live } = manifests;
const decoded = fixture<ReleasedManifest>("decoded-files");

for (const [kind, { text, content, key, headers = {} }] of Object.entries({ ...manifests, decoded })) {
  test(`a released ${kind} manifest is accepted, and leads to the swarm that released pages are in`, async () => {
    const fetch = async () => new Response(text, { headers });
    const loaded = await loadManifest({
      url: "https://site.example/rivulet.json",
      hasher: sha256,
      fetch,
      key,
    });
    assert.equal(loaded.content, content);
  });
}

test("the files of a released manifest are verified and delivered", async (t) => {
  const site = await openSite(t);
  const files = Object.entries(plain.files ?? {});
  for (const [path, bytes] of files) site.origin.files.set(`/${path}`, bytes);
  site.origin.files.set("/rivulet.json", Buffer.from(plain.text));
  const visitor = site.visit();
  await visitor.rivulet.ready;
  for (const [path, bytes] of files)
    assert.deepEqual(await bytesIn(await visitor.rivulet.fetch(`/${path}`)), bytes);
  assert.deepEqual(visitor.plain, []);
  assert.deepEqual(visitor.of("problem"), []);
});

test("the same files give the released manifest byte for byte, so their swarm stays one", async (t) => {
  for (const { files, text } of [plain, decoded])
    assert.equal((await runCli(["manifest", plant(t, files)])).stdout, text);
});

test("`manifest --watch` continues the live stream that the released one began", async (t) => {
  const playlist = `${new TextDecoder().decode(live.files?.["live.m3u8"])}#EXTINF:2,\n3.ts\n`;
  const folder = plant(t, {
    ...live.files,
    "rivulet.json": live.text,
    "3.ts": "third",
    "live.m3u8": playlist,
  });
  const watch = startCli(t, ["manifest", "--watch", folder]);
  const text = await waitFor(() => readFileSync(join(folder, "rivulet.json"), "utf8"), {
    until: (text) => text.includes("3.ts"),
  });
  await watch.stop("SIGINT");
  const [released, continued] = [JSON.parse(live.text), JSON.parse(text)];
  assert.equal(continued.live.stream, released.live.stream);
  assert.deepEqual(continued.resources.slice(0, -1), released.resources);
  assert.equal(continued.resources.at(-1).first, released.live.next);
});
