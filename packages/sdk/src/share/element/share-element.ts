import { attempt } from "../../base/attempt.ts";
import { html, setChildren } from "../../platform/dom.ts";
import { badOption } from "../../platform/option-rules.ts";
import type { Shareable } from "../browser/api.ts";
import { withoutToken, withToken } from "../transfer/link-url.ts";
import type { ShareElement, ShareElementOptions } from "./api.ts";
import { ElementTexts } from "./element-texts.ts";
import { linkInAddressBar, linkPage } from "./page-links.ts";
import { Announcer } from "./parts/announcer.ts";
import { troubleCard } from "./parts/trouble-list.ts";
import { browserTrouble, troubleOf } from "./parts/trouble-words.ts";
import { Receiver } from "./receiver/receiver.ts";
import { Sender } from "./sender/sender.ts";
import { readSettings, serverOf } from "./settings.ts";
import type { Screen, ScreenContext, Sharing } from "./sharing.ts";
import { addStyles } from "./styles/index.ts";
import type { ShareTexts } from "./texts.ts";
import { TransferEvents } from "./transfer-events.ts";

const NAME = "rivulet-share";

/** Defines `<rivulet-share>`, unless another copy of the script has. */
export function defineShareElement(sharing: Sharing): void {
  if (!customElements.get(NAME)) customElements.define(NAME, elementClass(sharing));
}

function elementClass(sharing: Sharing): CustomElementConstructor {
  const connected = new Set<ShareElement>();
  const tokenOf = (link: string): string => attempt(() => sharing.readShareLink(link).token) ?? link;
  const holderOf = (link: string): ShareElement | undefined =>
    [...connected].find((element) => tokenOf(element.link) === tokenOf(link));

  let changing: Promise<unknown> = Promise.resolve();
  /** The screens of all elements change one after the other: a share must release its disk before it is opened again. */
  const inTurn = <Result>(step: () => Promise<Result> | Result): Promise<Result> => {
    const result = changing.then(step);
    changing = result.catch(() => undefined);
    return result;
  };

  return class extends HTMLElement implements ShareElement {
    readonly #root = html("div");
    readonly #announcer = new Announcer();
    readonly #events = new TransferEvents(this);
    readonly #elementTexts = new ElementTexts(this);
    readonly #observer = new MutationObserver(() => this.#refresh());
    #texts: ShareTexts | undefined;
    #options: ShareElementOptions | undefined;
    #screen: Screen | undefined;
    /** The server and token that the screen knows of. */
    #server = "";

    constructor() {
      super();
      const shadow = this.attachShadow({ mode: "open" });
      addStyles(shadow);
      const root = html("div", { class: "root" }, this.#root, this.#announcer.element);
      shadow.append(html("div", { class: "frame" }, root));
      // What a page has set before this script ran would hide the accessors.
      for (const name of ["texts", "options"] as const) {
        const value = this[name];
        delete (this as ShareElement)[name];
        Object.assign(this, { [name]: value });
      }
    }

    get texts(): ShareTexts | undefined {
      return this.#texts;
    }

    set texts(texts: ShareTexts | undefined) {
      this.#texts = texts;
      this.#refresh();
    }

    get options(): ShareElementOptions | undefined {
      return this.#options;
    }

    set options(options: ShareElementOptions | undefined) {
      this.#options = options;
      this.#refresh();
    }

    get running(): boolean {
      return this.#screen?.isRunning ?? false;
    }

    get link(): string {
      return this.#screen?.link ?? "";
    }

    async addFiles(files: Iterable<Shareable>): Promise<void> {
      if (!files?.[Symbol.iterator]) throw badOption("addFiles() takes an array of files, or a FileList.");
      // A FileList is emptied when its input is reset.
      const chosen = Array.isArray(files) ? files : [...files];
      const screen = await inTurn(() => this.#screen);
      if (screen instanceof Sender && !screen.isBusy) return void (await screen.add(chosen));
      throw badOption(
        screen
          ? "<rivulet-share> cannot take files while it has a link. Call stop() first."
          : "<rivulet-share> cannot take files: it is not in a document, or this browser cannot share.",
      );
    }

    stop(): Promise<void> {
      return this.#navigate(undefined);
    }

    connectedCallback(): void {
      connected.add(this);
      const attributeFilter = ["signal", "token", "lang"];
      this.#observer.observe(this, { attributeFilter, childList: true, characterData: true, subtree: true });
      this.#observer.observe(document.documentElement, { attributeFilter: ["lang"] });
      addEventListener("hashchange", this.#onHashChange);
      void inTurn(async () => {
        // The parser adds the children later, and the page's scripts may still set properties.
        await whenParsed();
        if (!this.isConnected) return;
        // It was only moved, perhaps below another `lang`.
        if (this.#screen) return this.#refresh();
        const link = linkInAddressBar(sharing);
        this.#start(holderOf(link) ? "" : link);
      });
    }

    disconnectedCallback(): void {
      connected.delete(this);
      removeEventListener("hashchange", this.#onHashChange);
      this.#observer.disconnect();
      // An element that was only moved is connected again by then.
      void inTurn(() => (this.isConnected ? undefined : this.#stop()));
    }

    readonly #onHashChange = ({ oldURL }: HashChangeEvent): void =>
      void inTurn(async () => {
        const screen = this.#screen;
        const link = linkInAddressBar(sharing);
        if (!screen) return;
        if (link === "") {
          // Other anchors and routes change nothing, and none ends a download.
          const isBack =
            screen instanceof Receiver && oldURL === screen.link && location.href === withoutToken(oldURL);
          if (isBack && !screen.isRunning) await this.#show("");
          return;
        }
        const holder = holderOf(link);
        if (holder && (holder !== this || (screen instanceof Receiver && screen.isOpen))) return;
        if (screen instanceof Sender && !(await screen.mayOpen({ isOwn: holder === this })))
          return returnTo(withoutToken(oldURL));
        await this.#show(link);
      });

    /** Applies attributes and properties that have changed. */
    #refresh(): void {
      void inTurn(() => {
        const screen = this.#screen;
        if (!screen) return;
        const focused = document.activeElement;
        if (this.#elementTexts.update()) screen.redraw();
        const server = serverOf(this);
        if (server !== this.#server && screen instanceof Receiver) screen.reconnect();
        this.#server = server;
        // A new screen takes the focus, here from the page's language menu.
        if (focused instanceof HTMLElement && focused !== document.activeElement) focused.focus();
      });
    }

    /** Receives a token, or sends without one. The address bar follows, so that a reload resumes. */
    #navigate(token: string | undefined): Promise<void> {
      return inTurn(async () => {
        const link = token === undefined ? "" : withToken(location.href, token);
        // A share may have begun while a code was being checked.
        if (link && this.#screen instanceof Sender && !(await this.#screen.mayOpen({ isOwn: false }))) return;
        if (link !== "") history.pushState(history.state, "", link);
        else if (this.#screen instanceof Receiver && linkInAddressBar(sharing) === this.link)
          history.pushState(history.state, "", withoutToken(this.link));
        return this.#show(link);
      });
    }

    async #show(link: string): Promise<void> {
      await this.#stop();
      if (this.isConnected) this.#start(link);
    }

    async #stop(): Promise<void> {
      const screen = this.#screen;
      this.#screen = undefined;
      await screen?.stop();
      this.#events.ended("stopped");
    }

    /** `link` is the one to receive; empty to send. */
    #start(link: string): void {
      const { text } = this.#elementTexts;
      this.#elementTexts.update();
      this.#server = serverOf(this);
      const error = browserTrouble();
      if (error) {
        setChildren(this.#root, troubleCard(troubleOf(text, error)));
        if (link !== "") this.#events.opened(link);
        this.#events.error(error);
        return this.#events.ended("failed");
      }
      const context: ScreenContext = {
        root: this.#root,
        sharing,
        announcer: this.#announcer,
        events: this.#events,
        text,
        settings: () => readSettings(this),
        page: () => linkPage(this),
        restart: () => void inTurn(() => this.#show(link)),
        navigate: (token) => void this.#navigate(token),
      };
      const screen = link === "" ? new Sender(context) : new Receiver(context, link);
      this.#screen = screen;
      // Only now, because the page's listeners may read `link`.
      if (screen instanceof Receiver) screen.start();
    }
  };
}

/** A router has to hear of it. Without a route, a navigation would load the page again. */
function returnTo(url: string): void {
  if (url.includes("#")) location.replace(url);
  else history.replaceState(history.state, "", url);
}

/** Resolves after the page's deferred scripts and modules have run. */
function whenParsed(): Promise<unknown> {
  const [page] = performance.getEntriesByType("navigation") as PerformanceNavigationTiming[];
  const isParsed = document.readyState === "complete" || page?.domContentLoadedEventStart;
  if (isParsed) return Promise.resolve();
  return new Promise((resolve) => {
    document.addEventListener("DOMContentLoaded", resolve, { once: true });
    addEventListener("load", resolve, { once: true });
  });
}
