import { counted } from "../../base/names.ts";
import { parseUrl } from "../../platform/urls.ts";
import { type AppScript, CONCURRENT_REQUESTS } from "./app-scripts.ts";
import {
  type Finding,
  type Found,
  fail,
  findingOf,
  ok,
  skipped,
  stop,
  warning,
  worstOf,
} from "./checklist.ts";
import type { HttpResponse } from "./http-client.ts";
import { dynamicImportsOf, staticImportsOf, workerOf } from "./script-references.ts";
import { loadScript, type Scripts } from "./scripts.ts";
import type { Setup } from "./setup.ts";

/** A bundle has its dependencies first, so Rivulet's chunks precede the app's own. */
const MAX_CHUNKS = 64;
const DEPLOY_ALL =
  "Deploy all files that your bundler wrote, and keep those of the previous build for open pages.";

/** The `scripts` check of a bundled app. A missing chunk shows only when a viewer has a peer, so it is easily missed. */
export async function checkChunks(setup: Setup): Promise<Found<Scripts>> {
  const { bundles, options } = setup;
  const loader = bundles.find(workerOf);
  const { engineWorker = loader && workerOf(loader)?.href } = options;
  const workerUrl = engineWorker ? parseUrl(engineWorker, setup.base) : undefined;
  if (!loader && !workerUrl)
    stop(skipped("Rivulet is in the app's bundle, which names no chunk or worker file of it."));

  const responses = loader ? await loadChunks(setup, loader) : [];
  const isOwn = workerUrl?.origin === setup.url.origin;
  const worker = workerUrl && isOwn ? await checkWorker(setup, workerUrl) : undefined;
  const sentences = [
    responses.length > 0
      ? `The ${counted(responses.length, "chunk")} that ${loader?.url.pathname} imports are served.`
      : "The bundle names no chunks.",
    workerUrl &&
      (isOwn
        ? `The engine worker is ${workerUrl.pathname}.`
        : `The engine runs on the main thread, because its worker's file is on ${workerUrl.origin}.`),
  ];
  const loaded = [
    ...responses.map(
      ({ url }) => ({ kind: "script", what: "Rivulet's chunks", url, nonce: loader?.nonce }) as const,
    ),
    ...(workerUrl && isOwn
      ? [{ kind: "worker", what: "the engine worker", url: workerUrl, isOptional: true } as const]
      : []),
  ];
  const finding = worstOf([worker], ok(sentences.filter(Boolean).join(" ")));
  return { ...finding, value: { version: undefined, workerUrl: undefined, responses: [], loaded } };
}

/** What the loader imports on demand, and what that imports statically. */
async function loadChunks(setup: Setup, loader: AppScript): Promise<HttpResponse[]> {
  const seen = new Set([loader.url.href]);
  const isNew = (url: URL) =>
    url.origin === loader.url.origin && seen.size <= MAX_CHUNKS && !seen.has(url.href) && seen.add(url.href);
  const pending = dynamicImportsOf(loader).filter(isNew);
  const responses: HttpResponse[] = [];
  const failures: Finding[] = [];
  while (pending.length > 0) {
    const loading = pending
      .splice(0, CONCURRENT_REQUESTS)
      .map((url) =>
        loadScript(setup, url, { what: "the app's chunks", ifMissing: DEPLOY_ALL }).catch(findingOf),
      );
    for (const one of await Promise.all(loading)) {
      if ("message" in one) failures.push(one);
      else {
        responses.push(one);
        pending.push(...staticImportsOf({ url: one.url, code: one.body.toString() }).filter(isNew));
      }
    }
  }
  const [first, ...others] = failures;
  if (first)
    fail(
      first.message + (others.length > 0 ? ` ${counted(others.length, "other chunk")} failed too.` : ""),
      first.fix,
      first.cause,
    );
  return responses;
}

async function checkWorker(setup: Setup, url: URL): Promise<Finding | undefined> {
  try {
    await loadScript(setup, url, { what: "the engine worker", ifMissing: DEPLOY_ALL });
    return undefined;
  } catch (error) {
    const { message, fix } = findingOf(error);
    return warning(`${message} The engine cannot run in its worker.`, fix);
  }
}
