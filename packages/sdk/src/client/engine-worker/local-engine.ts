import type { RivuletError } from "../../base/errors.ts";
import { openStore } from "../../platform/store/open.ts";
import { type CreatePeer, connector } from "../../platform/webrtc/peer-connection.ts";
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

interface PreparedEngineParts
  extends Omit<LocalEngineParts, "store" | "hasDisk" | "memoryBytes" | "transport"> {
  readonly transport: LocalEngineParts["transport"] | CreatePeer;
  readonly store: StoreSettings;
  readonly open?: OpenStore | undefined;
  readonly problem: (error: RivuletError) => void;
}

const openBrowserStore: OpenStore = ({ store, quotaBytes, memoryBytes }, onProblem) =>
  openStore({ kind: store, quotaBytes, memoryBytes, onProblem });

/** Opens the store for an engine on this thread, while the page still loads the manifest. */
export function prepareEngine(parts: PreparedEngineParts): PreparedEngine {
  const { open = openBrowserStore, problem } = parts;
  const transport =
    typeof parts.transport === "function" ? { connect: connector(parts.transport) } : parts.transport;
  const store = open(parts.store, problem);
  const { memoryBytes, store: kind } = parts.store;
  return {
    create: (settings, listener) =>
      new LocalEngine(
        { ...parts, transport, store, memoryBytes, hasDisk: kind === "indexeddb" },
        settings,
        listener,
      ),
    close: async () => (await store).close(),
  };
}
