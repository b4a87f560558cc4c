import assert from "node:assert/strict";
import { readdirSync, readFileSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { keyFor } from "#signaling/services/manifests/common/cache.ts";
import {
  DigestStore,
  defaultStoreFolder,
  type StoredDigest,
} from "#signaling/services/manifests/digests/digest-store.ts";
import { httpUrl, runningServer } from "#test/support/signaling/running-server.ts";
import { cdn, hashOf, paths, storeFolder, titleStage } from "#test/support/signaling/title-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { sampleOf } from "../../../../support/signaling/figures.ts";

function digest(n: number): StoredDigest {
  const hash = new Uint8Array(32).fill(n);
  return {
    outcome: {
      type: "digested",
      mediaType: "video/mp4",
      digest: { sizeBytes: n, pieceBytes: 65_536, root: hash, hashes: hash },
    },
    validators: { etag: `"${n}"`, lastModified: "yesterday" },
    via: "v",
  };
}

const open = (folder: string, maxBytes = 2 ** 30) => new DigestStore({ folder, maxBytes, warn: assert.fail });
/** An id in the folder `00`. */
const idOf = (n: number) => `00${keyFor(n).slice(2)}`;

test("processes that write the same digests concurrently read whole ones, and leave no other files", async (t) => {
  const folder = join(storeFolder(t), "new");
  const stores = [open(folder), open(folder), open(folder)];
  for (const store of stores) for (let n = 0; n < 10; n++) store.put(idOf(n), digest(n));
  await Promise.all(stores.map((store) => store.flush()));
  for (let n = 0; n < 10; n++) assert.deepEqual(await open(folder).get(idOf(n)), digest(n));
  assert.equal(readdirSync(join(folder, "00")).length, 10);
  if (process.platform !== "win32") assert.equal(statSync(folder).mode & 0o077, 0);
});

test("a file that is truncated, damaged or another digest's counts as missing", async (t) => {
  const folder = storeFolder(t);
  const store = open(folder);
  for (const n of [1, 2]) store.put(idOf(n), digest(n));
  await store.flush();
  const [path = "", other = ""] = [1, 2].map((n) => join(folder, "00", idOf(n)));
  const whole = readFileSync(path, "utf8");
  for (const text of [
    "",
    whole.slice(0, 64),
    whole.slice(0, -1),
    "\0".repeat(whole.length),
    whole.replace("AQEB", "AQEC"),
    readFileSync(other),
  ]) {
    writeFileSync(path, text);
    assert.equal(await store.get(idOf(1)), undefined);
  }
});

test("the store stays within its size: the least recently used go, and a crash's leftovers, but no foreign file", async (t) => {
  const folder = storeFolder(t);
  const store = open(folder, 256 * (1 + 4) * 4096);
  const put = async (n: number) => {
    store.put(idOf(n), digest(n));
    await store.flush();
    utimesSync(join(folder, "00", idOf(n)), 1000 + n, 1000 + n);
  };
  await put(0);
  for (const name of ["notes.txt", `${idOf(99)}.${crypto.randomUUID()}`]) {
    writeFileSync(join(folder, "00", name), "x");
    utimesSync(join(folder, "00", name), 1, 1);
  }
  await store.get(idOf(0));
  for (let n = 1; n < 10; n++) await put(n);
  assert.deepEqual(readdirSync(join(folder, "00")).sort(), [...[0, 7, 8, 9].map(idOf), "notes.txt"].sort());
});

test("with a folder that cannot be written the service works, counts it and warns once", async (t) => {
  const manifestStore = join(storeFolder(t), "a-file");
  writeFileSync(manifestStore, "");
  const origin = await cdn(t, ({ pathname }) => pathname);
  const { names, service, warnings } = await titleStage(t, [origin.url], { manifestStore });
  assert.equal((await names(paths(0, 4))).length, 4);
  await service.stop();
  assert.equal(sampleOf(service, "rivulet_manifest_store_errors_total"), 4);
  assert.equal(warnings.filter((line) => line.includes("--manifest-store")).length, 1);
});

test("a segment that was replaced while the server was down is hashed again, and the store has no URL", async (t) => {
  const manifestStore = storeFolder(t);
  const bytes = ["a", "b", "c", "d"];
  const origin = await cdn(t, ({ pathname }) => bytes[Number(pathname[1])]);
  for (const run of [1, 2]) {
    const { hashes, service } = await titleStage(t, [origin.url], { manifestStore });
    assert.deepEqual(await hashes(paths(0, 4, (n) => `/${n}.ts?token=secret${run}`)), bytes.map(hashOf));
    await service.stop();
    bytes[2] = "new";
  }
  assert.deepEqual(origin.downloads(), ["/0.ts", "/1.ts", "/2.ts", "/2.ts", "/3.ts"]);
  for (const name of readdirSync(manifestStore, { recursive: true, encoding: "utf8" }))
    if (name.length > 2) assert.doesNotMatch(readFileSync(join(manifestStore, name), "utf8"), /secret|\.ts/);
});

test("the default folder is systemd's, or else the user's cache folder", () => {
  const own = (caches: string) => join(caches, "rivulet-signal", "digests");
  const folderOf = (env: NodeJS.ProcessEnv, platform: NodeJS.Platform = "linux") =>
    defaultStoreFolder({ env, platform });
  assert.equal(folderOf({ CACHE_DIRECTORY: "/var/cache/a:/var/cache/b" }), join("/var/cache/a", "digests"));
  assert.equal(folderOf({ XDG_CACHE_HOME: "/caches" }), own("/caches"));
  assert.equal(folderOf({ XDG_CACHE_HOME: "relative" }), undefined);
  assert.equal(folderOf({}), own(join(homedir(), ".cache")));
  assert.equal(folderOf({}, "darwin"), own(join(homedir(), "Library/Caches")));
});

test("a server serves segment lists below its base path, and has stored their hashes when it is closed", async (t) => {
  const manifestStore = storeFolder(t);
  const origin = await cdn(t, ({ pathname }) => pathname);
  const options = { origins: [origin.url], manifestAllowPrivate: true, basePath: "/rivulet" };
  const server = await runningServer(t, { ...options, manifestStore, manifestStoreBytes: 2 ** 30 });
  const url = httpUrl(server, `/rivulet/segments?playlist=${origin.url}/index.m3u8`);
  const listed = async () => {
    const wanted = [{ url: `${origin.url}/0.ts` }];
    const body = JSON.stringify({
      viewer: crypto.randomUUID(),
      connected: true,
      waiting: true,
      wanted,
      loaded: [],
    });
    return (await (await fetch(url, { method: "POST", body })).json()).segments.length > 0;
  };
  await waitFor(listed);
  await server.close();
  assert.equal(readdirSync(manifestStore, { recursive: true }).length, 2);
});
