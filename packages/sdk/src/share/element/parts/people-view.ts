import { html, setText } from "../../../platform/dom.ts";
import type { SharePeer } from "../../transfer/share.ts";
import { ProgressBar } from "../files/progress-bar.ts";
import type { Translate } from "../texts.ts";
import type { Roster } from "./roster.ts";

/** More are counted, not listed. */
const LISTED = 30;

interface Line {
  readonly element: HTMLElement;
  readonly name: HTMLElement;
  readonly detail: HTMLElement;
  readonly bar: ProgressBar;
}

/** Who is connected, and how much each has. */
export class PeopleView {
  readonly element: HTMLElement;
  readonly #text: Translate;
  readonly #roster: Roster;
  readonly #count = html("span", { class: "size" });
  readonly #list = html("ul", { class: "people" });
  readonly #note = html("p", { class: "hint" });
  readonly #lines = new Map<string, Line>();

  constructor(text: Translate, roster: Roster) {
    this.#text = text;
    this.#roster = roster;
    const title = text(roster.side === "sender" ? "people.receivers" : "people.title");
    this.element = html(
      "section",
      { class: "card-box people-box", part: "card people", "aria-labelledby": "people-title" },
      html("header", {}, html("h3", { id: "people-title" }, title), this.#count),
      this.#list,
      this.#note,
    );
  }

  show(peers: readonly SharePeer[]): void {
    const persons = this.#roster.lines(peers);
    const here = new Set(persons.map(({ id }) => id));
    for (const [id, line] of this.#lines) {
      if (here.has(id)) continue;
      line.element.remove();
      this.#lines.delete(id);
    }
    for (const { id, name, complete, detail } of persons.slice(0, LISTED)) {
      const line = this.#lines.get(id) ?? this.#add(id);
      line.bar.show(complete);
      line.bar.setLabel(this.#text("common.progressOf", { name }));
      setText(line.name, name);
      setText(line.detail, detail);
    }
    const count = persons.length;
    setText(this.#count, count === 0 ? "" : this.#text("people.connected", { count }));
    setText(this.#note, this.#noteOn(count));
    this.#note.hidden = this.#note.textContent === "";
  }

  #noteOn(present: number): string {
    const text = this.#text;
    const { finished, unfinished } = this.#roster.left;
    const notes: string[] = [];
    if (present > LISTED) notes.push(text("common.more", { count: present - LISTED }));
    if (present === 0) notes.push(text("people.nobody"));
    if (this.#roster.side === "sender") {
      if (finished > 0) notes.push(text("people.finished", { count: finished }));
      if (unfinished > 0) notes.push(text("people.unfinished", { count: unfinished }));
    }
    return notes.join(" ");
  }

  #add(id: string): Line {
    const name = html("span", { class: "person" });
    const detail = html("span", { class: "size" });
    const bar = new ProgressBar("");
    const line = { element: html("li", {}, name, detail, bar.element), name, detail, bar };
    this.#list.append(line.element);
    this.#lines.set(id, line);
    return line;
  }
}
