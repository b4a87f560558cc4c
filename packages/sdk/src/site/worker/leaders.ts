import { MIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import { VERSION } from "../../base/version.ts";
import { deferred } from "../../client/waiting.ts";
import { RemoteFetchClient } from "../tabs/remote-fetch.ts";
import type { PageMessage, ToPage, WorkerMessage } from "./messages.ts";

/** The part of a worker's `Clients` that is used. */
export interface Pages {
  get(id: string): Promise<{ readonly id: string } | undefined>;
  matchAll(options: {
    readonly type: "window";
    readonly includeUncontrolled: boolean;
  }): Promise<readonly { readonly id: string; postMessage(message: ToPage): void }[]>;
}

/** The page that has the engine for a manifest. */
export interface Leader {
  readonly pageId: string;
  readonly port: MessagePort;
  readonly remote: RemoteFetchClient;
  /** Whether there are other viewers, connected or being dialled; undefined while that is not known. */
  company: boolean | undefined;
  /** Whether there were any since this page leads. */
  hadCompany: boolean;
  /** How often it did not reply in time, and whether it has not replied since. */
  silences: number;
  isSilent: boolean;
}

/** How often the worker checks whether a page that owes an answer is still open. */
const CHECK_PAGES_EVERY_MS = second / 4;

/** How much is kept for the next leader while there is none. */
const MAX_QUEUED_BYTES = 24 * MIB;
/** What a message without file contents counts as. */
const MESSAGE_BYTES = 256;

/** The leading page of each manifest. */
export class Leaders {
  readonly #pages: Pages;
  readonly #onCompany: (manifest: string, hadCompany: boolean) => void;
  readonly #leaders = new Map<string, Leader>();
  /** Messages for the next leader. */
  readonly #queue: [manifest: string, message: WorkerMessage, transfer: ArrayBuffer[]][] = [];
  #queuedBytes = 0;
  #change = deferred();
  #pageChecks: ReturnType<typeof setInterval> | undefined;

  /**
   * Asks all pages which one leads, since the worker may have been ended and started again. `onCompany` is called whenever a
   * leader knows whether there are other viewers.
   */
  constructor(pages: Pages, onCompany: (manifest: string, hadCompany: boolean) => void) {
    this.#pages = pages;
    this.#onCompany = onCompany;
    void pages.matchAll({ type: "window", includeUncontrolled: true }).then((open) => {
      for (const page of open) page.postMessage({ rivulet: "who" });
    });
  }

  get(manifest: string): Leader | undefined {
    return this.#leaders.get(manifest);
  }

  /** Settles when there is another leader, or one reports whether there are other viewers. */
  get changed(): Promise<void> {
    return this.#change.promise;
  }

  /**
   * A page leads from now on. `company`: null while it is not known. Pages of earlier releases do not send it, and are asked
   * for files in any case.
   */
  lead(manifest: string, pageId: string, port: MessagePort, company: boolean | null = true): void {
    this.#remove(manifest);
    const remote = new RemoteFetchClient({ post: (message) => port.postMessage(message) }, () => {
      leader.silences++;
      leader.isSilent = true;
    });
    const leader: Leader = {
      pageId,
      port,
      remote,
      company: undefined,
      hadCompany: false,
      silences: 0,
      isSilent: false,
    };
    const setCompany = (value: boolean | undefined) => {
      leader.company = value;
      leader.hadCompany ||= value === true;
      if (value !== undefined) this.#onCompany(manifest, leader.hadCompany);
    };
    port.onmessage = ({ data }: MessageEvent<PageMessage>) => {
      if (data.type === "taken") leader.isSilent = false;
      if (data.type !== "company") return remote.receive(data);
      setCompany(data.company);
      this.#announceChange();
    };
    this.#leaders.set(manifest, leader);
    setCompany(company ?? undefined);
    const serving: WorkerMessage = { type: "serving", version: VERSION };
    port.postMessage(serving);
    this.#queuedBytes = 0;
    for (const queued of this.#queue.splice(0)) this.#send(...queued);
    this.#announceChange();
  }

  /** A page has no engine any more. Its answers break off. */
  leave(manifest: string, pageId: string): void {
    if (this.#leaders.get(manifest)?.pageId === pageId) this.#remove(manifest);
  }

  /** Breaks off the answers of pages that are closed. Checks this for as long as requests are under way. */
  watchPages(): void {
    if (this.#pageChecks) return;
    const checks = setInterval(async () => {
      let isBusy = false;
      for (const [manifest, { remote, pageId }] of this.#leaders) {
        if (remote.pendingCount === 0) continue;
        isBusy = true;
        if (!(await this.#pages.get(pageId))) this.leave(manifest, pageId);
      }
      if (isBusy) return;
      clearInterval(checks);
      if (this.#pageChecks === checks) this.#pageChecks = undefined;
    }, CHECK_PAGES_EVERY_MS);
    this.#pageChecks = checks;
  }

  /** Gives the engine verified bytes that came from the network, from byte `offset` of the resource on. */
  adopt(
    manifest: string,
    { url, offset, bytes }: { readonly url: string; readonly offset: number; readonly bytes: Uint8Array },
  ): void {
    this.#send(manifest, { type: "adopt", url, offset, bytes }, [bytes.buffer as ArrayBuffer]);
  }

  /** Reports bytes that the worker read from the store itself. */
  used(manifest: string, used: Omit<Extract<WorkerMessage, { type: "used" }>, "type">): void {
    this.#send(manifest, { type: "used", ...used });
  }

  #announceChange(): void {
    this.#change.resolve();
    this.#change = deferred();
  }

  /** Sends to the leader, or to the next one when there is none. */
  #send(manifest: string, message: WorkerMessage, transfer: ArrayBuffer[] = []): void {
    const leader = this.#leaders.get(manifest);
    if (leader) return leader.port.postMessage(message, transfer);
    const bytes = transfer[0]?.byteLength ?? MESSAGE_BYTES;
    if (this.#queuedBytes + bytes > MAX_QUEUED_BYTES) return;
    this.#queuedBytes += bytes;
    this.#queue.push([manifest, message, transfer]);
  }

  #remove(manifest: string): void {
    const leader = this.#leaders.get(manifest);
    this.#leaders.delete(manifest);
    leader?.remote.close();
    leader?.port.close();
  }
}
