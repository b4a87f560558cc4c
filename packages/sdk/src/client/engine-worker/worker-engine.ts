import { KIB } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import type { ContentId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import { VERSION } from "../../base/version.ts";
import type { Geometry } from "../../content/geometry.ts";
import type { PeerReport } from "../../engine/engine.ts";
import type { Input, WantId } from "../../engine/io.ts";
import { watchPageEnd } from "../../platform/page-lifecycle.ts";
import { PendingCalls } from "../../platform/pending-calls.ts";
import { deferred, resultWithin, within } from "../../platform/timers.ts";
import type { CreatePeer } from "../../platform/webrtc/peer-connection.ts";
import { PagePeers } from "../../platform/webrtc/transferred-channels.ts";
import type { PageEffect } from "../../runtime/engine-runner.ts";
import type { CreateEngine, EngineListener, RunningEngine } from "../../runtime/running-engine.ts";
import {
  type Batch,
  decodeErrors,
  encodeErrors,
  type FromWorker,
  MESSAGES_VERSION,
  type StoreSettings,
  type ToWorker,
} from "./messages.ts";
import type { StartedWorker, WorkerHello } from "./start-worker.ts";
import { type Call, type Notify, WorkerContent } from "./worker-content.ts";

/** The worker learns how far the page has read in steps of this size, and when it has read all that it was sent. */
const CONSUMED_STEP_BYTES = 512 * KIB;
/** How long a closing worker gets for its last writes, and then to send `bye` to its peers. */
const LAST_WRITES_MS = 3 * second;
const BYE_MS = 1.5 * second;

interface WorkerEngineParts {
  readonly started: StartedWorker;
  readonly createPeer: CreatePeer;
  readonly store: StoreSettings;
  readonly problem: (error: RivuletError) => void;
}

/** The page's side of an engine in a worker. State that the page reads synchronously is mirrored here, slightly late. */
export class WorkerEngine implements RunningEngine {
  readonly connections: RunningEngine["connections"] = {
    dialFailed: (peer, dial) => this.#notify("dialFailed", [peer, dial]),
    allow: (isAllowed) => {
      this.#isAllowed = isAllowed;
      this.#notify("allow", [isAllowed]);
    },
    leave: () => this.#notify("leave", []),
  };

  readonly #parts: WorkerEngineParts;
  readonly #peers: PagePeers;
  readonly #unwatchPage: () => void;
  #worker: Worker | undefined;
  #listener: EngineListener | undefined;
  readonly #contents = new Map<ContentId, WorkerContent>();
  #status: Batch["status"] = { peers: [], hasPeers: undefined };
  /** A page that has left its peers has none from that moment, whatever the worker reported last. */
  #isAllowed = true;
  /** For each want, up to which byte it was delivered, and up to which the worker knows that the page has read it. */
  readonly #wants = new Map<WantId, { delivered: number; consumed: number }>();
  readonly #calls = new PendingCalls();
  #messages: ToWorker[] = [];
  #transfer: Transferable[] = [];
  #peersGone: ReturnType<typeof deferred> | undefined;

  constructor(parts: WorkerEngineParts) {
    const { started, createPeer, store } = parts;
    this.#parts = parts;
    this.#worker = started.worker;
    this.#peers = new PagePeers(createPeer, (message) => {
      const isChannel = message.type === "channel";
      this.#notify("peers", [message], isChannel ? (message.channel as Transferable) : undefined);
      if (isChannel) this.#flush();
    });
    // A worker ends with its page before it can send `bye`.
    this.#unwatchPage = watchPageEnd({ onEnd: () => this.#peers.destroyAll() });
    void started.hello.then((hello) => {
      if (!this.#worker || !canRun(hello)) return;
      this.#worker.onerror = null;
      this.#worker.onmessage = ({ data }: MessageEvent<Batch>) => this.#receive(data);
      this.#notify("open", [store]);
    });
  }

  /**
   * Undefined when the worker cannot run the engine, or has not started within `waitMs`; it is ended then.
   * `onUnusable` is called if the site's owner has to fix something.
   */
  async ready(waitMs: number, onUnusable?: (error: RivuletError) => void): Promise<CreateEngine | undefined> {
    const { url, hello } = this.#parts.started;
    void hello.then((received) => {
      if (received?.version !== MESSAGES_VERSION) onUnusable?.(unusable(url, received));
    });
    if (!canRun(await resultWithin(waitMs, hello))) return void this.end();
    return (settings, listener) => {
      this.#listener = listener;
      this.#notify("create", [settings]);
      return this;
    };
  }

  async load(content: ContentId, geometry: Geometry): Promise<WorkerContent> {
    const loaded = new WorkerContent({
      content,
      geometry,
      notify: this.#notify,
      call: this.#call,
      input: this.input,
      peers: () => this.peers(),
      onClose: () => this.#contents.delete(content),
    });
    await loaded.load();
    this.#contents.set(content, loaded);
    // The worker has not looked for its peers yet.
    this.#status = { ...this.#status, hasPeers: this.#status.hasPeers || undefined };
    return loaded;
  }

  readonly input = (input: Input): void => {
    if (input.type === "wanted")
      this.#wants.set(input.want.want, { delivered: 0, consumed: input.want.start });
    else if (input.type === "want-cancelled") this.#wants.delete(input.want);
    else if (input.type === "consumed") {
      const want = this.#wants.get(input.want);
      if (!want || input.position < Math.min(want.delivered, want.consumed + CONSUMED_STEP_BYTES)) return;
      want.consumed = input.position;
    }
    this.#notify(
      "input",
      [encodeErrors(input)],
      input.type === "origin-piece" ? bufferOf(input.data) : undefined,
    );
  };

  get hasPeers(): boolean | undefined {
    return this.#isAllowed && this.#status.hasPeers;
  }

  peers(): readonly PeerReport[] {
    return this.#isAllowed ? this.#status.peers : [];
  }

  flush(): Promise<void> {
    return this.#call("flush", []).catch(() => undefined);
  }

  async close(): Promise<void> {
    this.#listener = undefined;
    await within(
      LAST_WRITES_MS,
      this.#call("close", []).catch(() => undefined),
    );
    if (this.#peers.size === 0) return this.end();
    this.#peersGone = deferred();
    void within(BYE_MS, this.#peersGone.promise).then(() => this.end());
  }

  /** Ends the worker immediately. */
  end(): void {
    this.#worker?.terminate();
    this.#worker = undefined;
    this.#unwatchPage();
    this.#peers.destroyAll();
    this.#calls.rejectAll(ended());
  }

  readonly #notify: Notify = (name, args, transfer) => this.#send({ name, args }, transfer);

  readonly #call: Call = (name, args, transfer) => {
    if (!this.#worker) return Promise.reject(ended());
    return this.#calls.start((id) => this.#send({ id, name, args }, transfer));
  };

  /** In a microtask, together with what else is sent until then. */
  #send(message: ToWorker, transfer?: Transferable): void {
    if (this.#messages.push(message) === 1) queueMicrotask(() => this.#flush());
    if (transfer) this.#transfer.push(transfer);
  }

  #flush(): void {
    const [messages, transfer] = [this.#messages, this.#transfer];
    this.#messages = [];
    this.#transfer = [];
    if (messages.length > 0) this.#worker?.postMessage(messages, transfer);
  }

  #receive({ status, chunkBytes, messages }: Batch): void {
    this.#status = status;
    if (chunkBytes > 0) this.#listener?.onChunk(chunkBytes);
    for (const message of messages) this.#handle(decodeErrors(message));
  }

  #handle(message: FromWorker): void {
    switch (message.type) {
      case "effect":
        return this.#perform(message.effect);
      case "peers":
        if (this.#worker) this.#peers.receive(message.message);
        if (this.#peers.size === 0) this.#peersGone?.resolve();
        return;
      case "ping":
        return this.#notify("pong", []);
      case "problem":
        return this.#parts.problem(message.error);
      case "result":
        if (message.error) return this.#calls.reject(message.id, message.error);
        return this.#calls.resolve(message.id, message.result);
      case "pieces":
        return this.#contents.get(message.content)?.lost(message.lost, message.first);
      default:
        return message satisfies never;
    }
  }

  #perform(effect: PageEffect): void {
    if (effect.type === "event" && effect.event.type === "piece")
      this.#contents.get(effect.event.content)?.got(effect.event.piece);
    const want = effect.type === "deliver" && this.#wants.get(effect.want);
    if (want) want.delivered = effect.end;
    this.#listener?.perform(effect);
  }
}

function canRun(hello: WorkerHello | undefined): boolean {
  return hello?.version === MESSAGES_VERSION && hello.hasChannels;
}

/** The bytes that the page gives the engine are its own to give away. */
function bufferOf(bytes: object): Transferable {
  return (bytes as Uint8Array).buffer as ArrayBuffer;
}

function ended(): RivuletError {
  return new RivuletError("destroyed", "Rivulet was destroyed.");
}

function unusable(url: string, hello: WorkerHello | undefined): RivuletError {
  return new RivuletError(
    "worker-unavailable",
    `The engine runs in the page, because ${url} ${hello ? "is from another release" : "does not run as a worker"}. Serve rivulet-worker.js of ${VERSION} from the page's own origin, and if you use a CSP, allow it in worker-src and \`rivulet\` in trusted-types.`,
  );
}
