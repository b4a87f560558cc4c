import type { IncomingMessage } from "node:http";
import { startSignalingServer } from "@rivulet/signaling";
import { type WebSocket, WebSocketServer } from "ws";
import {
  type NodePlatform,
  openNodePlatform,
} from "../../../packages/sdk/src/platform/node/peer-platform.ts";
import type { TestOrigin } from "../../../test/support/test-origin.ts";
import {
  FILE_BYTES,
  OFFERING,
  RUN_PATH,
  type ServerMessage,
  SIGNAL_PATH,
  STEP_MS,
} from "../../src/device/messages.ts";
import { receive } from "../../src/device/receive.ts";
import type { UpgradeHandler } from "../upgrades.ts";
import { forwardUpgrade } from "./forward-upgrade.ts";
import { makeRunFiles } from "./run-files.ts";

const MAX_RUNS = 8;
/** A page needs three steps at most. One that vanished without closing its socket must not keep its slot. */
const RUN_MS = 4 * STEP_MS;

/**
 * The server's side of the device page: a peer and fresh files for each run. It has a signaling server of its own, so that
 * the demo's policy file cannot change a verdict. Resolves with how to end it.
 */
export async function serveDeviceRuns(
  origin: Pick<TestOrigin, "url" | "files" | "faults">,
  upgrades: Map<string, UpgradeHandler>,
): Promise<() => Promise<void>> {
  const signaling = await startSignalingServer({ port: 0, logLevel: "warn" });
  // WebRTC for Node is optional, so it is loaded only when a page needs it.
  let platform: Promise<NodePlatform> | undefined;
  const runs = new Set<Promise<void>>();
  const pages = new WebSocketServer({
    noServer: true,
    maxPayload: OFFERING.length,
    verifyClient: ({ req }: { req: IncomingMessage }) => isSameOrigin(req),
  });

  const run = async (page: WebSocket): Promise<void> => {
    if (runs.size >= MAX_RUNS) throw new Error("Too many tests are running. Test again in a minute.");
    const closed = new Promise((resolve) => page.once("close", resolve));
    platform ??= openNodePlatform();
    const [node, { createTestPeer }, { plan, manifestBytes, downloadBytes }] = await Promise.all([
      platform,
      import("./test-peer.ts"),
      makeRunFiles(),
    ]);
    origin.files.set(plan.manifest, manifestBytes);
    // Peers share a file only if the origin confirms it. But the origin must not send it.
    for (const path of [plan.download, plan.upload]) {
      origin.files.set(path, new Uint8Array(FILE_BYTES));
      origin.faults.set(path, { status: 404, exceptProbes: true });
    }
    const peer = createTestPeer(node, {
      signal: signaling.url,
      siteUrl: origin.url,
      manifest: plan.manifest,
    });
    try {
      await peer.ready;
      await peer.adopt(plan.download, downloadBytes);
      page.once("message", async () =>
        send(page, { type: "received", transfer: await receive(peer, plan.upload) }),
      );
      send(page, { type: "plan", plan });
      await closed;
    } finally {
      for (const path of [plan.manifest, plan.download, plan.upload]) {
        origin.files.delete(path);
        origin.faults.delete(path);
      }
      await peer.destroy();
    }
  };

  upgrades.set(SIGNAL_PATH, forwardUpgrade(signaling.port, "/"));
  upgrades.set(RUN_PATH, (request, socket, head) =>
    pages.handleUpgrade(request, socket, head, (page) => {
      page.on("error", () => page.terminate());
      const limit = setTimeout(() => page.terminate(), RUN_MS);
      page.once("close", () => clearTimeout(limit));
      const running: Promise<void> = run(page)
        .catch((error: Error) => {
          send(page, { type: "refused", why: error.message });
          page.close();
        })
        .finally(() => runs.delete(running));
      runs.add(running);
    }),
  );
  return async () => {
    pages.close();
    for (const page of pages.clients) page.terminate();
    await Promise.all(runs);
    await (await platform?.catch(() => undefined))?.close();
    await signaling.close();
  };
}

function send(page: WebSocket, message: ServerMessage): void {
  page.send(JSON.stringify(message));
}

/** Any site may open a WebSocket to this machine. A proxy may move `Host` to `X-Forwarded-Host`, which no page can set. */
function isSameOrigin({ headers }: IncomingMessage): boolean {
  const { origin = "", host, "x-forwarded-host": forwarded = "" } = headers;
  const pageHost = origin.replace(/^https?:\/\//, "");
  return pageHost !== "" && [host, String(forwarded).split(",")[0]].includes(pageHost);
}
