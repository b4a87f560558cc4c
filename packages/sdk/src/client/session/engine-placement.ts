import { MIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import type { Hasher, Transport } from "../../engine/ports.ts";
import { memoryLimit } from "../../platform/device.ts";
import type { CreatePeer } from "../../platform/webrtc/peer-connection.ts";
import type { CreateEngine } from "../../runtime/running-engine.ts";
import { workerTimeoutMs } from "../deadlines.ts";
import { WorkerEngine } from "../engine-worker/worker-engine.ts";
import type { SessionParts } from "./session-parts.ts";

/** An engine in the page defers store writes, up to this size, while the page is busy and waits for bytes. */
const MAX_HELD_BYTES = 64 * MIB;
const WORKER_DOWNLOAD_MS = 2 * second;

interface PlacementParts extends Pick<SessionParts, "options" | "environment" | "problem"> {
  readonly transport: Transport | CreatePeer;
  readonly hasher: Hasher;
}

/** Where an engine is going to run. Its store opens while the manifest loads. */
interface EnginePlacement {
  ready(): Promise<CreateEngine>;
  /** No engine is going to run. */
  close(): void;
}

/** Chooses once: a worker where one starts in time and has data channels, or else the page. */
export function placeEngine(parts: PlacementParts): EnginePlacement {
  const { options, environment, problem, transport } = parts;
  if (options.engineWorker === false || typeof transport !== "function") return inPage(parts);
  const started = environment.worker?.(options.engineWorker);
  if (!started) return inPage(parts);
  const { store, quotaBytes, memoryBytes } = options;
  const settings = { store, quotaBytes, memoryBytes };
  const worker = new WorkerEngine({ started, createPeer: transport, store: settings, problem });
  // An engine in the page would first have to download the same code that the worker is waiting for.
  const waitMs = WORKER_DOWNLOAD_MS + workerTimeoutMs(options);
  // A site that did not ask for a worker has nothing to fix.
  const onUnusable = options.engineWorker ? problem : undefined;
  return {
    ready: async () => (await worker.ready(waitMs, onUnusable)) ?? inPage(parts).ready(),
    close: () => worker.end(),
  };
}

function inPage({ options, environment, problem, transport, hasher }: PlacementParts): EnginePlacement {
  const maxHeldBytes = options.store === "indexeddb" ? memoryLimit(MAX_HELD_BYTES) : 0;
  const preparing = environment.workerScript().then((script) =>
    script.prepareEngine({
      platform: environment,
      transport,
      hasher,
      maxHeldBytes,
      store: options,
      open: environment.store,
      problem,
      onCrash: environment.catchesCrashes ? problem : undefined,
    }),
  );
  // `ready` reports a failure.
  const settled = preparing.catch(() => undefined);
  return {
    ready: async () => (await preparing).create,
    close: () => void settled.then((prepared) => prepared?.close()),
  };
}
