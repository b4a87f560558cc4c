// The engine of a module's instance, which shares it with no other tab.

import type { Client } from "../../client/client.ts";
import type { Environment } from "../../client/environment.ts";
import type { RivuletEvents } from "../../client/events.ts";
import { throwIfAborted } from "../../platform/abort.ts";
import type { AwakePage } from "../awake-page.ts";
import { EngineStarter } from "../visit/engine-loader.ts";
import type { Loader, QualityScript } from "../visit/loader.ts";
import { seedHeld } from "../visit/seed-held.ts";
import type { VisitState } from "../visit/visit-state.ts";

/** See `AppVisit`. */
interface OwnVisit extends VisitState {
  readonly scripts: Loader & { readonly workerUrl: string | undefined };
  readonly environment: Environment | undefined;
  readonly boundFetch: typeof fetch | undefined;
  readonly pageUrl: string;
  readonly awake: Promise<unknown>;
  engine: Client | undefined;
}

/** Resolves when the engine runs, or has failed to start. So requests wait for it in the visit alone. */
export async function startOwnEngine(visit: OwnVisit, { readerFor }: QualityScript): Promise<AwakePage> {
  const { scripts, page } = visit;
  throwIfAborted(page.signal);
  const starter = new EngineStarter(visit, readerFor, () => visit.engine);
  page.signal.addEventListener("abort", () => {
    page.left = Promise.resolve(visit.engine?.destroy()).then(starter.quality?.close);
  });
  const createEngine = await starter.load(scripts.load("core"), {
    workerUrl: scripts.workerUrl,
    given: visit.environment,
    fetch: visit.boundFetch,
  });
  throwIfAborted(page.signal);
  const engine = createEngine();
  visit.engine = engine;

  // The engine computes `stats` only for a listener.
  const forwarded = new Set<keyof RivuletEvents>(["problem"]);
  // It emits each change once, so one that came between two of the page's listeners is repeated.
  let hasMissedStats = false;
  const forward = <Name extends keyof RivuletEvents>(name: Name, event: RivuletEvents[Name]) => {
    if (name === "stats") hasMissedStats = !page.emitter.has(name);
    page.emitter.emit(name, event);
  };
  const listen = (name: keyof RivuletEvents) => {
    if (!forwarded.has(name)) engine.on(name, (event) => forward(name, event));
    forwarded.add(name);
    if (name === "stats") queueMicrotask(() => hasMissedStats && forward(name, engine.stats));
  };
  engine.on("problem", (problem) => {
    const emit = () => page.emitter.emit("problem", problem);
    // The instance has the engine's `state` and `error` only once it is awake.
    if (problem === engine.error) void visit.awake.then(emit);
    else emit();
  });
  for (const name of ["tracker", "manifests", ...page.eventNames] as const) listen(name);
  await engine.ready.catch(() => undefined);
  page.eventNames.forEach(listen);
  // What the visit has counted since the engine took its account.
  engine.bypassed(visit.account.totals.unlistedBytes ?? 0, true);
  engine.setSwitches(visit.options);
  for (const playlist of page.stoppedTitles) engine.stopSeeding(playlist);

  const tab = Object.assign(engine, { listen });
  const awake: AwakePage = {
    ready: engine.ready,
    role: { tab, running: async () => (engine.state === "running" ? tab : undefined) },
    fetch: (input, init) => engine.fetch(input, init),
    fetchListed: (input, init) => engine.fetchListed(input, init),
    addManifest: (url) => engine.addManifest(url),
    removeManifest: (url) => engine.removeManifest(url),
    lookUp: (url) => engine.lookUp(url),
    sendHints: () => engine.prefetchFor(engine, { page: visit.pageUrl, hints: page.named() }),
  };
  if (page.named().length > 0) awake.sendHints();
  visit.onHeld = () => void seedHeld(visit, awake);
  visit.onHeld();
  return awake;
}
