import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { openStage } from "../../support/pages/stage.ts";
import { assertRight, fetchAll, stats, waitForStats } from "../../support/pages/visit.ts";
import { JUNK } from "../../support/platform/dial-packets.ts";
import { serverlessPage, startSuperPeer } from "../../support/super-peer.ts";

const PACKETS = 1_000_000;
/** They fit into a socket's buffer. */
const AT_ONCE = 100;
const COLLECTOR = new URL("../../support/cli/collect-garbage.mjs", import.meta.url).href;

/** What Linux counts for a port of 127.0.0.1. */
function socketState(port: number): { readonly queuedBytes: number; readonly dropped: number } {
  const line = new RegExp(`: 0100007F:0*${port.toString(16)} \\S+ \\S+ \\w+:(\\w+) .* (\\d+) *$`, "im");
  // The table is not read in one step, so a line can be missed while other sockets close.
  for (let attempt = 0; attempt < 10; attempt++) {
    const [, queued, dropped] = line.exec(readFileSync("/proc/net/udp", "utf8")) ?? [];
    if (queued) return { queuedBytes: Number.parseInt(queued, 16), dropped: Number(dropped) };
  }
  throw new Error("The super peer has ended.");
}

test(`after ${PACKETS} junk packets a super peer has not grown, and the next page loads from it`, {
  timeout: 600_000,
}, async (context) => {
  const stage = await openStage({ sizes: { "video.bin": 500_000 }, signaling: false });
  context.after(() => stage.close());
  const { address, port, pid, stop } = await startSuperPeer(context, stage, {
    args: ["--listen", "127.0.0.1:0"],
    env: { NODE_OPTIONS: `--max-semi-space-size=1 --import=${COLLECTOR}` },
  });
  const residentMiB = () =>
    Math.round(Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]) / 1024);
  const junk = Array.from({ length: 500 }, (_, nth) => JUNK.map((make) => make(nth))).flat();
  let sent = 0;
  /** Sends until this many have been read, each hundred from another port. */
  const flood = async (arrived: number) => {
    while (sent - socketState(port).dropped < arrived) {
      const socket = createSocket("udp4");
      const sending = Array.from({ length: AT_ONCE }, () => {
        const packet = junk[sent++ % junk.length] ?? "";
        return new Promise((resolve) => socket.send(packet, port, "127.0.0.1", resolve));
      });
      for (const error of await Promise.all(sending)) assert.ifError(error);
      socket.close();
      while (socketState(port).queuedBytes > 0) await sleep(1, undefined, { signal: context.signal });
    }
    return residentMiB();
  };
  const [idle, warm, last] = [residentMiB(), await flood(PACKETS / 5), await flood(PACKETS)];
  context.diagnostic(
    `${sent} sent, ${socketState(port).dropped} dropped; MiB: ${idle} idle, ${warm} after a fifth, ${last} after all`,
  );
  assert.ok(last - warm < 16, `from ${warm} to ${last} MiB`);

  stage.origin.files.set("/direct.html", serverlessPage([address], 'data-patience-ms="60000"'));
  const viewer = await stage.open("/direct.html");
  await waitForStats(viewer, ({ peers }) => peers.length === 1, 60);
  assertRight(stage, await fetchAll(viewer, ["video.bin"]));
  assert.equal((await stats(viewer)).peerBytes, stage.totalBytes);
  const { status, stderr } = await stop("SIGTERM");
  assert.deepEqual([status, stderr], [0, ""]);
});
