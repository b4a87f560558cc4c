import { formatBytes } from "../../../base/bytes.ts";
import { second } from "../../../base/time.ts";
import type { ShareProgress } from "../../transfer/share.ts";
import { formatPart, formatRate, formatRemaining, percentOf, ratioOf, sideBySide } from "../format.ts";
import { failedWords, type StateWords, steadyWords } from "../parts/state-words.ts";
import type { Translate } from "../texts.ts";

/** Peer discovery normally takes less than this. */
export const LOOKING_IS_LONG_MS = 8 * second;

export interface Search {
  /** How long the receiver has been discovering peers. */
  readonly lookingMs: number;
  readonly hasPassword: boolean;
}

/** The receiver's status. */
export function receiverWords(text: Translate, progress: ShareProgress, search: Search): StateWords {
  const { state, missingBytes, totalBytes, peers, tracker } = progress;
  switch (state) {
    case "looking":
      return tracker === "down"
        ? steadyWords("wait", text("receive.waiting"), text("receive.offline"))
        : looking(text, search);
    case "checking":
    case "receiving":
    case "hashing": {
      const title = text(state === "checking" ? "receive.checking" : "receive.receiving");
      return { tone: "busy", title, detail: progressText(text, progress), spoken: title };
    }
    case "waiting": {
      const sizes = { missing: formatBytes(missingBytes), size: formatBytes(totalBytes) };
      const why = peers.length === 0 ? "receive.left" : "receive.missing";
      const detail = missingBytes > 0 ? text(why, sizes) : text("receive.idle");
      const title = text("receive.waiting");
      return { tone: "wait", title, detail, spoken: `${title}. ${text("receive.idle")}` };
    }
    case "seeding":
      return steadyWords("done", text("receive.done"), text("receive.doneDetail"));
    case "failed":
      return failedWords(text, progress.error);
    case "stopped":
      return steadyWords("wait", text("receive.stopped"), text("receive.stoppedDetail"));
    default:
      return state satisfies never;
  }
}

function looking(text: Translate, { lookingMs, hasPassword }: Search): StateWords {
  if (lookingMs < LOOKING_IS_LONG_MS)
    return steadyWords("busy", text("receive.looking"), text("receive.lookingDetail"));
  const nobody = text("receive.nobody");
  // A peer with another password may not report the mismatch.
  const detail = hasPassword ? `${nobody} ${text("receive.maybePassword")}` : nobody;
  return steadyWords("wait", text("receive.stillLooking"), detail);
}

/** "12 MB of 30 MB · 1.2 MB/s · about 2 min left". */
function progressText(text: Translate, progress: ShareProgress): string {
  const { doneBytes, totalBytes, bytesPerSecond, remainingMs } = progress;
  const parts = [formatPart(text, doneBytes, totalBytes)];
  if (bytesPerSecond > 0) parts.push(formatRate(bytesPerSecond));
  if (remainingMs !== undefined) parts.push(formatRemaining(text, remainingMs));
  return sideBySide(parts);
}

/** What goes before the page's title, so that the progress shows while another tab is in front. */
export function titlePrefix({ state, totalBytes, doneBytes }: ShareProgress): string {
  const isUnderWay = state === "receiving" || state === "waiting";
  return isUnderWay ? `${percentOf(ratioOf(doneBytes, totalBytes))}% · ` : "";
}
