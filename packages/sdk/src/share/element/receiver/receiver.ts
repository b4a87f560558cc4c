import { html, setChildren } from "../../../platform/dom.ts";
import { button } from "../parts/button.ts";
import { buttonRow, endCard } from "../parts/end-card.ts";
import { ICON } from "../parts/icon.ts";
import { troubleCard } from "../parts/trouble-list.ts";
import { serverTroubleOf } from "../parts/trouble-words.ts";
import type { Screen, ScreenContext } from "../sharing.ts";
import { Download, type DownloadEnd } from "./download.ts";
import { passwordCard } from "./password-card.ts";
import { sendOwnLink } from "./send-own-link.ts";

/** The screen of someone who has opened a link: the password, the download, and how that ended. */
export class Receiver implements Screen {
  readonly link: string;
  readonly #context: ScreenContext;
  #download: Download | undefined;
  #password: string | undefined;
  /** What is shown in place of the download. */
  #card: { readonly make: () => HTMLElement; readonly isFailure: boolean } | undefined;

  constructor(context: ScreenContext, link: string) {
    this.#context = context;
    this.link = link;
  }

  get isRunning(): boolean {
    return this.#download?.isRunning ?? false;
  }

  /** False while it asks for a password, or shows how the download has ended. */
  get isOpen(): boolean {
    return !this.#card;
  }

  start(): void {
    const { events, sharing } = this.#context;
    events.opened(this.link);
    try {
      if (sharing.readShareLink(this.link).needsPassword) this.#askPassword(false);
      else this.#open(undefined);
    } catch (error) {
      this.#fail(error);
    }
  }

  redraw(): void {
    if (this.#card) setChildren(this.#context.root, this.#card.make());
    else this.#download?.redraw();
  }

  /** Tries again with another server or token, unless the sender was found without them. */
  reconnect(): void {
    if (this.#card?.isFailure) this.#context.restart();
    else if (!this.#card && this.#download?.isLooking) this.#open(this.#password);
  }

  async stop(): Promise<void> {
    await this.#download?.stop();
  }

  #askPassword(wasWrong: boolean): void {
    const { text, announcer } = this.#context;
    const complaint = (): string => (wasWrong ? text("password.wrong") : "");
    this.#showCard(() => passwordCard(text, complaint(), (password) => this.#open(password)));
    if (wasWrong) announcer.report(complaint());
  }

  #open(password: string | undefined): void {
    const { root, text } = this.#context;
    this.#card = undefined;
    this.#password = password;
    setChildren(root, html("p", { class: "opening" }, text("receive.opening")));
    this.#download = new Download(this.#context, {
      link: this.link,
      password,
      // The last attempt still has the disk.
      after: this.#download?.stop(),
      onEnd: (end) => this.#end(end),
    });
  }

  #end(end: DownloadEnd): void {
    const { text, restart, events } = this.#context;
    switch (end.type) {
      case "password":
        return this.#askPassword(end.wasWrong);
      case "failed":
        return this.#fail(end.error);
      case "declined":
      case "deleted": {
        const [title, detail, again] = ENDINGS[end.type];
        this.#showCard(() =>
          endCard(
            { icon: ICON.check, title: text(title), text: text(detail) },
            buttonRow(button(text(again), { kind: "primary" }, restart), sendOwnLink(this.#context, "plain")),
          ),
        );
        return events.ended(end.type === "declined" ? "declined" : "stopped");
      }
      default:
        return end satisfies never;
    }
  }

  #fail(error: unknown): void {
    const { text, restart, events } = this.#context;
    const make = (): HTMLElement => {
      const trouble = serverTroubleOf(text, error);
      const retry =
        trouble.code === "bad-link" ? [] : [button(text("common.retry"), { kind: "primary" }, restart)];
      return troubleCard(trouble, ...retry, sendOwnLink(this.#context, "plain"));
    };
    this.#showCard(make, true);
    events.failed(error);
  }

  #showCard(make: () => HTMLElement, isFailure = false): void {
    const card = make();
    this.#card = { make, isFailure };
    setChildren(this.#context.root, card);
    (card.querySelector("input") ?? card.querySelector("h2"))?.focus();
  }
}

const ENDINGS = {
  declined: ["offer.declined", "offer.declinedDetail", "offer.reopen"],
  deleted: ["delete.done", "delete.doneDetail", "delete.again"],
} as const;
