import { formatBytes } from "../../../base/bytes.ts";
import { html, setChildren, setText } from "../../../platform/dom.ts";
import type { ReceivedShare } from "../../browser/api.ts";
import type { ShareProgress } from "../../transfer/share.ts";
import { totalBytesOf } from "../files/file-tree.ts";
import { FilesView } from "../files/files-view.ts";
import { joinFacts, ratioOf } from "../format.ts";
import { button } from "../parts/button.ts";
import { ICON } from "../parts/icon.ts";
import { PeopleView } from "../parts/people-view.ts";
import type { Roster } from "../parts/roster.ts";
import { StateView } from "../parts/state-view.ts";
import { streamsPicture } from "../parts/streams-picture.ts";
import type { TroubleList } from "../parts/trouble-list.ts";
import { shareTitle } from "../share-title.ts";
import type { ScreenContext } from "../sharing.ts";
import { LOOKING_IS_LONG_MS, receiverWords } from "./receiver-words.ts";
import { SaveView } from "./save-view.ts";
import { sendOwnLink } from "./send-own-link.ts";

export interface ReceivingViewOptions {
  readonly share: ReceivedShare;
  readonly troubles: TroubleList;
  readonly roster: Roster;
  readonly onSaving: () => void;
  readonly discard: () => void;
  /** Asks for the password again; undefined for a link without one. */
  readonly retype: (() => void) | undefined;
}

/** An open share at a receiver: the files, their progress, and where to save them. */
export class ReceivingView {
  readonly element: HTMLElement;
  readonly #context: ScreenContext;
  readonly #options: ReceivingViewOptions;
  readonly #offer: HTMLElement;
  readonly #state: StateView;
  readonly #saving = html("div");
  readonly #again: HTMLButtonElement;
  readonly #retype: HTMLButtonElement | undefined;
  readonly #people: PeopleView;
  readonly #list = html("div");
  #save: SaveView | undefined;
  #files: FilesView | undefined;
  #isAccepted = false;

  constructor(context: ScreenContext, options: ReceivingViewOptions) {
    const { text, announcer, restart } = context;
    this.#context = context;
    this.#options = options;
    this.#offer = html("p", { class: "offer" }, text("offer.intro"));
    this.#people = new PeopleView(text, options.roster);
    this.#state = new StateView(announcer, text("receive.progress"), this.#offer);
    this.#again = button(text("common.retry"), { kind: "primary" }, restart);
    this.#state.element.prepend(streamsPicture(true));
    this.#retype = options.retype && button(text("password.retype"), {}, options.retype);
    this.#state.element.append(this.#saving, this.#again);
    if (this.#retype) this.#state.element.append(this.#retype);
    const ends = html(
      "div",
      { class: "ends" },
      button(text("delete.button"), { kind: "quiet", icon: ICON.cross }, options.discard),
      sendOwnLink(context, "quiet"),
    );
    this.element = html(
      "div",
      { class: "share-open receiving" },
      this.#state.element,
      html("div", { class: "main-column" }, this.#list),
      html("div", { class: "side" }, this.#people.element, ends),
    );
  }

  focus(): void {
    this.#state.focus();
  }

  get isSaving(): boolean {
    return this.#save?.isSaving ?? false;
  }

  get automaticDownload(): Promise<void> | undefined {
    return this.#save?.automaticDownload;
  }

  /** The user has just accepted the files, rather than on an earlier visit. */
  setAccepted(): void {
    this.#isAccepted = true;
  }

  show(progress: ShareProgress, lookingMs: number): void {
    const { state, error, doneBytes, totalBytes, fileDoneBytes, peers } = progress;
    if (!this.#files && this.#options.share.files.length > 0) this.#showFiles();
    const isOver = state === "failed" || state === "stopped";
    const isMeasured = this.#files !== undefined && state !== "looking";
    // After "Accept", the state stays `looking` while the disk is prepared.
    const shown =
      this.#isAccepted && state === "looking" ? { ...progress, state: "receiving" as const } : progress;
    const words = receiverWords(this.#context.text, shown, {
      lookingMs,
      hasPassword: this.#retype !== undefined,
    });
    this.#state.show(words, isMeasured ? ratioOf(doneBytes, totalBytes) : undefined);
    this.#people.show(peers);
    this.#files?.show(fileDoneBytes);
    const isAll = this.#files !== undefined && doneBytes >= totalBytes && state !== "checking";
    const lacksSome = isOver && fileDoneBytes.length > 1 && error?.code === "files-missing";
    this.#save?.show(isAll ? "all" : lacksSome ? "some" : isOver ? "nothing" : "not yet");
    this.#again.hidden = !isOver;
    // A peer that does not respond may have another password.
    if (this.#retype) this.#retype.hidden = shown.state !== "looking" || lookingMs < LOOKING_IS_LONG_MS;
    this.element.classList.toggle("alone", this.#files === undefined);
  }

  #showFiles(): void {
    const { text } = this.#context;
    const { share, troubles, onSaving } = this.#options;
    const save = new SaveView(this.#context, { share, troubles, onSaving, isAutomatic: this.#isAccepted });
    this.#save = save;
    this.#files = new FilesView(share.files, {
      text,
      marksComplete: true,
      download: share.files.length > 1 ? ({ index }) => void save.downloadFile(index) : undefined,
    });
    setText(this.#offer, joinFacts([shareTitle(text, share.files), formatBytes(totalBytesOf(share.files))]));
    setChildren(this.#saving, save.element);
    setChildren(this.#list, this.#files.element);
  }
}
