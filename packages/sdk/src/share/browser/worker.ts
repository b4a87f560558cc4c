import { RivuletError, toPlain } from "../../base/errors.ts";
import { VERSION } from "../../base/version.ts";
import { otherReleaseMessage, type Versioned } from "../../platform/other-release.ts";
import { ShareWorkerHost } from "./worker-host.ts";
import type { ToShareWorker } from "./worker-messages.ts";

/*
 * The entry of `rivulet-share-worker.js`, which hashes and writes the files of shares beside the page.
 */

/** The used part of `DedicatedWorkerGlobalScope`, which TypeScript's declarations for pages lack. */
interface WorkerScope {
  addEventListener(type: "message", listener: (event: MessageEvent<ToShareWorker & Versioned>) => void): void;
  postMessage(message: unknown, transfer: Transferable[]): void;
}

const scope = self as unknown as WorkerScope;
const host = new ShareWorkerHost((message, transfer = []) => scope.postMessage(message, transfer));

scope.addEventListener("message", ({ data }) => {
  if (data.version === VERSION) return void host.receive(data);
  const refusal = new RivuletError("worker-unavailable", otherReleaseMessage("The page's share script"));
  scope.postMessage({ id: data.id, ...toPlain(refusal) }, []);
});
scope.postMessage({ ready: true, version: VERSION }, []);
