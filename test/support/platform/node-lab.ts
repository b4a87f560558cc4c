import type { Page } from "puppeteer-core";
import { KIB } from "#sdk/base/bytes.ts";
import type { NodeWebRtc } from "#sdk/platform/node/webrtc.ts";

/*
 * Runs transport-lab.ts in this process instead of a page, with the globals that it needs from a browser and the
 * methods of a page that the tests' driver calls.
 */

/** The size of the contract's frames. */
const CHUNK_BYTES = 64 * KIB + 16;

const unhandled: string[] = [];
process.on("unhandledRejection", (reason) => unhandled.push(String(reason)));
process.on("uncaughtException", (error) => unhandled.push(String(error)));
let loading: Promise<void> | undefined;

async function load({ wrtc }: NodeWebRtc): Promise<void> {
  const { RTCDataChannel } = await import("node-datachannel/polyfill");
  Object.assign(globalThis, { ...wrtc, RTCDataChannel, addEventListener: () => {} });
  await import("./transport-lab.ts");
  lab.unhandled = () => unhandled.splice(0);
  const { maxBufferedBytes } = lab;
  // Two threads write libdatachannel's count, so it may be one message old, and one more message is sent.
  lab.maxBufferedBytes = () => maxBufferedBytes() - CHUNK_BYTES;
}

/** Open connections would keep this process running. */
export async function closeNodeConnections(): Promise<void> {
  for (const name of ["dialer", "answerer"]) {
    try {
      globalThis.lab.close(name);
    } catch {
      // There was none.
    }
  }
}

/** All pairs share one lab, and each makes connections of its own. */
export async function labInThisProcess(webRtc: NodeWebRtc): Promise<Page> {
  loading ??= load(webRtc);
  await loading;
  const page = {
    exposeFunction: async (name: string, listener: (...args: unknown[]) => void) => {
      // Signals travel as text, as through a tracker.
      const carry = (...args: unknown[]) => listener(...(JSON.parse(JSON.stringify(args)) as unknown[]));
      Object.assign(globalThis, { [name]: carry });
    },
    addScriptTag: async () => {},
    evaluate: async (perform: (...args: unknown[]) => unknown, ...args: unknown[]) => perform(...args),
  };
  return page as unknown as Page;
}
