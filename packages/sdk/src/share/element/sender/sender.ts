import { RivuletError } from "../../../base/errors.ts";
import { html, setChildren } from "../../../platform/dom.ts";
import { TroubleList } from "../parts/trouble-list.ts";
import { serverTroubleOf, troubleNamed, troubleOf } from "../parts/trouble-words.ts";
import { codeForm } from "../receiver/code-form.ts";
import type { Screen, ScreenContext } from "../sharing.ts";
import { dropVeil, watchDrops } from "./drop-target.ts";
import { pickFiles, pickFolderToSend } from "./picked-files.ts";
import { addItems, type Chosen, type StagedItem, selectionOf, stage } from "./staged-items.ts";
import { StagingView } from "./staging-view.ts";
import { Upload } from "./upload.ts";

/** The screen of someone who sends: files are chosen, and then shared until the user stops that. */
export class Sender implements Screen {
  readonly #context: ScreenContext;
  readonly #stopped = new AbortController();
  readonly #troubles: TroubleList;
  #staging: StagingView;
  #items: readonly StagedItem[] = [];
  #state: "choosing" | "opening" | Upload = "choosing";

  constructor(context: ScreenContext) {
    const { root, text, sharing } = context;
    this.#context = context;
    this.#troubles = new TroubleList(() => text("common.dismiss"));
    this.#staging = this.#newStaging();
    watchDrops({
      root,
      take: (data) => {
        const dropped = sharing.droppedFiles(data);
        this.#staging.setReading(true);
        void this.#take(dropped);
      },
      isOpen: () => this.#state === "choosing",
      signal: this.#stopped.signal,
    });
    this.#choose([]);
  }

  get link(): string {
    return this.#state instanceof Upload ? this.#state.link : "";
  }

  get isRunning(): boolean {
    return this.link !== "";
  }

  /** It has a link, or is creating one. */
  get isBusy(): boolean {
    return this.#state === "opening" || this.isRunning;
  }

  /** Whether a link in the address bar may replace this screen. */
  async mayOpen(link: { readonly isOwn: boolean }): Promise<boolean> {
    return this.#state instanceof Upload ? this.#state.mayOpen(link) : true;
  }

  redraw(): void {
    const { password } = this.#staging;
    this.#staging = this.#newStaging();
    this.#staging.password = password;
    if (this.#state instanceof Upload) this.#state.redraw();
    else this.#showChoice();
  }

  /**
   * Resolves with the number of files and folders at the top of `chosen`.
   * @throws RivuletError `file-unreadable`, `bad-option`.
   */
  async add(chosen: Chosen): Promise<number> {
    const { text, announcer } = this.#context;
    if (this.#state instanceof Upload && !this.isRunning) this.#choose([]);
    this.#staging.setReading(true);
    const added = await stage(chosen).finally(() => this.#staging.setReading(false));
    if (this.#state !== "choosing")
      throw new RivuletError(
        "aborted",
        "The link was created before these files were read: they are not in it.",
      );
    this.#items = addItems(this.#items, added);
    this.#staging.show(this.#items);
    announcer.report(text("choose.added", { count: this.#items.length }));
    return added.length;
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    if (this.#state instanceof Upload) await this.#state.stop();
  }

  #newStaging(): StagingView {
    return new StagingView(this.#context.text, {
      addFiles: () => this.#take(pickFiles(this.#staging.element)),
      addFolder: () => this.#take(pickFolderToSend(this.#staging.element)),
      remove: (item) => this.#remove(item),
      send: (password) => void this.#send(password),
    });
  }

  /** Shows the card where files are chosen, with these in it. */
  #choose(items: readonly StagedItem[]): void {
    this.#state = "choosing";
    this.#items = items;
    this.#showChoice();
  }

  #showChoice(): void {
    this.#staging.setBusy(this.#state === "opening");
    this.#staging.show(this.#items);
    const column = html(
      "div",
      // A click gives it the focus, and with that the next paste.
      { class: "staging-column", tabindex: "-1" },
      this.#troubles.element,
      this.#staging.element,
      codeForm(this.#context),
      dropVeil(this.#context.text("choose.dropping")),
    );
    setChildren(this.#context.root, html("div", { class: "share-start" }, html("slot"), column));
  }

  /** Adds what the user has picked, dropped or pasted. */
  async #take(chosen: Promise<Chosen | undefined>): Promise<void> {
    const { text, events } = this.#context;
    try {
      const found = await chosen;
      if (found && (await this.add(found)) === 0) this.#troubles.show(troubleNamed(text, "empty-folder"));
    } catch (error) {
      this.#troubles.show(troubleOf(text, error));
      events.error(error);
    } finally {
      this.#staging.setReading(false);
    }
  }

  #remove(item: StagedItem): void {
    this.#items = this.#items.filter((other) => other !== item);
    this.#staging.show(this.#items);
    this.#staging.focusFirst();
  }

  async #send(password: string | undefined): Promise<void> {
    const { text, sharing, settings, events } = this.#context;
    const items = this.#items;
    this.#state = "opening";
    this.#staging.setBusy(true);
    try {
      const page = this.#context.page();
      const options = { ...(await settings()), page: page.href, ...(password !== undefined && { password }) };
      const share = await sharing.share(selectionOf(items), options);
      if (this.#stopped.signal.aborted) return await share.stop();
      this.#state = new Upload(this.#context, {
        share,
        page,
        hasPassword: password !== undefined,
        onLeft: (keepsFiles) => {
          this.#choose(keepsFiles ? items : []);
          this.#staging.focusFirst();
        },
      });
      events.linked(this.link, share.files);
    } catch (error) {
      this.#state = "choosing";
      this.#staging.setBusy(false);
      this.#troubles.show(serverTroubleOf(text, error));
      events.error(error);
    }
  }
}
