import type { Pages } from "./leaders.ts";
import type { StreamingPage } from "./native-streams.ts";

/** The parts of `ServiceWorkerGlobalScope` that are used, which TypeScript's types for pages lack. */
export interface ServiceWorkerScope {
  readonly location: Location;
  readonly clients: Omit<Pages, "get"> & {
    get(id: string): Promise<(StreamingPage & { readonly id: string }) | undefined>;
    claim(): Promise<void>;
    matchAll(options: { readonly type: "all" }): Promise<readonly { readonly url: string }[]>;
  };
  readonly registration: Pick<ServiceWorkerRegistration, "active" | "waiting" | "unregister">;
  skipWaiting(): Promise<void>;
  addEventListener(type: "install", listener: (event: InstallEvent) => void): void;
  addEventListener(type: "activate", listener: (event: ExtendableEvent) => void): void;
  addEventListener(type: "message", listener: (event: ClientMessage) => void): void;
  addEventListener(type: "fetch", listener: (event: FetchEvent) => void): void;
}

interface ExtendableEvent extends Event {
  waitUntil(promise: Promise<unknown>): void;
}

interface InstallEvent extends ExtendableEvent {
  /** Not in every browser. */
  addRoutes?(rules: readonly { readonly condition: object; readonly source: string }[]): Promise<void>;
}

interface ClientMessage extends ExtendableEvent {
  readonly data: unknown;
  readonly source: { readonly id: string } | null;
  readonly ports: readonly MessagePort[];
}

export interface FetchEvent extends ExtendableEvent {
  readonly request: Request;
  readonly clientId: string;
  readonly resultingClientId?: string;
  respondWith(response: Promise<Response>): void;
}
