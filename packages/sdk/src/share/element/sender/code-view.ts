import { html, setChildren, setText } from "../../../platform/dom.ts";
import type { ShareCode } from "../../code/offer.ts";
import type { TextKey } from "../default-texts.ts";
import { button, setLabel } from "../parts/button.ts";
import { ICON, icon } from "../parts/icon.ts";
import { serverTroubleOf } from "../parts/trouble-words.ts";
import type { ScreenContext } from "../sharing.ts";

const TICK_MS = 1000;

/** A one-time code for the link, made on request: for a receiver whom no link reaches. */
export class CodeView {
  readonly element = html("div", { class: "code-view" });
  readonly #address: string;
  readonly #open: () => Promise<ShareCode>;
  readonly #context: ScreenContext;
  readonly #shown = html("div", { class: "code-shown" });
  /** One button for every state, so that it keeps the focus. */
  readonly #button = button("", {}, () => void this.#press());
  /** Shows the present state. */
  #draw = (): void => this.#showInvitation();
  #state: "idle" | "opening" | ShareCode | "closed" = "idle";

  /** `page` is where the receiver types the code. */
  constructor(context: ScreenContext, page: URL, open: () => Promise<ShareCode>) {
    this.#address = page.host + page.pathname + page.search + page.hash;
    this.#open = open;
    this.#context = context;
    this.element.append(this.#shown, this.#button);
    this.#draw();
  }

  redraw(): void {
    this.#draw();
  }

  /** The share has ended. */
  close(): void {
    if (typeof this.#state === "object") this.#state.cancel();
    this.#state = "closed";
  }

  async #press(): Promise<void> {
    if (typeof this.#state === "object") return this.#state.cancel();
    if (this.#state !== "idle") return;
    const { text } = this.#context;
    this.#state = "opening";
    this.#label("code.getting");
    try {
      await this.#serve(await this.#open());
      this.#end("done", () => text("code.accepted"));
    } catch (error) {
      const { code } = serverTroubleOf(text, error);
      if (code === "aborted") this.#show(() => this.#showInvitation());
      else if (code === "code-wrong") this.#end("bad", () => text("code.guessed"));
      else this.#end(code === "code-expired" ? "over" : "bad", () => serverTroubleOf(text, error).text);
    }
    if (!this.#isClosed) this.#state = "idle";
  }

  get #isClosed(): boolean {
    return this.#state === "closed";
  }

  async #serve(offer: ShareCode): Promise<void> {
    if (this.#isClosed) offer.cancel();
    else this.#state = offer;
    const { text } = this.#context;
    const parts = offer.code.split("-");
    const left = html("p", { class: "hint", role: "timer" });
    const tick = (): void =>
      setText(left, text("code.expires", { time: minutesAndSeconds(offer.expiresAt - Date.now()) }));
    const code = html(
      "p",
      { class: "code", part: "code", dir: "ltr", translate: "no" },
      ...parts.flatMap((part) => [html("span", {}, part), " "]),
    );
    const where = html("strong", { dir: "ltr" }, this.#address);
    this.#show(() => {
      setChildren(this.#shown, code, html("p", { class: "hint" }, text("code.where"), " ", where), left);
      this.#label("code.cancel");
      tick();
    });
    this.#context.announcer.report(text("code.spoken", { code: parts.join(", ") }));
    const timer = setInterval(tick, TICK_MS);
    await offer.done.finally(() => clearInterval(timer));
  }

  #show(draw: () => void): void {
    this.#draw = draw;
    draw();
  }

  #showInvitation(): void {
    setChildren(this.#shown, html("p", { class: "hint" }, this.#context.text("code.invitation")));
    this.#label("code.show");
  }

  #end(tone: "done" | "over" | "bad", message: () => string): void {
    const sign = icon(tone === "done" ? ICON.check : ICON.alert);
    this.#show(() => {
      setChildren(this.#shown, html("p", { class: "code-outcome", "data-tone": tone }, sign, message()));
      this.#label("code.showNew");
    });
    this.#context.announcer.report(message());
  }

  #label(key: TextKey): void {
    setLabel(this.#button, this.#context.text(key));
  }
}

function minutesAndSeconds(ms: number): string {
  const seconds = Math.max(0, Math.ceil(ms / 1000));
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
}
