import assert from "node:assert/strict";
import { mock, test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { type ErrorCode, RivuletError } from "#sdk/base/errors.ts";
import type { Environment } from "#sdk/client/environment.ts";
import type { RivuletOptions } from "#sdk/client/options.ts";
import { parseManifest } from "#sdk/content/manifest.ts";
import { webCryptoSha256 } from "#sdk/platform/crypto.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import { SimplePeerTransport } from "#sdk/platform/webrtc/transport.ts";
import { PIECE_BYTES, settled } from "../../support/client/sample.ts";
import { bytesIn, type Site, VIDEO } from "../../support/client/site.ts";
import { openVirtualSite } from "../../support/client/virtual-site.ts";

interface Trouble {
  readonly code: ErrorCode;
  readonly options?: Partial<RivuletOptions>;
  readonly environment?: Partial<Environment>;
  readonly prepare?: (site: Site) => void;
}

const text = (value: string) => new TextEncoder().encode(value);

const TROUBLES: Readonly<Record<string, Trouble>> = {
  "a bad option": { code: "bad-option", options: { patienceMs: -1 } },
  "an unknown option": { code: "bad-option", options: { signl: "x" } as object },
  "no WebRTC": {
    code: "unsupported-browser",
    environment: {
      transport: () => new SimplePeerTransport({ iceServers: () => [], iceTransportPolicy: "all" }),
    },
  },
  "no WebSocket": {
    code: "unsupported-browser",
    environment: {
      tracker: () => {
        throw new RivuletError("unsupported-browser", "There is no WebSocket here.");
      },
    },
  },
  "an insecure context": {
    code: "insecure-context",
    environment: { hasher: () => webCryptoSha256({}) },
  },
  "a surprise": {
    code: "unsupported-browser",
    environment: {
      randomBytes: () => {
        throw new TypeError("no randomness");
      },
    },
  },
  "a manifest that is not there": {
    code: "manifest-unreachable",
    prepare: ({ origin }) => void origin.files.delete("/rivulet.json"),
  },
  "a manifest that breaks off": {
    code: "manifest-unreachable",
    prepare: ({ origin }) => void origin.faults.set("/rivulet.json", { cutAfterBytes: 10 }),
  },
  "a malformed manifest": {
    code: "manifest-malformed",
    prepare: ({ origin }) => void origin.files.set("/rivulet.json", text("<!doctype html>")),
  },
};

for (const [what, { code, options = {}, environment = {}, prepare }] of Object.entries(TROUBLES)) {
  test(`with ${what} ready rejects, a problem is reported once, and the page is served by the origin`, async (t) => {
    const site = await openVirtualSite(t);
    prepare?.(site);
    let opened = 0;
    let closed = 0;
    const store = async () => {
      const memory = new MemoryStore({ quotaBytes: MIB });
      mock.method(memory, "close", async () => void closed++);
      opened++;
      return memory;
    };
    const visitor = site.visit({ options, environment: { store, ...environment } });
    const { rivulet, plain } = visitor;
    const early = rivulet.fetch("/video.bin");
    await assert.rejects(rivulet.ready, { name: "RivuletError", code });
    assert.equal(rivulet.state, "origin-only");
    assert.equal(rivulet.error?.code, code);
    assert.deepEqual(
      visitor.of("problem").map((error) => error.code),
      [code],
    );
    assert.deepEqual(await bytesIn(await early), VIDEO);
    const range = await rivulet.fetch("/video.bin", { headers: { Range: "bytes=0-9" } });
    assert.deepEqual([range.status, (await bytesIn(range)).length], [206, 10]);
    assert.deepEqual(plain, ["/video.bin", "/video.bin"]);
    const { tracker, peer, originBytes } = rivulet.stats;
    assert.deepEqual([tracker, peer, originBytes], ["off", "", 0]);
    assert.equal(rivulet.sizeOf("/video.bin"), undefined);
    await settled();
    assert.equal(closed, opened, "A store was left open.");
    assert.deepEqual(site.network.peers, [], "A tracker was left open.");
  });
}

test("hashes that do not match their Merkle root are reported, and the resource comes from the origin", async (t) => {
  const site = await openVirtualSite(t);
  const manifest = new TextDecoder().decode(site.origin.files.get("/rivulet.json"));
  const json = JSON.parse(manifest) as { resources: { root: string }[] };
  const [video, data] = json.resources;
  assert.ok(video && data);
  video.root = data.root;
  const changed = JSON.stringify(json);
  parseManifest(changed);
  site.origin.files.set("/rivulet.json", text(changed));
  const visitor = site.visit();
  assert.deepEqual(await bytesIn(await visitor.rivulet.fetch("/video.bin")), VIDEO);
  assert.deepEqual(visitor.plain, ["/video.bin"]);
  assert.deepEqual(
    visitor.of("problem").map(({ code }) => code),
    ["manifest-malformed"],
  );
  assert.equal((await (await visitor.rivulet.fetch("/data.json")).json()).hello, "world");
  assert.deepEqual(visitor.plain, ["/video.bin"]);
});

test("a file that is not what the manifest says comes from the origin as it is, and is reported as a problem", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const changed = VIDEO.map((byte) => byte ^ 1);
  origin.files.set("/video.bin", changed);
  const visitor = visit();
  assert.deepEqual(await bytesIn(await visitor.rivulet.fetch("/video.bin")), changed);
  assert.equal(origin.log.requests("/video.bin").length, 1);
  assert.ok(visitor.of("problem").some(({ code }) => code === "stale-manifest"));
});

test("a file that became shorter comes from the origin as it is, and is reported as one problem", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  // Shorter than its first piece: of a longer one the page may have got a part by the time it shows.
  const shorter = VIDEO.subarray(0, 10);
  origin.files.set("/video.bin", shorter);
  const visitor = visit();
  assert.deepEqual(await bytesIn(await visitor.rivulet.fetch("/video.bin")), shorter);
  assert.deepEqual(await bytesIn(await visitor.rivulet.fetch("/video.bin")), shorter);
  assert.deepEqual(
    visitor.of("problem").map(({ code }) => code),
    ["stale-manifest"],
  );
});

test("a listed file that the origin does not have is its 404, not an endless wait", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  origin.files.delete("/video.bin");
  const { rivulet } = visit();
  const response = await rivulet.fetch("/video.bin");
  assert.equal(response.status, 404);
  await bytesIn(response);
});

test("an origin that fails amid the body errors it", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  origin.faults.set("/video.bin", {
    stallAfterBytes: PIECE_BYTES + 10,
    times: 1,
    afterwards: { down: true },
  });
  const { rivulet } = visit();
  const response = await rivulet.fetch("/video.bin");
  // Not earlier: a failure before the first piece is verified is a failure before the body.
  origin.server.closeAllConnections();
  await assert.rejects(bytesIn(response), { code: "origin-failed" });
});
