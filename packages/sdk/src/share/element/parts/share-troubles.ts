import type { ShareProgress } from "../../transfer/share.ts";
import type { Translate } from "../texts.ts";
import { type Trouble, TroubleList } from "./trouble-list.ts";
import { troubleNamed } from "./trouble-words.ts";

/** The errors of an open share. */
export class ShareTroubles extends TroubleList {
  readonly #text: Translate;
  /** As it was last shown: the texts may have changed since. */
  #down: Trouble | undefined;
  #isRefused = false;

  constructor(text: Translate) {
    super(() => text("common.dismiss"));
    this.#text = text;
  }

  override show(trouble: Trouble): void {
    super.show(trouble);
    if (trouble.code !== "signaling-refused") return;
    // A server that refuses can be reached.
    this.#isRefused = true;
    if (this.#down) this.hide(this.#down);
  }

  /** Says that the signaling server is down, for as long as it is. */
  showServer({ tracker }: ShareProgress): void {
    const down = troubleNamed(this.#text, "signaling-down");
    if (this.#down && (tracker !== "down" || this.#down.text !== down.text)) this.hide(this.#down);
    if (tracker === "up") this.#isRefused = false;
    if (tracker === "down" && !this.#isRefused) this.show(down);
    this.#down = down;
  }
}
