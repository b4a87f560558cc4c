import type { RivuletError } from "../base/errors.ts";
import { second } from "../base/time.ts";
import { html } from "../platform/dom.ts";
import { rankCauses } from "../protocol/advice/rank.ts";
import { type Listen, type PanelContext, type Snapshot, shortPeer } from "./context.ts";
import { section } from "./frame.ts";
import { showFigures } from "./table.ts";
import { fill } from "./words.ts";

/** More notices would push everything else out of sight. All problems are counted. */
const MAX_NOTICES = 10;

/** The signaling connection, what was uploaded, and the problems that the site's owner can solve. */
export function healthPart({ words, label, bytes, count }: PanelContext) {
  const list = html("dl");
  // The only part that screen readers announce.
  const notices = html("ul", { "aria-live": "polite" });
  const seen = new Set<string>();
  const element = section(words.health, html("span"), list, notices);
  return {
    element,
    update({ state, stats, sharing, found }: Snapshot) {
      const limits = sharing && !sharing.uploads ? sharing.because : [];
      const isOff = state === "origin-only" || state === "destroyed";
      showFigures(list, [
        [words.state, isOff ? 1 : 0, () => label("state", state), `lamp ${state}`],
        [words.tracker, isOff ? 0 : 1, () => label("tracker", stats.tracker), `lamp ${stats.tracker}`],
        ["NAT", stats.nat && 1, () => stats.nat ?? ""],
        [words.uploaded, stats.uploadedBytes, bytes],
        [words.uploadsOff, limits.length, () => limits.join(", ")],
        [words.prefetched, stats.prefetchedBytes, bytes],
        [words.problems, seen.size, count],
      ]);
      // The top of the panel has it.
      const [first] = rankCauses({ found });
      for (const notice of notices.children)
        notice.toggleAttribute("hidden", Boolean(first && notice.textContent?.includes(first.why)));
    },
    addProblem({ code, message }: RivuletError) {
      if (seen.has(message)) return;
      seen.add(message);
      notices.append(html("li", {}, html("code", {}, code), ` ${message}`));
      if (notices.childElementCount > MAX_NOTICES) notices.firstElementChild?.remove();
    },
  };
}

const MAX_LINES = 100;
/** Events that have a line each. */
const LOGGED = ["peer-connected", "peer-disconnected", "peer-banned", "tracker"] as const;

/** The last events, newest first. */
export function eventLog({ words, label, bytes, count, time }: PanelContext) {
  const list = html("ol");
  /** What the button copies: oldest first, with the date. */
  const lines: string[] = [];
  const button = html("button", {}, words.copy);

  const element = section(words.events, button, list);
  element.hidden = true;

  const add = (kind: string, text: string) => {
    element.hidden = false;
    const now = new Date();
    lines.push(`${now.toISOString()} ${text}`);
    list.prepend(html("li", { class: kind }, html("time", {}, time(now)), ` ${text}`));
    if (lines.length <= MAX_LINES) return;
    lines.shift();
    list.lastChild?.remove();
  };

  /** There may be hundreds of pieces a second, which share one line. */
  const pieces = { count: 0, bytes: 0, peer: 0, origin: 0, store: 0 };
  let piecesTimer: ReturnType<typeof setTimeout> | undefined;
  const addPieces = () => {
    clearTimeout(piecesTimer);
    piecesTimer = undefined;
    const values: Record<string, string> = {};
    for (const name of Object.keys(pieces) as (keyof typeof pieces)[]) {
      values[name] = (name === "bytes" ? bytes : count)(pieces[name]);
      pieces[name] = 0;
    }
    add("pieces", fill(words["event:pieces"], values));
  };

  button.onclick = async () => {
    const text = lines.join("\n");
    try {
      await navigator.clipboard.writeText(text);
      button.textContent = words.copied;
    } catch {
      // The page may not write to the clipboard: the text is selected, so that the visitor can copy it.
      const area = html("textarea", { readonly: "", "aria-label": words.events }, text);
      area.onblur = () => area.remove();
      list.before(area);
      area.select();
      button.textContent = words.pressCopy;
    }
  };
  return {
    element,
    follow(on: Listen): void {
      for (const name of LOGGED)
        on(name, (event: { peer?: string; reason?: string; state?: string }) => {
          const { peer = "", state = "" } = event;
          const values = { ...event, peer: shortPeer(peer), state: label("tracker", state) };
          add(name, fill(words[`event:${name}`], values));
        });
      on("problem", ({ code, message }) => add("problem", `${code}: ${message}`));
      on("piece", ({ bytes, source }) => {
        piecesTimer ??= setTimeout(addPieces, second);
        pieces.count++;
        pieces.bytes += bytes;
        pieces[source.from]++;
      });
    },
    /** Adds the line for pieces that were counted since the last one. */
    flush(): void {
      if (piecesTimer !== undefined) addPieces();
    },
  };
}
