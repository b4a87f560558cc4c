import type { RivuletError } from "../../base/errors.ts";
import { openStore } from "../../platform/store/open.ts";
import { PieceStores } from "../../runtime/piece-stores.ts";
import {
  type EngineListener,
  type EngineSettings,
  LocalEngine,
  type LocalEngineParts,
} from "../../runtime/running-engine.ts";
import type { OpenStore, StoreSettings } from "./messages.ts";

export interface PreparedEngine {
  readonly create: (settings: EngineSettings, listener: EngineListener) => LocalEngine;
  /** Closes the store, if no engine is going to run. */
  close(): Promise<void>;
}

interface PreparedEngineParts extends Omit<LocalEngineParts, "stores"> {
  readonly store: StoreSettings;
  readonly open?: OpenStore | undefined;
  readonly problem: (error: RivuletError) => void;
}

const openBrowserStore: OpenStore = ({ store, quotaBytes, memoryBytes }, onProblem) =>
  openStore({ kind: store, quotaBytes, memoryBytes, onProblem });

/** Opens the store for an engine on this thread, while the page still loads the manifest. */
export function prepareEngine(parts: PreparedEngineParts): PreparedEngine {
  const { store, open = openBrowserStore, problem } = parts;
  const stores = new PieceStores((kind) => open({ ...store, store: kind ?? store.store }, problem));
  return {
    create: (settings, listener) => new LocalEngine({ ...parts, stores }, settings, listener),
    close: () => stores.close(),
  };
}
