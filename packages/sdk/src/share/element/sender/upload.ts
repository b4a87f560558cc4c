import { setChildren } from "../../../platform/dom.ts";
import type { SentShare } from "../../browser/api.ts";
import { withToken } from "../../transfer/link-url.ts";
import { confirmAction } from "../parts/confirm-dialog.ts";
import { DrawPace } from "../parts/draw-pace.ts";
import { Roster } from "../parts/roster.ts";
import { ShareTroubles } from "../parts/share-troubles.ts";
import { troubleNamed, troubleOf } from "../parts/trouble-words.ts";
import { UnloadWarning } from "../parts/unload-warning.ts";
import type { ScreenContext } from "../sharing.ts";
import { CodeView } from "./code-view.ts";
import { SendingView, type SendingViewOptions } from "./sending-view.ts";

interface UploadOptions {
  readonly share: SentShare;
  /** The page that its link opens. */
  readonly page: URL;
  readonly hasPassword: boolean;
  /** The share has stopped, and the user wants to choose files: the same ones again, or others. */
  readonly onLeft: (keepsFiles: boolean) => void;
}

/** Shows an open share to its sender, and stops it on request. */
export class Upload {
  readonly #context: ScreenContext;
  readonly #share: SentShare;
  readonly #troubles: ShareTroubles;
  readonly #parts: SendingViewOptions;
  readonly #warning = new UnloadWarning();
  readonly #pace = new DrawPace(() => this.#draw());
  #view: SendingView;

  constructor(context: ScreenContext, { share, page, hasPassword, onLeft }: UploadOptions) {
    const { root, text, sharing, settings } = context;
    const stopAnd = (next: () => void) => async (): Promise<void> => {
      if (!(await this.#mayStop())) return;
      await this.stop();
      next();
    };
    this.#context = context;
    this.#share = share;
    this.#troubles = new ShareTroubles(text);
    this.#parts = {
      share,
      link: withToken(page.href, sharing.readShareLink(share.link).token),
      hasPassword,
      code: new CodeView(context, page, async () => sharing.offerCode(share.link, await settings())),
      roster: new Roster(text, "sender"),
      stop: stopAnd(() => {
        this.#pace.now();
        this.#view.focusAgain();
      }),
      sendAgain: stopAnd(() => onLeft(true)),
      sendOther: stopAnd(() => onLeft(false)),
    };
    this.#view = new SendingView(context, this.#parts);
    context.events.watch(share, "sender");
    share.on("progress", () => this.#pace.request());
    share.on("problem", ({ error }) => {
      // The headline shows a failure.
      if (error !== share.progress.error) this.#troubles.show(troubleOf(text, error));
    });
    this.#pace.now();
    setChildren(root, this.#troubles.element, this.#view.element);
    this.#view.focus();
    if (root.getBoundingClientRect().top < 0) root.scrollIntoView();
  }

  /** Empty once it leads nowhere. */
  get link(): string {
    const { state } = this.#share.progress;
    return state === "stopped" || state === "failed" ? "" : this.#parts.link;
  }

  redraw(): void {
    this.#view = new SendingView(this.#context, this.#parts);
    this.#parts.code.redraw();
    this.#pace.now();
    setChildren(this.#context.root, this.#troubles.element, this.#view.element);
  }

  /** Whether a link in the address bar may take this share's place. Its own never does. */
  async mayOpen({ isOwn }: { readonly isOwn: boolean }): Promise<boolean> {
    const { text } = this.#context;
    if (!isOwn) return this.link === "" || this.#confirm(text("send.confirmLink"));
    this.#troubles.show(troubleNamed(text, "own-link"));
    return false;
  }

  async stop(): Promise<void> {
    this.#parts.code.close();
    await this.#share.stop();
    this.#pace.stop();
    this.#warning.set(false);
    this.#context.events.ended("stopped");
  }

  /** Asks for confirmation while a receiver is incomplete. */
  async #mayStop(): Promise<boolean> {
    const count = this.#share.progress.peers.filter(({ complete }) => complete < 1).length;
    return (
      count === 0 || this.link === "" || this.#confirm(this.#context.text("send.confirmText", { count }))
    );
  }

  #confirm(consequence: string): Promise<boolean> {
    const { root, text } = this.#context;
    return confirmAction(root, {
      title: text("send.confirmTitle"),
      text: consequence,
      yes: text("send.confirmYes"),
      no: text("send.confirmNo"),
    });
  }

  #draw(): void {
    const { progress } = this.#share;
    this.#view.show(progress);
    this.#troubles.showServer(progress);
    if (this.link === "") this.#parts.code.close();
    // Also before anybody has connected: the link may be on its way.
    this.#warning.set(this.link !== "");
  }
}
