import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { fixedSize } from "ipfs-unixfs-importer/chunker";
import { base36 } from "multiformats/bases/base36";
import { base58btc } from "multiformats/bases/base58";
import { CID } from "multiformats/cid";
import { RivuletError } from "#sdk/base/errors.ts";
import { runCli } from "#test/support/cli/run-cli.ts";
import { bytesOf } from "#test/support/client/sample.ts";
import { bytesIn, openSite, type Site, VIDEO } from "#test/support/client/site.ts";
import { holdResponses } from "#test/support/hold-responses.ts";
import {
  CHUNK_BYTES,
  type Imported,
  importToIpfs,
  LEAVES,
  NODES,
  startGateway,
  V0,
} from "#test/support/ipfs.ts";
import { Dag, FILE, FOLDER } from "#test/support/ipfs-dag.ts";
import { peersHave } from "../../support/client/site.ts";

type Given = NonNullable<Parameters<Site["visit"]>[0]>;

const usual = await importToIpfs({ "a b/film.mp4": VIDEO, empty: bytesOf(0) });

async function stage(t: TestContext, files?: Parameters<typeof importToIpfs>[0]) {
  return stageOf(t, files ? await importToIpfs(files) : usual);
}

async function stageOf(t: TestContext, imported: Imported) {
  const site = await openSite(t);
  const root = `ipfs://${imported.cid}`;
  return {
    ...imported,
    site,
    root,
    film: `${root}/a b/film.mp4`,
    gateway: (lieAbout?: string) => startGateway(t, imported, lieAbout),
    visit: (gateways: readonly { url: string }[], given: Given = {}) =>
      site.visit({
        ...given,
        options: {
          manifest: root,
          patienceMs: 60_000,
          gateways: gateways.map(({ url }) => url),
          ...given.options,
        },
      }),
  };
}

function noWebRtc(): never {
  throw new RivuletError("unsupported-browser", "No WebRTC.");
}

describe("a page with a CID", { timeout: 120_000 }, () => {
  for (const [way, given, init] of [
    ["through the engine", {}, {}],
    ["without WebRTC", { environment: { transport: noWebRtc } }, {}],
    ["for an excluded file", { options: { exclude: ["*.mp4"] } }, {}],
    ["with no-store", {}, { cache: "no-store" }],
  ] satisfies [string, Given, RequestInit][]) {
    test(`${way}, gets files and ranges from the second gateway when the first lies, and is told once`, async (t) => {
      const { root, film, gateway, visit } = await stage(t);
      const [liar, good] = [await gateway(LEAVES), await gateway()];
      const { rivulet, of } = visit([liar, good], given);
      const part = await rivulet.fetch(new Request(film, { headers: { range: "bytes=70000-200000" } }), init);
      assert.deepEqual([part.status, part.headers.get("content-type")], [206, "video/mp4"]);
      assert.deepEqual(await bytesIn(part), VIDEO.slice(70_000, 200_001));
      assert.deepEqual(await bytesIn(await rivulet.fetch(film, init)), VIDEO);
      assert.equal(await (await rivulet.fetch(`${root}/empty`, init)).text(), "");
      for (const path of ["", "/a b", "/none", "/empty/below"])
        assert.equal((await rivulet.fetch(root + path, init)).status, 404);
      assert.equal(rivulet.stats.originBytes > 0, way === "through the engine");
      assert.deepEqual(
        of("problem")
          .filter(({ code }) => code !== "unsupported-browser")
          .map(({ message }) => message),
        [`The gateway ${liar.url} sent bytes that do not match their CID, so ${good.url} is used instead.`],
      );
    });

    test(`${way}, gets an error and no byte when its only gateway lies`, async (t) => {
      const { film, gateway, visit } = await stage(t);
      const { rivulet, of } = visit([await gateway(LEAVES)], given);
      await assert.rejects(rivulet.fetch(film, init), { code: "origin-failed", message: /do not match/ });
      assert.equal(of("problem").filter(({ code }) => code === "origin-failed").length, 1);
    });
  }

  test("gets a body that breaks off before a wrong piece", async (t) => {
    const { film, gateway, visit } = await stage(t);
    const third = await importToIpfs(VIDEO.slice(2 * CHUNK_BYTES, 3 * CHUNK_BYTES));
    const { rivulet } = visit([await gateway(third.cid)]);
    for (const cache of ["default", "no-store"] as const)
      await assert.rejects(bytesIn(await rivulet.fetch(film, { cache })));
  });

  test("is one swarm with a page that has another gateway, and the manifest of `rivulet manifest --cid`", async (t) => {
    const { cid, site, film, gateway, visit } = await stage(t);
    const [good, liar] = [await gateway(), await gateway("b")];
    await bytesIn(await visit([good]).rivulet.fetch(film));
    const { stdout, stderr } = await runCli([
      "manifest",
      "--cid",
      cid,
      "--gateway",
      liar.url,
      "--gateway",
      good.url,
    ]);
    assert.match(stderr, /^The gateway .* is used instead\.\n2 file\(s\)/);
    site.origin.files.set("/rivulet.json", Buffer.from(stdout));
    const { rivulet } = visit([liar], { options: { manifest: "/rivulet.json", patienceMs: 60_000 } });
    await peersHave(rivulet, film, 0, VIDEO.length);
    assert.deepEqual(await bytesIn(await rivulet.fetch(film, { playback: { dueInMs: 60_000 } })), VIDEO);
    assert.equal(rivulet.stats.peerBytes, VIDEO.length);
  });

  test("gets what `ipfs add` makes by default from a peer, by any spelling of the CID", async (t) => {
    const photo = bytesOf(200_000, 7);
    const imported = await importToIpfs({ "d/film.mp4": VIDEO, "d/photo.jpg": photo }, V0);
    const { root, cid, blocks, gateway, visit } = await stageOf(t, imported);
    const v1 = CID.parse(cid).toV1();
    const good = await gateway();
    good.files.set(`/ipfs/${v1}`, blocks.get(cid) as Uint8Array);
    const seeder = visit([good], { options: { manifest: `${root}/d` } });
    for (const name of ["film.mp4", "photo.jpg"])
      await bytesIn(await seeder.rivulet.fetch(`${root}/d/${name}`));
    good.log.reset();
    const [own, other] = [base58btc, base36].map((base) => `ipfs://${v1.toString(base)}/d`) as [
      string,
      string,
    ];
    const { rivulet, of } = visit([good], { options: { manifest: own } });
    await peersHave(rivulet, `${own}/film.mp4`, 0, VIDEO.length);
    const patient = { playback: { dueInMs: 60_000 } };
    assert.deepEqual(await bytesIn(await rivulet.fetch(`${own}/film.mp4`, patient)), VIDEO);
    assert.deepEqual(await bytesIn(await rivulet.fetch(`${other}/photo.jpg`, patient)), photo);
    assert.deepEqual([rivulet.stats.peerBytes, of("problem")], [VIDEO.length + photo.length, []]);
    assert.ok(good.log.bytes() < 1000, `${good.log.bytes()} bytes`);
  });

  test("gets the true bytes wherever a listing went by a wrong hint, with a peer too, and no block twice", async (t) => {
    const dag = new Dag();
    const photo = bytesOf(100_000);
    const small = await importToIpfs({ "a.txt": Buffer.from("in a folder") }, V0);
    const links = [
      { name: "larger", to: dag.raw(photo), tsize: 3 * photo.length },
      { name: "smaller", to: dag.raw("0123456789"), tsize: 2 },
      { name: "lib.js", to: dag.adopt(small), tsize: 100 },
      { name: "film.mp4", to: dag.adopt(await importToIpfs(VIDEO, V0)), tsize: 100_000 },
    ];
    const { root, gateway, visit } = await stageOf(t, dag.at(dag.node(FOLDER, links)));
    const [good, other] = [await gateway(), await gateway()];
    const options = { patienceMs: 50 };
    await visit([other], { options }).rivulet.ready;
    const { rivulet, first, of } = visit([good], { options });
    await first("peer-connected");
    const rest = await rivulet.fetch(`${root}/smaller`, { headers: { range: "bytes=7-" } });
    assert.deepEqual([rest.headers.get("content-range"), await rest.text()], ["bytes 7-9/10", "789"]);
    assert.deepEqual(await bytesIn(await rivulet.fetch(`${root}/larger`)), photo);
    assert.deepEqual(await bytesIn(await rivulet.fetch(`${root}/film.mp4`)), VIDEO);
    assert.equal((await rivulet.fetch(`${root}/lib.js`)).status, 404);
    assert.equal(await (await rivulet.fetch(`${root}/lib.js/a.txt`)).text(), "in a folder");
    const asked = good.log.requests().map(({ path }) => path);
    assert.deepEqual([asked, of("problem")], [[...new Set(asked)], []]);
  });

  test("gets a whole file in which an inner node has the Tsize of a leaf", async (t) => {
    const dag = new Dag();
    const film = VIDEO.slice(0, 2 * CHUNK_BYTES);
    const sizes = { size: CHUNK_BYTES, tsize: CHUNK_BYTES + 14 };
    const leafAt = async (at: number) => dag.adopt(await importToIpfs(film.slice(at, at + CHUNK_BYTES), V0));
    const inner = dag.node(FILE, [{ to: await leafAt(CHUNK_BYTES), ...sizes }], { form: "v0" });
    const links = [await leafAt(0), inner].map((to) => ({ to, ...sizes }));
    const { root, gateway, visit } = await stageOf(t, dag.at(dag.node(FILE, links, { form: "v0" })));
    const slow = await gateway();
    const release = holdResponses(slow, `/ipfs/${inner}`);
    const { rivulet, of } = visit([slow]);
    const response = await rivulet.fetch(root);
    release();
    assert.deepEqual([await bytesIn(response), await bytesIn(await rivulet.fetch(root))], [film, film]);
    assert.deepEqual(
      of("problem").map(({ code }) => code),
      ["stale-manifest"],
    );
  });

  test("keeps a dag-pb leaf and a file that consists of that block apart", async (t) => {
    const dag = new Dag();
    const photo = bytesOf(100_000);
    const leaf = dag.adopt(await importToIpfs(photo, V0));
    const block = Uint8Array.from(dag.blocks.get(String(leaf)) ?? []);
    const links = [leaf, dag.raw(block)].map((to, at) => ({ to, name: `${at}.bin`, tsize: block.length }));
    const { root, gateway, visit } = await stageOf(t, dag.at(dag.node(FOLDER, links)));
    const { rivulet } = visit([await gateway()]);
    for (const [at, bytes] of [photo, block, photo, block].entries())
      assert.deepEqual(await bytesIn(await rivulet.fetch(`${root}/${at % 2}.bin`)), bytes);
    assert.equal(rivulet.stats.originBytes, photo.length + block.length);
  });

  test("runs with a CID of which nothing can be shared, and with further CIDs", async (t) => {
    const odd = await importToIpfs({ film: VIDEO }, { chunker: fixedSize({ chunkSize: 100_000 }) });
    const other = await importToIpfs({ "a.txt": bytesOf(9) }, V0);
    const { root, gateway, visit } = await stageOf(t, {
      ...odd,
      blocks: new Map([...odd.blocks, ...other.blocks]),
    });
    const { rivulet } = visit([await gateway()]);
    await rivulet.addManifest(`ipfs://${other.cid}`);
    assert.deepEqual(await bytesIn(await rivulet.fetch(`${root}/film`)), VIDEO);
    assert.deepEqual(
      [rivulet.lists(`${root}/film`), rivulet.sizeOf(`ipfs://${other.cid}/a.txt`)],
      [false, 9],
    );
  });

  test("fetches a single file, large or small, by the CID alone", async (t) => {
    for (const bytes of [VIDEO, bytesOf(10)]) {
      const { root, gateway, visit } = await stage(t, bytes);
      const { rivulet } = visit([await gateway()]);
      assert.deepEqual(await bytesIn(await rivulet.fetch(root)), bytes);
      assert.equal(rivulet.stats.originBytes, bytes.length);
    }
  });

  test("does not take the same path below another CID for its own file", async (t) => {
    const { gateway, visit } = await stage(t);
    const other = await importToIpfs({ "a b/film.mp4": bytesOf(9) });
    const { rivulet } = visit([await gateway(), await startGateway(t, other)]);
    assert.deepEqual(await bytesIn(await rivulet.fetch(`ipfs://${other.cid}/a b/film.mp4`)), bytesOf(9));
  });

  test("loads the site's own files meanwhile, and learns what each gateway did when none gives the listing", async (t) => {
    const { gateway, visit } = await stage(t);
    const [down, liar] = [await gateway(), await gateway(NODES)];
    down.faults.set("*", { silent: true });
    const { rivulet } = visit([down, liar]);
    assert.deepEqual([(await rivulet.fetch("/other.txt")).status, rivulet.state], [200, "starting"]);
    down.faults.set("*", { down: true });
    down.server.closeAllConnections();
    await assert.rejects(rivulet.ready, {
      code: "manifest-unreachable",
      message: RegExp(`${down.url} cannot be reached`),
    });
    await assert.rejects(rivulet.ready, RegExp(`${liar.url} sent bytes that do not match`));
  });

  test("gets a file while the listing still waits for another", async (t) => {
    const { root, gateway, visit } = await stage(t, { film: VIDEO, small: bytesOf(10) });
    const slow = await gateway();
    slow.faults.set(`/ipfs/${(await importToIpfs(VIDEO)).cid}`, { silent: true });
    const { rivulet } = visit([slow], { options: { patienceMs: 10 } });
    assert.deepEqual(await bytesIn(await rivulet.fetch(`${root}/small`)), bytesOf(10));
    assert.equal(rivulet.state, "starting");
  });

  test("asks nobody without gateways", async (t) => {
    const { rivulet, plain } = (await stage(t)).visit([]);
    await assert.rejects(rivulet.ready, { code: "bad-option", message: /There is no default/ });
    assert.deepEqual(plain, []);
  });

  test("can ask for the head and abort, but not post", async (t) => {
    const { film, gateway, visit } = await stage(t);
    const { rivulet } = visit([await gateway()]);
    const head = await rivulet.fetch(film, { method: "HEAD" });
    assert.deepEqual([head.headers.get("content-length"), await head.text()], [String(VIDEO.length), ""]);
    for (const init of [{ method: "POST" }, { integrity: "sha256-a" }])
      await assert.rejects(rivulet.fetch(film, init), { code: "bad-option" });
    const abort = new AbortController();
    const response = await rivulet.fetch(film, { cache: "reload", signal: abort.signal });
    abort.abort();
    await assert.rejects(bytesIn(response), { name: "AbortError" });
  });
});
