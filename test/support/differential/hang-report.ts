import type { Page } from "puppeteer-core";
import { second } from "#sdk/base/time.ts";
import { resultWithin } from "#sdk/platform/timers.ts";
import type { Progress } from "./compare.ts";
import type { Load } from "./generated-origin.ts";

/** What does not reply in this time is reported as silent. */
const REPLY_WITHIN_MS = 10 * second;

/** Put before the Service Worker's script, it records what became of each request, and sends that when asked. */
export const WORKER_LOG_SCRIPT = `"use strict";
{
  const requests = {};
  self.addEventListener("fetch", (event) => {
    const { pathname, search, hash } = new URL(event.request.url);
    const note = (state) => (requests[pathname + search + hash] = state);
    const respondWith = event.respondWith.bind(event);
    note("left it to the network");
    event.respondWith = (response) => {
      note("has not responded yet");
      Promise.resolve(response).then(({ status }) => note("responded with " + status), (error) => note("failed: " + error));
      respondWith(response);
    };
  });
  self.addEventListener("message", ({ data, ports }) => {
    if (data === "log?") ports[0].postMessage({ requests, runsForMs: Math.round(performance.now()) });
  });
}
`;

interface WorkerLog {
  readonly requests?: Readonly<Record<string, string>>;
  readonly runsForMs?: number;
}

const ASK_WORKER = `new Promise((resolve) => {
  const { port1, port2 } = new MessageChannel();
  port1.onmessage = ({ data }) => resolve(data);
  const { controller } = navigator.serviceWorker;
  if (controller) controller.postMessage("log?", [port2]);
  else resolve({});
})`;

/** It waits, as the Service Worker's reads do, behind an upgrade or a write that does not end. */
const READ_STORE = `indexedDB.databases().then((all) => new Promise((resolve) => {
  if (!all.some(({ name }) => name === "rivulet")) return resolve("has no database");
  const opening = indexedDB.open("rivulet");
  opening.onerror = () => resolve("fails: " + opening.error);
  opening.onsuccess = () => {
    opening.result.transaction("pieces").objectStore("pieces").get("").onsuccess = () => resolve("can be read");
  };
}))`;

const READ_ENGINE = `{
  const { state, stats } = globalThis.Rivulet?.current ?? {};
  JSON.stringify({ state, tracker: stats?.tracker, peers: stats?.peers.length });
}`;

/** Says how far each open request has come: in the page, whose `progress` is by URL, in the Service Worker, and at the origin. */
export async function describeHang(page: Page, loadOf: (url: string) => Load | undefined): Promise<string> {
  const ask = <Reply>(script: string) =>
    resultWithin(REPLY_WITHIN_MS, page.evaluate(script) as Promise<Reply>).catch(() => undefined);
  const [progress, workerState, worker, store, engine] = await Promise.all([
    ask<Record<string, Progress>>("progress"),
    ask<string>('navigator.serviceWorker.controller?.state ?? "absent"'),
    ask<WorkerLog>(ASK_WORKER),
    ask<string>(READ_STORE),
    ask<string>(READ_ENGINE),
  ]);
  if (!progress) return "The page does not reply.";
  const open = Object.entries(progress).filter(([, { isOver }]) => !isOver);
  const replies = worker?.runsForMs === undefined ? "does not reply" : `has run for ${worker.runsForMs} ms`;
  return [
    ...open.flatMap(([url, { status, bodyBytes }]) => [
      `${url} hangs.`,
      `  The page has ${status ? `status ${status} and ${bodyBytes} bytes of the body` : "no headers"}.`,
      `  The Service Worker ${worker?.requests?.[url] ?? "has no record of it"}.`,
      `  The origin ${describeLoad(loadOf(url))}.`,
    ]),
    `The Service Worker is ${workerState}, and ${replies}.`,
    `IndexedDB ${store ?? "is blocked"}.`,
    `Rivulet: ${engine}.`,
  ].join("\n");
}

function describeLoad(load: Load | undefined): string {
  if (!load?.requests.length) return "got no request";
  return `got ${JSON.stringify(load.requests)}, sent ${load.bytes} bytes, and has ${load.openResponses} responses open`;
}
