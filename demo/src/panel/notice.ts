import {
  type ContentKind,
  type FallbackReason,
  REASON_TEXTS,
  rankReasons,
  type VisitGroup,
} from "@rivulet/sdk/protocol";
import { html, setText } from "./element.ts";
import type { LiveStats } from "./live.ts";

/** The one thing worth saying about the present state, if any. */
export type Notice =
  | { readonly kind: "starting" }
  | { readonly kind: "error"; readonly message: string }
  | { readonly kind: "no-webrtc" }
  | { readonly kind: "origin-only"; readonly message: string }
  | { readonly kind: "tracker-down"; readonly peers: number }
  | { readonly kind: "alone" }
  | { readonly kind: "stored" }
  | { readonly kind: "reason"; readonly reason: FallbackReason }
  | { readonly kind: "none" };

export interface Situation {
  readonly stats: LiveStats | undefined;
  readonly webRtc: boolean;
  /** What keeps the page from working. */
  readonly problem: string | undefined;
  /** What keeps Rivulet from working; the page does without. */
  readonly originOnly: string | undefined;
}

/** The groups in which another viewer would change nothing. */
const WITHOUT_PEERS: Partial<Record<VisitGroup, FallbackReason>> = {
  off: "site-policy",
  control: "control-group",
  "dry-run": "dry-run",
};

/** Chooses what to say: the worst news first, and being alone only when nothing is wrong. */
export function chooseNotice({ stats, webRtc, problem, originOnly }: Situation): Notice {
  if (problem !== undefined) return { kind: "error", message: problem };
  if (!webRtc) return { kind: "no-webrtc" };
  if (originOnly !== undefined) return { kind: "origin-only", message: originOnly };
  // A lone viewer has no engine, and so no peer id.
  if (!stats || (stats.peer === "" && stats.tracker === "connecting")) return { kind: "starting" };
  if (stats.tracker === "down") return { kind: "tracker-down", peers: stats.peers.length };
  const limit = stats.group && WITHOUT_PEERS[stats.group];
  if (limit) return { kind: "reason", reason: limit };
  const [reason = "alone", bytes = 0] = rankReasons(stats.originReasons)[0] ?? [];
  const hasPeers = stats.peers.length > 0;
  if (!hasPeers && stats.storeBytes > stats.originBytes) return { kind: "stored" };
  if (!hasPeers && reason === "alone") return { kind: "alone" };
  return bytes > 0 ? { kind: "reason", reason } : { kind: "none" };
}

interface Words {
  readonly title: string;
  readonly text: string;
}

function wordsFor(notice: Notice, content: ContentKind): Words | undefined {
  switch (notice.kind) {
    case "starting":
      return { title: "Starting", text: "Discovering peers." };
    case "error":
      return { title: "Something went wrong", text: notice.message };
    case "no-webrtc":
      return {
        title: "WebRTC is unavailable",
        text: "This browser cannot connect to peers, so everything loads from the origin.",
      };
    case "origin-only":
      return { title: "Falling back to the origin", text: notice.message };
    case "tracker-down":
      return {
        title: "Signaling is unreachable",
        text:
          notice.peers > 0
            ? "Connected peers keep sharing, and new ones can be found through them."
            : "No peers can be found for now, so everything loads from the origin.",
      };
    case "alone":
      return {
        title: "You are the first viewer",
        text: "Files load from the origin. Open another viewer and it will load them from this one.",
      };
    case "stored":
      return {
        title: "Loaded from cache",
        text: "This browser cached the files on an earlier visit.",
      };
    case "reason": {
      const { label, why, ...texts } = REASON_TEXTS[notice.reason];
      const advice = texts[content] ?? texts.advice;
      // The advice for a lone visitor is out of date once a peer is connected.
      const text = notice.reason === "alone" ? why : `${why} ${advice}`;
      return { title: `Why from the origin: ${label.toLowerCase()}`, text };
    }
    case "none":
      return undefined;
  }
}

export class NoticeBox {
  readonly element = html("div", { class: "notice", role: "status", "aria-live": "polite", hidden: "" });
  readonly #title = html("strong");
  readonly #text = html("span");

  constructor() {
    this.element.append(this.#title, this.#text);
  }

  show(notice: Notice, content: ContentKind): void {
    const words = wordsFor(notice, content);
    this.element.hidden = words === undefined;
    this.element.dataset.kind = notice.kind;
    if (!words) return;
    setText(this.#title, words.title);
    setText(this.#text, words.text);
  }
}
