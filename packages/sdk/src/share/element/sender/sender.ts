import { html } from "../../../platform/dom.ts";
import { TroubleList } from "../parts/trouble-list.ts";
import { serverTroubleOf, troubleNamed, troubleOf } from "../parts/trouble-words.ts";
import { codeForm } from "../receiver/code-form.ts";
import type { Screen, ScreenContext } from "../sharing.ts";
import { watchDrops } from "./drop-target.ts";
import { pickFiles, pickFolderToSend } from "./picked-files.ts";
import { addItems, type Chosen, type StagedItem, selectionOf, stage } from "./staged-items.ts";
import { StagingView } from "./staging-view.ts";
import { Upload } from "./upload.ts";

/** The screen of someone who sends: files are chosen, and then shared until the user stops that. */
export class Sender implements Screen {
  readonly #context: ScreenContext;
  readonly #stopped = new AbortController();
  readonly #troubles: TroubleList;
  readonly #staging: StagingView;
  readonly #veil: HTMLElement;
  #items: readonly StagedItem[] = [];
  #state: "choosing" | "opening" | Upload = "choosing";

  constructor(context: ScreenContext) {
    const { text, sharing } = context;
    this.#context = context;
    this.#troubles = new TroubleList(text("common.dismiss"));
    this.#staging = new StagingView(text, {
      addFiles: () => this.#add(pickFiles(this.#staging.element)),
      addFolder: () => this.#add(pickFolderToSend(this.#staging.element)),
      remove: (item) => this.#remove(item),
      send: (password) => void this.#send(password),
    });
    this.#veil = watchDrops({
      label: text("choose.dropping"),
      take: (data) => {
        const dropped = sharing.droppedFiles(data);
        this.#staging.setReading(true);
        void this.#add(dropped);
      },
      isOpen: () => this.#state === "choosing",
      signal: this.#stopped.signal,
    });
    this.#choose([]);
  }

  async mayStop(): Promise<boolean> {
    return this.#state instanceof Upload ? this.#state.mayStop() : true;
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    if (this.#state instanceof Upload) await this.#state.stop();
  }

  /** Shows the card where files are chosen, with these in it. */
  #choose(items: readonly StagedItem[]): void {
    this.#state = "choosing";
    this.#items = items;
    this.#staging.setBusy(false);
    this.#staging.show(items);
    const column = html(
      "div",
      { class: "staging-column" },
      this.#troubles.element,
      this.#staging.element,
      codeForm(this.#context),
      this.#veil,
    );
    this.#context.root.replaceChildren(html("div", { class: "share-start" }, html("slot"), column));
  }

  async #add(chosen: Promise<Chosen | undefined>): Promise<void> {
    const { text, announcer } = this.#context;
    try {
      const found = await chosen;
      if (!found) return;
      this.#staging.setReading(true);
      const added = await stage(found);
      if (this.#state !== "choosing") return;
      if (added.length === 0) this.#troubles.show(troubleNamed(text, "empty-folder"));
      this.#items = addItems(this.#items, added);
      this.#staging.show(this.#items);
      announcer.report(text("choose.added", { count: this.#items.length }));
    } catch (error) {
      this.#troubles.show(troubleOf(text, error));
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
    const { text, sharing, settings } = this.#context;
    const items = this.#items;
    this.#state = "opening";
    this.#staging.setBusy(true);
    try {
      const options = { ...(await settings()), ...(password !== undefined && { password }) };
      const share = await sharing.share(selectionOf(items), options);
      if (this.#stopped.signal.aborted) return await share.stop();
      this.#state = new Upload(this.#context, {
        share,
        hasPassword: password !== undefined,
        onLeft: (keepsFiles) => {
          this.#choose(keepsFiles ? items : []);
          this.#staging.focusFirst();
        },
      });
    } catch (error) {
      this.#state = "choosing";
      this.#staging.setBusy(false);
      this.#troubles.show(serverTroubleOf(text, error));
    }
  }
}
