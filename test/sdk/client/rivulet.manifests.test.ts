import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { toHex } from "#sdk/base/bytes.ts";
import { parseContentId } from "#sdk/base/ids.ts";
import { MAX_MANIFESTS } from "#sdk/client/session/manifests.ts";
import { formatManifest } from "#sdk/content/manifest.ts";
import { type ManifestPart, partPath } from "#sdk/content/manifest-parts.ts";
import { memoryStorage } from "#test/support/client/memory-storage.ts";
import { bytesOf, manifestOf, PIECE_BYTES, sha256 } from "#test/support/client/sample.ts";
import { bytesIn, VIDEO } from "#test/support/client/site.ts";
import { openVirtualSite } from "#test/support/client/virtual-site.ts";
import { fullTest } from "#test/support/full.ts";
import { holdResponses } from "#test/support/hold-responses.ts";
import { waitFor } from "#test/support/wait-for.ts";

const PATIENT = { options: { patienceMs: 60_000 } };
const clip = (number: number) => bytesOf(2 * PIECE_BYTES + number, number + 10);

/** Title N has `/N/clip.bin`, which `/N/rivulet.json` lists. */
async function catalogue(t: TestContext, titles: number) {
  const site = await openVirtualSite(t);
  for (let title = 0; title < titles; title++) {
    site.origin.files.set(`/${title}/clip.bin`, clip(title));
    const text = formatManifest(await manifestOf({ "clip.bin": clip(title) }));
    site.origin.files.set(`/${title}/rivulet.json`, Buffer.from(text));
  }
  return site;
}

const pathOf = (number: number) => `${String(number).padStart(3, "0")}/clip.bin`;

/** `/rivulet.json` is an index, with one file in each part. */
async function splitSite(t: TestContext, count: number) {
  const site = await openVirtualSite(t);
  const parts: ManifestPart[] = [];
  for (let number = 0; number < count; number++) {
    const bytes = Buffer.from(formatManifest(await manifestOf({ [pathOf(number)]: clip(number) })));
    const id = parseContentId(toHex(await sha256(bytes)));
    site.origin.files.set(`/${pathOf(number)}`, clip(number)).set(`/${partPath(id)}`, bytes);
    parts.push({ from: number === 0 ? "" : pathOf(number), id });
  }
  const index = formatManifest({ base: undefined, resources: [], parts });
  site.origin.files.set("/rivulet.json", Buffer.from(index));
  const urls = parts.map(({ id }) => `/${partPath(id)}`);
  const loaded = () => urls.flatMap((url, number) => site.origin.log.requests(url).map(() => number));
  return { ...site, urls, loaded };
}

test("an added manifest's files come from peers, over the connection that the page has", async (t) => {
  const { origin, visit } = await catalogue(t, 1);
  const [first, second] = [visit(), visit(PATIENT)];
  await Promise.all([first.first("peer-connected"), second.first("peer-connected")]);
  for (const { rivulet } of [first, second]) {
    // Not awaited: the request waits for it.
    void rivulet.addManifest("/0/rivulet.json");
    assert.deepEqual(await bytesIn(await rivulet.fetch("/0/clip.bin")), clip(0));
    assert.deepEqual(await bytesIn(await rivulet.fetch("/video.bin")), VIDEO);
  }
  assert.deepEqual([origin.log.copies("/0/clip.bin"), origin.log.copies("/video.bin")], [1, 1]);
  assert.equal(second.of("peer-connected").length, 1);
  assert.deepEqual(
    second.rivulet.stats.resources.map(({ path, peerBytes }) => [path, peerBytes]),
    [
      ["video.bin", VIDEO.length],
      ["0/clip.bin", clip(0).length],
    ],
  );
});

test("a removed manifest completes its responses, and then leaves nothing but the totals", async (t) => {
  const { visit } = await catalogue(t, 1);
  const { rivulet, plain } = visit();
  await rivulet.addManifest("/0/rivulet.json");
  const response = await rivulet.fetch("/0/clip.bin");
  await rivulet.removeManifest("/0/rivulet.json");
  assert.equal(rivulet.lists("/0/clip.bin"), false);
  assert.deepEqual(await bytesIn(response), clip(0));
  await waitFor(() => rivulet.stats.resources.length === 0);
  assert.equal(rivulet.stats.originBytes, clip(0).length);
  assert.ok(!plain.includes("/0/clip.bin"));
  await rivulet.addManifest("/0/rivulet.json");
  assert.ok(rivulet.has("/0/clip.bin"), "the store has kept its pieces");
});

fullTest(
  "a page goes through any number of manifests, and only the newest keep their unread responses",
  async (t) => {
    const { origin, visit } = await catalogue(t, 70);
    const [first, second] = [visit(), visit(PATIENT)];
    await first.first("peer-connected");
    const unread: Response[] = [];
    for (let title = 0; title < 69; title++) {
      await first.rivulet.addManifest(`/${title}/rivulet.json`);
      unread.push(await first.rivulet.fetch(`/${title}/clip.bin`));
      await first.rivulet.removeManifest(`/${title}/rivulet.json`);
    }
    for (const { rivulet } of [first, second]) {
      await rivulet.addManifest("/69/rivulet.json");
      assert.deepEqual(await bytesIn(await rivulet.fetch("/69/clip.bin")), clip(69));
    }
    assert.equal(origin.log.copies("/69/clip.bin"), 1);
    assert.deepEqual(second.of("peer-disconnected"), []);
    await assert.rejects(bytesIn(unread[0] as Response), { code: "aborted" });
    assert.deepEqual(await bytesIn(unread[68] as Response), clip(68));
  },
);

test("a manifest that is removed while it loads is never used", async (t) => {
  const { origin, visit } = await catalogue(t, 1);
  const { rivulet } = visit();
  const release = holdResponses(origin, "/0/rivulet.json");
  const adding = rivulet.addManifest("/0/rivulet.json");
  await rivulet.removeManifest("/0/rivulet.json");
  release();
  await adding;
  assert.equal(rivulet.lists("/0/clip.bin"), false);
});

test("requests share one wait for a manifest that stalls", async (t) => {
  const { origin, visit } = await catalogue(t, 1);
  const { rivulet } = visit({ options: { patienceMs: 0 } });
  const release = holdResponses(origin, "/0/rivulet.json");
  t.after(() => release());
  await rivulet.ready;
  rivulet.addManifest("/0/rivulet.json").catch(Boolean);
  await rivulet.lookUp("/other.txt");
  const nextTask = new Promise((resolve) => setImmediate(resolve, "waiting"));
  assert.equal(await Promise.race([rivulet.lookUp("/other.txt"), nextTask]), undefined);
});

test("the same manifest in two folders lists the files of both", async (t) => {
  const { origin, visit } = await catalogue(t, 1);
  for (const name of ["rivulet.json", "clip.bin"])
    origin.files.set(`/copy/${name}`, origin.files.get(`/0/${name}`) as Uint8Array);
  const { rivulet, plain } = visit();
  await Promise.all(["/0", "/copy"].map((folder) => rivulet.addManifest(`${folder}/rivulet.json`)));
  for (const folder of ["/copy", "/0"]) {
    assert.deepEqual(await bytesIn(await rivulet.fetch(`${folder}/clip.bin`)), clip(0));
    assert.ok(!plain.includes(`${folder}/clip.bin`));
    await rivulet.removeManifest(`${folder}/rivulet.json`);
  }
});

test("of two manifests that list a URL, the one added last counts, also for the Service Worker", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  origin.files.set("/new.json", Buffer.from(formatManifest(await manifestOf({ "video.bin": clip(1) }))));
  const { rivulet } = visit();
  const sizes = () => {
    const listed = new Map(rivulet.client.catalogue().entries.map(([url, size]) => [url, size]));
    return [rivulet.sizeOf("/video.bin"), listed.get(`${origin.url}/video.bin`)];
  };
  await rivulet.ready;
  void rivulet.addManifest("/new.json");
  assert.equal(await rivulet.lookUp("/video.bin"), clip(1).length);
  assert.deepEqual(sizes(), [clip(1).length, clip(1).length]);
  await rivulet.removeManifest("/new.json");
  assert.deepEqual(sizes(), [VIDEO.length, VIDEO.length]);
});

test("a manifest that cannot be added says why, and changes nothing", async (t) => {
  const { visit } = await catalogue(t, MAX_MANIFESTS);
  const { rivulet } = visit();
  await assert.rejects(rivulet.addManifest("ftp://site.example/a.json"), { code: "bad-option" });
  await assert.rejects(rivulet.addManifest("/missing.json"), { code: "manifest-unreachable" });
  await assert.rejects(rivulet.addManifest("/other.txt"), { code: "manifest-malformed" });
  for (let title = 1; title < MAX_MANIFESTS; title++) await rivulet.addManifest(`/${title}/rivulet.json`);
  await assert.rejects(rivulet.addManifest("/0/rivulet.json"), { code: "too-many-manifests" });
  assert.deepEqual([rivulet.state, rivulet.lists("/video.bin")], ["running", true]);
  await rivulet.destroy();
  await assert.rejects(rivulet.addManifest("/0/rivulet.json"), { code: "destroyed" });
});

test("of a split manifest a page loads only the parts that it needs, and shares their files", async (t) => {
  const { origin, visit, loaded } = await splitSite(t, 5);
  const [first, second] = [visit(PATIENT), visit(PATIENT)];
  await first.rivulet.ready;
  assert.deepEqual([loaded(), first.rivulet.company], [[], false]);
  assert.equal(await first.rivulet.lookUp(`/${pathOf(3)}`), clip(3).length);
  for (const { rivulet } of [first, second])
    assert.deepEqual(await bytesIn(await rivulet.fetch(`/${pathOf(3)}`)), clip(3));
  assert.deepEqual([loaded(), origin.log.copies(`/${pathOf(3)}`)], [[3, 3], 1]);
});

test("no part is loaded for another host, for what the owner excludes, or for the manifest's own files", async (t) => {
  const { visit, urls, loaded } = await splitSite(t, 2);
  const { rivulet } = visit({ options: { exclude: ["/api/"] } });
  for (const url of ["/api/user", "https://other.example/000/clip.bin", "/rivulet.json", ...urls])
    assert.equal(await rivulet.lookUp(url), undefined);
  assert.deepEqual(loaded(), []);
});

test("a page with files all over the site loads a bounded number of parts, and keeps the newest", async (t) => {
  const { visit, loaded } = await splitSite(t, 30);
  let clockMs = 0;
  const { rivulet } = visit({ ...PATIENT, environment: { now: () => clockMs } });
  for (let number = 0; number < 30; number++) await rivulet.lookUp(`/${pathOf(number)}`);
  assert.equal(loaded().length, 16);
  clockMs += 5000;
  assert.equal(await rivulet.lookUp(`/${pathOf(29)}`), clip(29).length);
  assert.deepEqual([rivulet.client.catalogue().entries.length, rivulet.lists(`/${pathOf(0)}`)], [16, false]);
});

test("a part that is missing or altered is reported once, and its files come from the origin", async (t) => {
  const { origin, visit, urls, loaded } = await splitSite(t, 3);
  origin.files.set(urls[0] as string, origin.files.get(urls[2] as string) as Uint8Array);
  origin.files.delete(urls[1] as string);
  const visitor = visit(PATIENT);
  for (const number of [0, 1, 0])
    assert.deepEqual(await bytesIn(await visitor.rivulet.fetch(`/${pathOf(number)}`)), clip(number));
  assert.deepEqual(loaded(), [0, 1]);
  assert.deepEqual(
    visitor.of("problem").map(({ code }) => code),
    ["manifest-untrusted"],
  );
});

test("the next page loads the parts that were used last, unless nothing may be stored", async (t) => {
  const { visit, loaded } = await splitSite(t, 3);
  const environment = { storage: memoryStorage() };
  await visit({ ...PATIENT, environment }).rivulet.lookUp(`/${pathOf(2)}`);
  await visit({ options: { patienceMs: 60_000, store: "memory" }, environment }).rivulet.lookUp(
    `/${pathOf(1)}`,
  );
  assert.deepEqual([loaded(), environment.storage.read("manifest parts")], [[1, 2], pathOf(2)]);
  const { rivulet } = visit({ environment });
  await rivulet.ready;
  await waitFor(() => rivulet.client.catalogue().entries.length === 1);
  assert.ok(rivulet.lists(`/${pathOf(2)}`));
});
