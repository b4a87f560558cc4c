import { asRivuletError } from "../../base/errors.ts";
import type { OpenShare } from "../browser/api.ts";
import type { SharedFile } from "../format/file-stream.ts";
import type { ShareElementEvents, ShareEnd, ShareRole } from "./api.ts";

/** Dispatches an element's events. Each `rivulet-link` and `rivulet-open` is followed by one `rivulet-end`. */
export class TransferEvents {
  readonly #target: EventTarget;
  /** Undefined between transfers. */
  #role: ShareRole | undefined;

  constructor(target: EventTarget) {
    this.#target = target;
  }

  linked(link: string, files: readonly SharedFile[]): void {
    this.#role = "sender";
    this.#dispatch("rivulet-link", { link, files });
  }

  opened(link: string): void {
    this.#role = "receiver";
    this.#dispatch("rivulet-open", { link });
  }

  offered(files: readonly SharedFile[]): void {
    this.#dispatch("rivulet-offer", { files });
  }

  /** Passes on a share's progress and problems, until the returned function is called. */
  watch(share: OpenShare, role: ShareRole): () => void {
    const stops = [
      share.on("progress", (progress) => {
        this.#dispatch("rivulet-progress", { ...progress, role });
        if (progress.state === "failed") this.failed(progress.error);
      }),
      share.on("problem", ({ error }) => {
        if (error !== share.progress.error) this.error(error);
      }),
    ];
    return () => {
      for (const stop of stops) stop();
    };
  }

  error(cause: unknown): void {
    const error =
      this.#role === "receiver"
        ? asRivuletError(cause, "file-unwritable", "The files cannot be written.")
        : asRivuletError(cause, "file-unreadable", "The files cannot be read.");
    this.#dispatch("rivulet-error", { error });
  }

  failed(cause: unknown): void {
    if (!this.#role) return;
    this.error(cause);
    this.ended("failed");
  }

  ended(reason: ShareEnd): void {
    const role = this.#role;
    this.#role = undefined;
    if (role) this.#dispatch("rivulet-end", { role, reason });
  }

  #dispatch<Name extends keyof ShareElementEvents>(
    name: Name,
    detail: ShareElementEvents[Name]["detail"],
  ): void {
    this.#target.dispatchEvent(new CustomEvent(name, { detail, bubbles: true, composed: true }));
  }
}
