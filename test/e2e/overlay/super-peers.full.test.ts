import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { after, before, describe, it, type TestContext } from "node:test";
import { formatAddress, parseAddress } from "#sdk/overlay/address.ts";
import { plant } from "../../support/cli/run-cli.ts";
import { OWN_HOST } from "../../support/own-host.ts";
import { openStage, type Stage, type Viewer } from "../../support/pages/stage.ts";
import { assertRight, fetchAll, stats, waitForStats } from "../../support/pages/visit.ts";
import { serverlessPage, startSuperPeer } from "../../support/super-peer.ts";
import { startUdpForwarder } from "../../support/udp-forwarder.ts";
import { waitFor } from "../../support/wait-for.ts";

const SIZES = { "video.bin": 300_000, "photo.bin": 100_000 };
const OTHER_CERTIFICATE = "ab".repeat(32);
const PATIENT = 'data-store="memory" data-patience-ms="60000"';
const LISTENER = `<script>problems = []; Rivulet.current.on("problem", (p) => problems.push(p.code + ": " + p.message))</script>`;

declare const problems: string[];

// Two tests mostly wait for a timeout, so another runs meanwhile.
describe("super peers, and no signaling server", { timeout: 600_000, concurrency: 2 }, () => {
  let stage: Stage;
  before(async () => {
    stage = await openStage({ sizes: SIZES, signaling: false });
  });
  after(async () => {
    await stage?.close();
  });

  /** Fetches a file, all of which has to come from this source. */
  async function assertLoads(viewer: Viewer, name: keyof typeof SIZES, from: "peerBytes" | "originBytes") {
    // A request that outwaits a slow start bypasses the engine.
    await viewer.page.evaluate("Rivulet.current.ready");
    const before = await stats(viewer);
    assertRight(stage, await fetchAll(viewer, [name]));
    assert.equal((await stats(viewer))[from] - before[from], SIZES[name]);
  }

  const connected = (viewer: Viewer, count = 1) =>
    waitForStats(viewer, ({ peers }) => peers.length === count, 60);

  async function onlyProblem({ page }: Viewer): Promise<string> {
    await waitFor(() => page.evaluate(() => problems.length), { seconds: 40 });
    const [problem = "", ...more] = await page.evaluate(() => problems);
    assert.deepEqual(more, []);
    return problem;
  }

  /** A port that drops everything until it is told where it leads. */
  async function router(context: TestContext) {
    const forwarder = await startUdpForwarder();
    context.after(forwarder.close);
    return {
      forwarder,
      address: formatAddress({ host: OWN_HOST, port: forwarder.port, certificate: OTHER_CERTIFICATE }),
    };
  }

  it("only with --searchable does a page find a super peer's files, and only those that it has", async (context) => {
    const other = await openStage({ sizes: { "alps.jpg": 700, "alps-lost.jpg": 700 }, signaling: false });
    context.after(() => other.close());
    const hit = { name: "alps.jpg", sizeBytes: 700, url: `${other.origin.url}/assets/alps.jpg` };
    for (const [args, hits] of [
      [["--searchable"], [hit]],
      [[], []],
    ] as const) {
      const { address } = await startSuperPeer(context, other, { args, without: ["alps-lost.jpg"] });
      stage.origin.files.set("/search.html", serverlessPage([address]));
      const viewer = await stage.open("/search.html");
      await waitForStats(viewer, ({ tracker }) => tracker === "up", 60);
      assert.deepEqual(await viewer.page.evaluate('Rivulet.current.search("alps")'), hits);
      await viewer.close();
    }
  });

  const visit = async (context: TestContext, addresses: readonly string[], attributes = PATIENT) => {
    const path = `/${randomUUID()}.html`;
    stage.origin.files.set(
      path,
      Buffer.concat([serverlessPage(addresses, attributes), Buffer.from(LISTENER)]),
    );
    const viewer = await stage.open(path);
    context.after(viewer.close);
    return viewer;
  };

  it("with UDP blocked or the address changed, the page loads from the origin and says why", async (context) => {
    const { forwarder, address } = await router(context);
    const viewer = await visit(context, [address], "");
    await assertLoads(viewer, "video.bin", "originBytes");
    assert.equal(
      await onlyProblem(viewer),
      `connection-failed: The super peer at ${OWN_HOST}:${forwarder.port} does not respond: it is not running, its address has changed, or UDP is blocked.`,
    );
  });

  it("with one address of two dead, viewers load from the other, and find each other through it", async (context) => {
    const [dead, { forwarder }] = [await router(context), await router(context)];
    const args = ["--public-address", `${OWN_HOST}:${forwarder.port}`];
    const superPeer = await startSuperPeer(context, stage, { args, without: ["photo.bin"] });
    forwarder.to = superPeer.port;
    const first = await visit(context, [dead.address, superPeer.address]);
    await connected(first);
    await assertLoads(first, "video.bin", "peerBytes");
    await assertLoads(first, "photo.bin", "originBytes");
    const second = await visit(context, [superPeer.address, dead.address]);
    await connected(second, 2);
    await assertLoads(second, "photo.bin", "peerBytes");
    assert.ok(dead.forwarder.senders().length > 0 && forwarder.senders().length > 0);
  });

  it("another certificate at the address is named, and meets no viewer", async (context) => {
    const impostor = await startSuperPeer(context, stage);
    const address = formatAddress({ ...parseAddress(impostor.address), certificate: OTHER_CERTIFICATE });
    const viewer = await visit(context, [address], "");
    await assertLoads(viewer, "video.bin", "originBytes");
    assert.match(await onlyProblem(viewer), /^peer-untrusted: .* has another certificate/);
    const { status, stdout } = await impostor.stop("SIGTERM");
    assert.equal(status, 0);
    assert.doesNotMatch(stdout, /"viewers"/);
  });

  for (const signal of ["SIGTERM", "SIGKILL"] as const)
    it(`a restart after ${signal} keeps the address, and the page comes back`, async (context) => {
      const args = ["--key-file", join(plant(context), "key.pem")];
      const old = await startSuperPeer(context, stage, { args });
      const viewer = await visit(context, [old.address]);
      const [gone] = (await connected(viewer)).peers;
      await old.stop(signal);
      const restarted = await startSuperPeer(context, stage, {
        args: [...args, "--listen", `${old.port}`],
      });
      assert.equal(restarted.address, old.address);
      await waitForStats(viewer, ({ peers }) => peers.length === 1 && peers[0]?.peer !== gone?.peer, 60);
      await assertLoads(viewer, "video.bin", "peerBytes");
    });
});
