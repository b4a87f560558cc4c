import type { TestContext } from "node:test";
import type { LeaderTab } from "#sdk/page/tabs/leader-tab.ts";
import { RemoteFetchClient, RemoteFetchServer } from "#sdk/page/tabs/remote-fetch.ts";
import type { OriginRequests } from "#sdk/page/tabs/tab-role.ts";
import type {
  PageMessage,
  ServiceWorkerMessage,
  ToServiceWorker,
} from "#sdk/site/service-worker/messages.ts";
import { ServiceWorkerClient } from "#sdk/site/service-worker-client.ts";
import { useVirtualTime } from "../client/virtual-time.ts";
import { VIDEO } from "./browser.ts";
import type { FakeEngine } from "./fake-engine.ts";

export const WORKER_URL = "https://site.example/rivulet-sw.js";

export class FakeRegistration extends EventTarget {
  installing: object | null = null;
  waiting: object | null = null;
  active: object | null = null;
}

/** `navigator.serviceWorker` of a page, and the messages that the page sent to the worker. */
export class FakeContainer extends EventTarget {
  readonly sent: ToServiceWorker[] = [];
  /** The ports that were sent with messages. */
  readonly ports: MessagePort[] = [];
  /** What the page reported about its players. */
  readonly playing: string[] = [];
  readonly registered: string[] = [];
  readonly scopes: string[] = [];
  /** What is registered for the page already. */
  registration: FakeRegistration | undefined;
  started = false;
  controller: FakeContainer["worker"] | null = null;
  refusal: Error | undefined;
  readonly worker = {
    scriptURL: WORKER_URL,
    /** Whether a worker with another name includes Rivulet's. */
    isOurs: false,
    postMessage: (message: ToServiceWorker, transfer: readonly MessagePort[] = []) => {
      if (message.rivulet === "here") {
        if (this.worker.isOurs) transfer[0]?.postMessage("here");
        return;
      }
      if (message.rivulet === "playing") return void this.playing.push(...message.media);
      this.sent.push(structuredClone(message));
      this.ports.push(...transfer);
    },
  };
  readonly ready = Promise.resolve({ active: this.worker });

  async register(url: string, { scope }: { readonly scope: string }): Promise<FakeRegistration> {
    this.registered.push(url);
    this.scopes.push(scope);
    if (this.refusal) throw this.refusal;
    return new FakeRegistration();
  }

  async getRegistration() {
    return this.registration;
  }

  startMessages(): void {
    this.started = true;
  }

  /** A worker takes control of the page, the first or another one. */
  control(): void {
    this.controller = this.worker;
    this.dispatchEvent(new Event("controllerchange"));
  }

  emitMessage(data: unknown): void {
    this.dispatchEvent(Object.assign(new Event("message"), { data }));
  }

  get types(): string[] {
    return this.sent.map(({ rivulet }) => rivulet);
  }
}

export const MANIFEST = "https://site.example/rivulet.json";

/** A page that registers a worker, and a function that makes it lead. */
export function linkedPage(
  t: TestContext,
  {
    keep = false,
    isGuarded = false,
    controlled = true,
    refusal = "",
    url = WORKER_URL,
    container = new FakeContainer(),
  } = {},
) {
  useVirtualTime(t);
  const page = { location: new URL("https://site.example/shop/page.html"), document: new EventTarget() };
  for (const [name, value] of Object.entries(page))
    Object.defineProperty(globalThis, name, { value, configurable: true });
  t.after(() => {
    for (const name of Object.keys(page)) Reflect.deleteProperty(globalThis, name);
  });
  if (controlled) container.controller = container.worker;
  if (refusal) container.refusal = new DOMException(refusal, "SecurityError");
  const complaints: string[] = [];
  t.mock.method(console, "error", (text: string) => complaints.push(text));
  const workerClient = new ServiceWorkerClient({
    container: container as unknown as ServiceWorkerContainer,
    url,
    manifest: MANIFEST,
    mayStore: keep,
    isGuarded,
    startedMedia: () => [VIDEO],
  });
  const stops: (() => void)[] = [];
  t.after(() => {
    for (const stop of stops) stop();
    for (const port of container.ports) port.close();
  });
  return {
    container,
    workerClient,
    complaints,
    lead(engine: FakeEngine, originRequests: Pick<OriginRequests, "has"> = { has: () => false }) {
      const tab = {
        engine,
        answerer: (...parts: ConstructorParameters<typeof RemoteFetchServer>) =>
          new RemoteFetchServer(...parts),
        started: engine.ready.catch(() => undefined),
        get state() {
          return engine.state;
        },
      };
      const stop = workerClient.lead(tab as unknown as LeaderTab, originRequests as OriginRequests);
      stops.push(stop);
      return stop;
    },
  };
}

/** The worker's end of a port. */
export function workerEnd(port: MessagePort) {
  const post = (message: ServiceWorkerMessage) => port.postMessage(message);
  const client = new RemoteFetchClient({ post });
  const hasPeers: (boolean | undefined)[] = [];
  const available: string[] = [];
  port.onmessage = ({ data }: MessageEvent<PageMessage>) => {
    if (data.type === "has-peers") hasPeers.push(data.hasPeers);
    else if (data.type === "available") available.push(data.availability);
    else client.receive(data);
  };
  /** `hasPeers`: what the page reported about other viewers. */
  return { client, post, hasPeers, available };
}
