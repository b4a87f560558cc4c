import { formatBytes } from "../../../base/bytes.ts";
import { RivuletError } from "../../../base/errors.ts";
import { setChildren } from "../../../platform/dom.ts";
import type { ReceivedShare } from "../../browser/api.ts";
import { MEMORY_LIMIT_BYTES } from "../../browser/memory-sink.ts";
import type { SharedFile } from "../../format/file-stream.ts";
import { totalBytesOf } from "../files/file-tree.ts";
import { confirmAction } from "../parts/confirm-dialog.ts";
import { DrawPace } from "../parts/draw-pace.ts";
import { Roster } from "../parts/roster.ts";
import { ShareTroubles } from "../parts/share-troubles.ts";
import { troubleNamed, troubleOf } from "../parts/trouble-words.ts";
import { UnloadWarning } from "../parts/unload-warning.ts";
import type { ScreenContext } from "../sharing.ts";
import { hasDisk } from "./has-disk.ts";
import { offerView } from "./offer-view.ts";
import { LOOKING_IS_LONG_MS, titlePrefix } from "./receiver-words.ts";
import { ReceivingView } from "./receiving-view.ts";
import { TabTitle } from "./tab-title.ts";

export type DownloadEnd =
  | { readonly type: "password"; readonly wasWrong: boolean }
  | { readonly type: "failed"; readonly error: unknown }
  | { readonly type: "declined" }
  | { readonly type: "deleted" };

interface DownloadOptions {
  readonly link: string;
  readonly password: string | undefined;
  /** The share is opened when this has settled. */
  readonly after: Promise<void> | undefined;
  readonly onEnd: (end: DownloadEnd) => void;
}

/** One attempt to receive a link: it finds the sender, asks the user, and shows the progress. */
export class Download {
  readonly #context: ScreenContext;
  readonly #options: DownloadOptions;
  readonly #troubles: ShareTroubles;
  readonly #roster: Roster;
  readonly #warning = new UnloadWarning();
  readonly #title = new TabTitle();
  readonly #pace = new DrawPace(() => this.#draw());
  readonly #hasDisk = hasDisk();
  readonly #openedAt = performance.now();
  /** Undefined when the share could not be opened. */
  readonly #opened: Promise<ReceivedShare | undefined>;
  #shown: { readonly share: ReceivedShare; readonly view: ReceivingView } | undefined;
  #lookingTimer: ReturnType<typeof setTimeout> | undefined;
  /** Makes the question to the user, while that is shown. */
  #offered: (() => HTMLElement) | undefined;
  #isAccepted = false;
  /** The texts have changed while files were being saved. */
  #hasOldTexts = false;
  #unwatch: (() => void) | undefined;
  /** Set when this attempt is over. Settles when the share has released the disk. */
  #released: Promise<void> | undefined;

  constructor(context: ScreenContext, options: DownloadOptions) {
    this.#context = context;
    this.#options = options;
    this.#troubles = new ShareTroubles(context.text);
    this.#roster = new Roster(context.text, "receiver");
    this.#opened = this.#open().catch((error: unknown) => {
      const code = error instanceof RivuletError ? error.code : undefined;
      const isPassword = code === "password-needed" || code === "password-wrong";
      this.#end(
        isPassword ? { type: "password", wasWrong: code === "password-wrong" } : { type: "failed", error },
      );
      return undefined;
    });
  }

  get isRunning(): boolean {
    if (!this.#shown || this.#released) return false;
    const { state } = this.#shown.share.progress;
    if (state === "looking") return this.#isAccepted;
    return ["checking", "receiving", "waiting"].includes(state) || this.#shown.view.isSaving;
  }

  /** Nobody has named the files yet. */
  get isLooking(): boolean {
    return !this.#offered && !this.#isAccepted && (this.#shown?.share.files.length ?? 0) === 0;
  }

  redraw(): void {
    const { root } = this.#context;
    if (!this.#shown) return;
    // A single file that has just completed is saved by the view that saw it arrive.
    this.#pace.now();
    this.#hasOldTexts = this.#shown.view.isSaving;
    if (this.#hasOldTexts) return;
    const { share } = this.#shown;
    const view = this.#newView(share);
    if (this.#isAccepted && share.progress.state !== "seeding") view.setAccepted();
    this.#shown = { share, view };
    setChildren(root, this.#troubles.element, this.#offered?.() ?? view.element);
    this.#pace.now();
  }

  /** Received data stays on disk. */
  stop(): Promise<void> {
    return this.#release("stop");
  }

  async #open(): Promise<ReceivedShare> {
    const { link, password, after } = this.#options;
    const settings = await this.#context.settings();
    await after;
    const share = await this.#context.sharing.receive(link, {
      ...settings,
      ...(password !== undefined && { password }),
      confirm: (files) => this.#offer(files),
    });
    share.done.then(
      () => this.#complete(),
      // The state shows a failure.
      () => undefined,
    );
    if (!this.#released) this.#show(share);
    return share;
  }

  /** A page may remove the element at this event, so a single file is saved first. */
  async #complete(): Promise<void> {
    this.#pace.now();
    await this.#shown?.view.automaticDownload;
    if (!this.#released) this.#context.events.ended("complete");
  }

  #newView(share: ReceivedShare): ReceivingView {
    const { password } = this.#options;
    return new ReceivingView(this.#context, {
      share,
      troubles: this.#troubles,
      roster: this.#roster,
      onSaving: () => this.#pace.request(),
      retype: password === undefined ? undefined : () => this.#end({ type: "password", wasWrong: false }),
      discard: () => void this.#discard(),
    });
  }

  #show(share: ReceivedShare): void {
    const view = this.#newView(share);
    this.#shown = { share, view };
    this.#unwatch = this.#context.events.watch(share, "receiver");
    // No event comes while nobody is found.
    this.#lookingTimer = setTimeout(() => this.#pace.now(), LOOKING_IS_LONG_MS + 1);
    share.on("files", () => this.#pace.request());
    share.on("progress", () => this.#pace.request());
    share.on("problem", ({ error }) => this.#onProblem(share, error));
    setChildren(this.#context.root, this.#troubles.element, view.element);
    this.#pace.now();
    // The field that had the focus is gone.
    if (this.#options.password !== undefined) view.focus();
  }

  /** Resolves when the user accepts. Otherwise this attempt ends, and discards the share itself. */
  async #offer(files: readonly SharedFile[]): Promise<true> {
    const { root, text, events } = this.#context;
    const [isOnDisk] = await Promise.all([this.#hasDisk, this.#opened]);
    const limit = formatBytes(MEMORY_LIMIT_BYTES);
    const fits = isOnDisk || totalBytesOf(files) <= MEMORY_LIMIT_BYTES;
    const obstacle = () => (fits ? undefined : troubleNamed(text, "private-window", { limit }));
    return new Promise((resolve) => {
      if (this.#released) return;
      const decide = (isAccepted: boolean): void => {
        if (!isAccepted) return this.#end({ type: "declined" }, "discard");
        resolve(true);
        this.#accept(isOnDisk);
      };
      this.#offered = () => offerView(this.#context, { files, obstacle: obstacle(), decide });
      setChildren(root, this.#troubles.element, this.#offered());
      // The heading, not "Accept": a key that was meant for the page must not start a download.
      root.querySelector("h2")?.focus();
      if (fits) return events.offered(files);
      // Leaving tells the sender that nothing will be received here.
      void this.#release("discard");
      events.failed(new RivuletError("storage-full", `A window without disk storage holds up to ${limit}.`));
    });
  }

  #accept(isOnDisk: boolean): void {
    const { root, text } = this.#context;
    const view = this.#shown?.view;
    if (!view) return;
    this.#offered = undefined;
    this.#isAccepted = true;
    if (!isOnDisk) this.#troubles.show(troubleNamed(text, "storage-unavailable"));
    view.setAccepted();
    setChildren(root, this.#troubles.element, view.element);
    this.#pace.now();
    view.focus();
  }

  #draw(): void {
    if (!this.#shown || this.#released) return;
    const { share, view } = this.#shown;
    const { progress } = share;
    // Only `forget()` stops a share that this attempt still has.
    if (progress.state === "stopped") return this.#end({ type: "deleted" });
    this.#troubles.showServer(progress);
    if (this.#offered) return;
    if (this.#hasOldTexts && !view.isSaving) {
      this.#hasOldTexts = false;
      return this.redraw();
    }
    view.show(progress, performance.now() - this.#openedAt);
    this.#title.setPrefix(titlePrefix(progress));
    this.#warning.set(this.isRunning);
  }

  #onProblem(share: ReceivedShare, error: RivuletError): void {
    const { state, peers, error: failure } = share.progress;
    // The headline shows a failure.
    if (this.#released || error === failure) return;
    if (error.code !== "password-wrong") return this.#troubles.show(troubleOf(this.#context.text, error));
    // A connected peer, or its list of files, shows that this password is right and another's is wrong.
    if (peers.length > 0 || state === "seeding" || this.#offered) return;
    this.#end({ type: "password", wasWrong: true });
  }

  async #discard(): Promise<void> {
    const { root, text } = this.#context;
    const isSure = await confirmAction(root, {
      title: text("delete.confirmTitle"),
      text: text("delete.confirmText"),
      yes: text("delete.confirmYes"),
      no: text("delete.confirmNo"),
    });
    if (!isSure || this.#released) return;
    await this.#release("discard");
    this.#options.onEnd({ type: "deleted" });
  }

  #end(end: DownloadEnd, how: "stop" | "discard" = "stop"): void {
    if (this.#released) return;
    void this.#release(how);
    this.#options.onEnd(end);
  }

  #release(how: "stop" | "discard"): Promise<void> {
    this.#unwatch?.();
    this.#pace.stop();
    clearTimeout(this.#lookingTimer);
    this.#warning.set(false);
    this.#title.setPrefix("");
    this.#released ??= this.#opened.then((share) => share?.[how]()).catch(() => undefined);
    return this.#released;
  }
}
