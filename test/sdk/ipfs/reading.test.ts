import assert from "node:assert/strict";
import { test } from "node:test";
import type { ImporterOptions } from "ipfs-unixfs-importer";
import { fixedSize } from "ipfs-unixfs-importer/chunker";
import { balanced, trickle } from "ipfs-unixfs-importer/layout";
import { base16 } from "multiformats/bases/base16";
import { base36 } from "multiformats/bases/base36";
import { base58btc } from "multiformats/bases/base58";
import { base64url } from "multiformats/bases/base64";
import { CID } from "multiformats/cid";
import { create } from "multiformats/hashes/digest";
import { Ipfs } from "#sdk/ipfs/index.ts";
import { bytesOf } from "#test/support/client/sample.ts";
import { bytesIn } from "#test/support/client/site.ts";
import { casesOf, fullTest } from "#test/support/full.ts";
import { type Imported, importToIpfs, V0 } from "#test/support/ipfs.ts";
import { Dag, FILE, FOLDER } from "#test/support/ipfs-dag.ts";

/** A page without an engine, and the CIDs that its gateway was asked for. */
function open({ cid, blocks }: Imported) {
  const asked: string[] = [];
  const fetch = async (url: string) => {
    const [, name = ""] = /ipfs\/(\w+)\?format=raw$/.exec(url) ?? [];
    asked.push(name);
    const block = blocks.get(name);
    return new Response(block && Buffer.from(block), { status: block ? 200 : 404 });
  };
  const ipfs = new Ipfs(["https://gateway.invalid"], { pageUrl: "", fetch }, () => undefined);
  const get = (path = "", init?: RequestInit) => ipfs.fetch(`ipfs://${cid}/${path}`, init);
  const text = async (path = "", init?: RequestInit) => {
    const response = await get(path, init);
    return response.ok ? response.text() : response.status;
  };
  return { asked, get, text };
}

const range = (spec: string): RequestInit => ({ headers: { range: `bytes=${spec}` } });
const FILM = bytesOf(20_077, 3);
const chunker = fixedSize({ chunkSize: 1000 });

async function* unevenly(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const bytes of source)
    for (let at = 0, size = 1; at < bytes.length; at += size, size = (size * 7) % 1999)
      yield bytes.subarray(at, at + size);
}

for (const [name, options] of [
  ["one dag-pb block", V0],
  ["a deep tree of dag-pb leaves", { ...V0, chunker, layout: balanced({ maxChildrenPerNode: 2 }) }],
  ["a trickle tree", { ...V0, chunker, leafType: "raw", layout: trickle({ maxChildrenPerNode: 2 }) }],
  ["chunks of uneven size", { chunker: unevenly }],
] satisfies [string, ImporterOptions][])
  test(`a file in ${name} is read whole and by range`, async () => {
    const { get } = open(await importToIpfs({ "a.bin": FILM, empty: bytesOf(0) }, options));
    for (const [spec, start, end] of [
      ["999-1000", 999, 1001],
      ["4321-", 4321, undefined],
      ["-5", -5, undefined],
    ] as const)
      assert.deepEqual(await bytesIn(await get("a.bin", range(spec))), FILM.slice(start, end));
    assert.deepEqual(await bytesIn(await get("a.bin")), FILM);
    assert.deepEqual(await bytesIn(await get("empty")), bytesOf(0));
    assert.equal((await get("a.bin", range("20077-"))).status, 416);
  });

test("a range needs only its own blocks, which concurrent readers share and cannot change", async () => {
  const { get, asked } = open(await importToIpfs(FILM, { chunker }));
  const read = async () => bytesIn(await get("", range("5500-6499")));
  await Promise.all([read(), read()]);
  (await (await get("", range("5500-6499"))).body?.getReader().read())?.value?.fill(0);
  assert.deepEqual([await read(), asked.length], [FILM.slice(5500, 6500), 3]);
});

test("a reader that aborts does not end the request that another waits for", async () => {
  const { get } = open(await importToIpfs(FILM));
  const abort = new AbortController();
  const [first, second] = [get("", { signal: abort.signal }), get()];
  abort.abort();
  await assert.rejects(first, { name: "AbortError" });
  assert.deepEqual(await bytesIn(await second), FILM);
});

fullTest("bytes in inner nodes, packed sizes, a time, and hundreds of levels are read", async () => {
  const dag = new Dag();
  const time = [66, 7, 8, 1, 21, 1, 0, 0, 0];
  let cid = dag.node(FILE, [{ to: dag.raw("") }, { to: dag.raw("end") }], { more: [34, 2, 0, 3, ...time] });
  for (let level = 0; level < 300; level++)
    cid = dag.node(FILE, [{ to: cid, size: 3 + level }], { data: "-" });
  const { text } = open(dag.at(cid));
  assert.deepEqual([await text(), await text("", range("298-301"))], [`${"-".repeat(300)}end`, "--en"]);
});

test("inlined roots, folders, files and leaves need no gateway", async () => {
  const dag = new Dag();
  const file = dag.node(FILE, [{ to: dag.raw("b", "inlined"), size: 1 }], { data: "a", form: "inlined" });
  const root = dag.folder({ d: dag.folder({ f: file }, { form: "inlined" }) }, { form: "inlined" });
  const { text, asked } = open(dag.at(root));
  assert.deepEqual([await text("d/f"), asked], ["ab", []]);
  assert.equal(await open(dag.at(dag.raw("B".repeat(128), "inlined"))).text(), "B".repeat(128));
});

test("a name in a sharded folder is found through its own shards only", async () => {
  const names = Array.from({ length: 150 }, (_, at) => `ü ${at}`);
  const files = Object.fromEntries(names.map((name) => [name, Buffer.from(name)]));
  for (const shardFanoutBits of casesOf([3, 8, 10])) {
    const { text, asked } = open(await importToIpfs(files, { shardSplitThresholdBytes: 1, shardFanoutBits }));
    assert.equal(await text("ü 7"), "ü 7");
    assert.ok(asked.length < 7, `${asked.length} blocks`);
    for (const name of names) assert.equal(await text(name), name);
    assert.deepEqual([await text("ü"), await text()], [404, 404]);
  }
});

test("odd names are read, and of two equal ones the first", async () => {
  const dag = new Dag();
  const names = ["a\\b", Uint8Array.of(255), "\ufeffa", "100%2C #?", "a", "a"];
  const root = dag.node(
    FOLDER,
    names.map((name, at) => ({ name, to: dag.raw(String(at)), tsize: 99 })),
  );
  const paths = ["a%5Cb", "%ff", "%EF%BB%BFa", "100%252C%20%23%3F", "a?query"];
  assert.deepEqual(await Promise.all(paths.map((path) => open(dag.at(root)).text(path))), [..."01234"]);
});

test("symbolic links are followed as far as they stay below the CID", async () => {
  const dag = new Dag();
  const targets = { up: "../file", dir: ".//../d", out: "../../file", abs: "/file", loop: "loop", gone: "x" };
  const links = Object.entries(targets).map(([name, target]) => [name, dag.symlink(target)]);
  const { text } = open(dag.at(dag.folder({ file: dag.raw("x"), d: dag.folder(Object.fromEntries(links)) })));
  const paths = ["d/up", "d/dir/dir/up", "d/out", "d/abs", "d/loop", "d/gone"];
  assert.deepEqual(await Promise.all(paths.map((path) => text(path))), ["x", "x", 404, 404, 404, 404]);
});

test("a CID is read in each usual multibase", async () => {
  const { cid, blocks } = await importToIpfs(Buffer.from("hi"));
  const spelled = [base16, base36, base58btc, base64url].map((base) => CID.parse(cid).toString(base));
  for (const one of [...spelled, cid.toUpperCase()])
    assert.equal(await open({ cid: one, blocks }).text(), "hi");
});

test("each hash function of `ipfs add` accepts the right block and no other", async () => {
  // `echo hi | ipfs add --hash NAME`, Kubo 0.40.1.
  const cids = {
    sha1: "bafkrcfcvzjriny7e6t52luceqmz7vgp4ljaeu4y",
    "sha2-512":
      "bafkrgqgxrk5qkqttnbs7sryekilatqrq3ladulzwtucdvqqs22jtxekbbyddthrx7hc4zccdniyxg4zqyheozszmf6ptotlc64legkrs2uh2y",
    "sha3-224": "bafkrohdgj2xoth7okldi6rawtccbrkk2xnmrun4fcpaptutxmumq",
    "sha3-256": "bafkrmiffpvfnt6zfb5nccgr63cotpdgvvktpzdnc2ytmvregrwmwjbajmu",
    "sha3-384": "bafkrkmc37fz3i2tbg65a3dpkqxdlooenbqhaoymnvcmrjxatofxmjeaaneizgmqfdyu7wg7cf6atuneuj57a",
    "sha3-512":
      "bafkriqesztrsvqsmqlan7eqepcl6vx46yb75b7tdh4dtqonwif4ismdm2a7ffcc7h2cv5njqqnuplvx56cdqos55itgunfx6psrj4gxjzcvoc",
    "shake-256":
      "bafkrsqeaoslo2fafflewisur54cq7q6zdhqv5tgylda44cdxke6vr6aco3bsty2xqr4sbw3chrkxngoxtcqcdw2ulwzqwpu7j3zamuj7ne4xy",
    "keccak-256": "bafkrwigiy6ju4q7ouqtfjoge5yjjgjmun5isewi7jso5i37ygfwftdiq6y",
    "keccak-512":
      "bafkr2qe5u33tihwsc5hmg33sm5um6slmpjjk5u2qk2ii22r7jypo5i3chxq4pmyvfdbyqfm4pf7gi4gzxvt7k4mtry72bvj72aulha5imwu6y",
    blake3: "bafkr4ialrnqcjd5npldn7lbcdn7adkfzdr3siinblm4h3up3fvvjjlxeha",
    "dbl-sha2-256": "bafkvmihjwe72re5aoeuirombyusyggzkoahpvuoo3fso6oi43vyszujngy",
    "blake2b-160": "bafkzjzaccqd3e33we4z257uuk3fl2dwexwc34gp7h4",
    "blake2b-256": "bafk2bzacedpjkq5svynsxb2djjzqoj63c722zc4maifyjjolrrp3zqkcgrb3u",
    "blake2s-256": "bafk6bzaceawxwgpalvgg4mjvlshtbizuik7bkwb34adexiufxdphqkqc4ivii",
  };
  const read = (cid: string, text: string) =>
    open({ cid, blocks: new Map([[cid, Buffer.from(text)]]) }).text();
  await Promise.all(
    Object.entries(cids).map(async ([name, cid]) => {
      assert.equal(await read(cid, "hi\n"), "hi\n", name);
      await assert.rejects(read(cid, "ho\n"), /do not match/, name);
    }),
  );
});

test("what cannot be read or verified gives one typed error, and no request for it", async () => {
  const dag = new Dag();
  const { digest } = dag.raw("x").multihash;
  for (const [cid, message] of [
    [CID.createV1(0x55, create(0x12, digest.subarray(0, 19))), /19 bytes of the hash function 0x12/],
    [CID.createV1(0x55, create(0xd5, digest)), /hash function 0xd5/],
    [dag.raw("A".repeat(129), "inlined"), /129 bytes/],
    [dag.put(Buffer.from("{}"), 0x0200), /its codec is 0x200/],
  ] as const) {
    await assert.rejects(open(dag.at(cid)).text(), { code: "bad-option", message });
    const { text, asked } = open(dag.at(dag.folder({ odd: cid })));
    await assert.rejects(text("odd"), { code: "manifest-malformed", message });
    assert.equal(asked.length, 1);
  }
  for (const cid of [
    "",
    "example.org",
    "Qm",
    "qmwvy6faqfms89yaq9napjvp4wzka1qbhbicc9heskqtgt",
    "z".repeat(9999),
  ])
    await assert.rejects(open({ cid, blocks: dag.blocks }).text(), { code: "bad-option" });
});

test("a part that is not what its parent says ends the file", async () => {
  const dag = new Dag();
  for (const to of [dag.raw("longer"), dag.raw("s"), dag.folder({}), Buffer.from("no CID")])
    await assert.rejects(open(dag.at(dag.node(FILE, [{ to, size: 2 }]))).text(), {
      code: "manifest-malformed",
    });
});
