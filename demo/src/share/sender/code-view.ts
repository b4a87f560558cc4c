import { html, setText } from "../../panel/element.ts";
import type { Announcer } from "../parts/announcer.ts";
import { button } from "../parts/button.ts";
import { icon } from "../parts/icon.ts";
import { troubleOf } from "../parts/trouble-words.ts";
import type { ShareCode } from "../sharing.ts";

const TICK_MS = 1000;

/** A one-time code for the link, made on request: for a receiver whom no link reaches. */
export class CodeView {
  readonly element = html("div", { class: "code-view" });
  readonly #open: () => Promise<ShareCode>;
  readonly #announcer: Announcer;
  readonly #shown = html("div", { class: "code-shown" });
  /** One button for every state, so that it keeps the focus. */
  readonly #button = button("Show a code", {}, () => void this.#press());
  #state: "idle" | "opening" | ShareCode | "closed" = "idle";

  constructor(open: () => Promise<ShareCode>, announcer: Announcer) {
    this.#open = open;
    this.#announcer = announcer;
    this.element.append(this.#shown, this.#button);
    this.#showInvitation();
  }

  /** The share has ended. */
  close(): void {
    if (typeof this.#state === "object") this.#state.cancel();
    this.#state = "closed";
  }

  async #press(): Promise<void> {
    if (typeof this.#state === "object") return this.#state.cancel();
    if (this.#state !== "idle") return;
    this.#state = "opening";
    this.#label("Getting a code…");
    try {
      await this.#serve(await this.#open());
      this.#showOutcome("done", "The code was accepted. They have the link now.");
    } catch (error) {
      const { code, text } = troubleOf(error);
      if (code === "aborted") this.#showInvitation();
      else this.#showOutcome(code === "code-expired" ? "over" : "bad", text);
    }
    if (!this.#isClosed) this.#state = "idle";
  }

  get #isClosed(): boolean {
    return this.#state === "closed";
  }

  async #serve(offer: ShareCode): Promise<void> {
    if (this.#isClosed) offer.cancel();
    else this.#state = offer;
    const parts = offer.code.split("-");
    const left = html("span", { role: "timer" });
    const tick = (): void => setText(left, minutesAndSeconds(offer.expiresAt - Date.now()));
    const where = html("strong", {}, location.host + location.pathname);
    this.#shown.replaceChildren(
      html(
        "p",
        { class: "code", translate: "no" },
        ...parts.flatMap((part) => [html("span", {}, part), " "]),
      ),
      html("p", { class: "hint" }, "The receiver types it at ", where),
      html("p", { class: "hint" }, "It works once, and expires in ", left, "."),
    );
    this.#label("Cancel the code");
    this.#announcer.report(`The code is ${parts.join(", ")}.`);
    tick();
    const timer = setInterval(tick, TICK_MS);
    await offer.done.finally(() => clearInterval(timer));
  }

  #showInvitation(): void {
    this.#shown.replaceChildren(
      html("p", { class: "hint" }, "No way to send the link? Read out a short code."),
    );
    this.#label("Show a code");
  }

  #showOutcome(tone: "done" | "over" | "bad", text: string): void {
    const sign = icon(tone === "done" ? "check" : "alert");
    this.#shown.replaceChildren(html("p", { class: "code-outcome", "data-tone": tone }, sign, text));
    this.#label("Show a new code");
    this.#announcer.report(text);
  }

  #label(text: string): void {
    setText(this.#button.lastElementChild as Element, text);
  }
}

function minutesAndSeconds(ms: number): string {
  const seconds = Math.max(0, Math.ceil(ms / 1000));
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
}
