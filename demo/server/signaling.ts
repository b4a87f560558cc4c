import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startSignalingServer } from "@rivulet/signaling";
import { openOneSiteProxy } from "./one-site-proxy.ts";

export interface DemoSignaling {
  readonly url: string;
  /** With its token. */
  readonly statusUrl: string;
  /** A new file at each start, for a person to edit. */
  readonly policyFile: string;
  close(): Promise<void>;
}

/** No secret: every page of the demo links to the status page, and the server listens on the loopback address only. */
const TOKEN = "demo";
const REPORT_MS = 2000;

const POLICY = `{
  "//": "Save this file, and open pages follow. mode is on, dry-run or off. See docs/rollout.md#site-policy.",
  "*": { "mode": "on", "sharePercent": 100, "controlPercent": 0, "uploads": true }
}
`;

/** The demo's signaling server, with its manifest service, its status page and a policy file. */
export async function startDemoSignaling(port: number, originMap: string): Promise<DemoSignaling> {
  const folder = await mkdtemp(join(tmpdir(), "rivulet-demo-"));
  const removeFolder = () => rm(folder, { recursive: true, force: true });
  try {
    const policyFile = join(folder, "policy.json");
    await writeFile(policyFile, POLICY);
    const server = await startSignalingServer({
      port: 0,
      logLevel: "warn",
      metricsToken: TOKEN,
      reportMs: REPORT_MS,
      policyFile,
      originMap: [originMap],
    });
    const proxy = await openOneSiteProxy(port, server.port).catch(async (error: unknown) => {
      await server.close();
      throw error;
    });
    return {
      url: proxy.url,
      statusUrl: `${proxy.url.replace("ws:", "http:")}/status#token=${TOKEN}`,
      policyFile,
      close: () => server.close().finally(proxy.close).finally(removeFolder),
    };
  } catch (error) {
    await removeFolder();
    throw error;
  }
}
