import { html } from "../../../platform/dom.ts";
import type { SentShare } from "../../browser/api.ts";
import type { ShareProgress } from "../../transfer/share.ts";
import { FilesView } from "../files/files-view.ts";
import { ratioOf } from "../format.ts";
import { button } from "../parts/button.ts";
import { ICON } from "../parts/icon.ts";
import { PeopleView } from "../parts/people-view.ts";
import type { Roster } from "../parts/roster.ts";
import { StateView } from "../parts/state-view.ts";
import { shareTitle } from "../share-title.ts";
import type { ScreenContext } from "../sharing.ts";
import type { Translate } from "../texts.ts";
import type { CodeView } from "./code-view.ts";
import { LinkView } from "./link-view.ts";
import { qrCode } from "./qr-code.ts";
import { senderWords } from "./sender-words.ts";

export interface SendingViewOptions {
  readonly share: SentShare;
  readonly hasPassword: boolean;
  readonly link: string;
  readonly code: CodeView;
  readonly roster: Roster;
  readonly stop: () => void;
  /** Back to the same files, to make a new link for them. */
  readonly sendAgain: () => void;
  readonly sendOther: () => void;
}

/** A share that is open at its sender: the link, who gets it, and what it is. */
export class SendingView {
  readonly element: HTMLElement;
  readonly #text: Translate;
  readonly #side: HTMLElement;
  readonly #state: StateView;
  readonly #link: LinkView;
  readonly #people: PeopleView;
  readonly #files: FilesView;
  readonly #keepOpen: HTMLElement;
  readonly #stop: HTMLButtonElement;
  readonly #again: HTMLButtonElement;

  constructor(context: ScreenContext, options: SendingViewOptions) {
    const { text, announcer } = context;
    const { share, link, hasPassword, code, roster } = options;
    this.#text = text;
    this.#people = new PeopleView(text, roster);
    this.#keepOpen = html("p", { class: "keep-open" }, text("send.keepOpen"));
    this.#state = new StateView(announcer, text("send.reading"));
    this.#link = new LinkView(context, { link, hasPassword, title: shareTitle(text, share.files) });
    this.#files = new FilesView(share.files, { text, marksComplete: false });
    this.#stop = button(text("send.stop"), { icon: ICON.cross }, options.stop);
    this.#again = button(text("send.again"), { kind: "primary" }, options.sendAgain);
    const buttons = html(
      "div",
      { class: "buttons" },
      this.#stop,
      this.#again,
      button(text("send.other"), {}, options.sendOther),
    );
    this.#state.element.append(this.#keepOpen, buttons);
    const caption = html("figcaption", { class: "hint" }, text("link.scan"));
    const qr = html("figure", { part: "qr-code" }, qrCode(link, text("link.qr")), caption);
    this.#side = html("div", { class: "side card-box handover", part: "card handover" }, code.element, qr);
    this.element = html(
      "div",
      { class: "share-open" },
      this.#link.element,
      this.#state.element,
      this.#side,
      html("div", { class: "main-column" }, this.#people.element, this.#files.element),
    );
  }

  focus(): void {
    this.#link.focus();
  }

  /** For who has stopped it: the button that was pressed is gone. */
  focusAgain(): void {
    this.#again.focus();
  }

  show(progress: ShareProgress): void {
    const isHashing = progress.state === "hashing";
    const isOver = progress.state === "stopped" || progress.state === "failed";
    const words = senderWords(this.#text, progress);
    this.#state.show(words, isHashing ? ratioOf(progress.doneBytes, progress.totalBytes) : undefined);
    this.#people.show(progress.peers);
    this.#files.show(progress.fileDoneBytes);
    this.element.classList.toggle("over", isOver);
    this.#stop.hidden = isOver;
    this.#again.hidden = !isOver;
    this.#keepOpen.hidden = isOver;
    // A link that leads nowhere should not be handed on.
    this.#side.hidden = isOver;
    this.#link.element.hidden = isOver;
    this.#people.element.hidden = isOver;
  }
}
