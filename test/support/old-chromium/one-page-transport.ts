import type { ConnectionTransport } from "puppeteer-core";
import type { WebSocket } from "ws";

const SESSION = "page";
const CONTEXT = "context";

interface Command {
  readonly id: number;
  readonly method: string;
  readonly params?: { readonly browserContextId?: string };
  readonly sessionId?: string;
}

interface Reply {
  readonly result?: unknown;
  readonly error?: { readonly message: string };
}

/**
 * Lets Puppeteer drive a single page's DevTools socket. Qt WebEngine cannot make contexts or pages, so the browser's side of the
 * protocol is played here: the first new page is the one that exists. Workers are not attached.
 */
export class OnePageTransport implements ConnectionTransport {
  onmessage?: (message: string) => void;
  onclose?: () => void;
  readonly #socket: WebSocket;
  readonly #targetId: string;
  readonly #end: () => Promise<void>;
  /** By the ids of `sendToPage`, which are negative, unlike Puppeteer's. */
  readonly #waiting = new Map<number, (reply: Reply) => void>();
  #lastId = 0;
  #isTaken = false;

  /** `end` ends the browser, which is how its page or context is closed. */
  constructor(socket: WebSocket, targetId: string, end: () => Promise<void>) {
    this.#socket = socket;
    this.#targetId = targetId;
    this.#end = end;
    socket.on("message", (data) => {
      const message = JSON.parse(String(data));
      if (message.id < 0) this.#waiting.get(message.id)?.(message);
      else this.#emit({ ...message, sessionId: SESSION });
    });
    socket.on("close", () => {
      for (const settle of this.#waiting.values()) settle({ error: { message: "The browser has ended." } });
      this.#emit({ method: "Target.detachedFromTarget", sessionId: "tab", params: { sessionId: SESSION } });
      this.#emit({ method: "Target.detachedFromTarget", params: { sessionId: "tab" } });
    });
    socket.on("error", () => undefined);
  }

  send(message: string): void {
    const { sessionId, ...command }: Command = JSON.parse(message);
    if (sessionId === SESSION && !command.method.startsWith("Target.")) {
      this.#socket.send(JSON.stringify(command));
      return;
    }
    this.#asBrowser(command).then(
      (result) => this.#emit({ id: command.id, sessionId, result }),
      ({ message }: Error) => this.#emit({ id: command.id, sessionId, error: { message } }),
    );
  }

  async sendToPage<Result>(method: string, params: object = {}): Promise<Result> {
    const id = --this.#lastId;
    const { result, error } = await new Promise<Reply>((resolve) => {
      this.#waiting.set(id, resolve);
      this.#socket.send(JSON.stringify({ id, method, params }), (error) => error && resolve({ error }));
    });
    this.#waiting.delete(id);
    if (error) throw new Error(`${method}: ${error.message}`);
    return result as Result;
  }

  close(): void {
    this.#socket.terminate();
    this.onclose?.();
  }

  async #asBrowser({ method, params }: Command): Promise<object> {
    const targetId = this.#targetId;
    switch (method) {
      case "Target.setDiscoverTargets":
      case "Target.setAutoAttach":
      case "Runtime.runIfWaitingForDebugger":
        return {};
      case "Target.getBrowserContexts":
        return { browserContextIds: [] };
      case "Target.createBrowserContext":
        return { browserContextId: CONTEXT };
      case "Target.createTarget":
        this.#attach(params?.browserContextId);
        return { targetId };
      case "Target.closeTarget":
      case "Target.disposeBrowserContext":
      case "Browser.close":
        await this.#end();
        return {};
      default:
        throw new Error(`Old Chromium has no ${method}. Send a page's commands with the browser's \`send\`.`);
    }
  }

  /** Puppeteer expects each page inside a tab. */
  #attach(browserContextId: string | undefined): void {
    if (this.#isTaken) throw new Error("Old Chromium has one page. Launch another browser.");
    this.#isTaken = true;
    const target = { title: "", url: "about:blank", attached: true, browserContextId };
    const method = "Target.attachedToTarget";
    const tab = { ...target, type: "tab", targetId: "tab" };
    const page = { ...target, type: "page", targetId: this.#targetId };
    this.#emit({ method, params: { sessionId: "tab", targetInfo: tab } });
    this.#emit({ method, sessionId: "tab", params: { sessionId: SESSION, targetInfo: page } });
  }

  /** Each message in a task of its own, as from a socket. */
  #emit(message: object): void {
    setImmediate(() => this.onmessage?.(JSON.stringify(message)));
  }
}
