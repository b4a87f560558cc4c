import { formatBytes } from "../../panel/format.ts";
import { formatRate, formatRemaining, sideBySide } from "../format.ts";
import type { StateWords } from "../parts/state-words.ts";
import type { ShareProgress } from "../sharing.ts";

/** Peer discovery normally takes less than this. */
export const LOOKING_IS_LONG_MS = 8_000;

/** The receiver's status. `lookingMs`: how long it has been discovering peers. */
export function receiverWords(progress: ShareProgress, lookingMs: number, hasPassword = false): StateWords {
  const { state, missingBytes, totalBytes } = progress;
  switch (state) {
    case "looking":
      return looking(lookingMs, hasPassword);
    case "checking":
      return {
        tone: "busy",
        title: "Verifying earlier downloads",
        detail: progressText(progress),
        spoken: "Verifying earlier downloads.",
      };
    case "receiving":
    case "hashing":
      return { tone: "busy", title: "Receiving", detail: progressText(progress), spoken: "Receiving." };
    case "waiting": {
      const missing = `${formatBytes(missingBytes)} of ${formatBytes(totalBytes)} are missing`;
      const detail =
        missingBytes > 0
          ? `${missing}, and no connected peer has them.`
          : "No connected peer is uploading right now.";
      return {
        tone: "wait",
        title: "Waiting",
        detail,
        spoken: "Waiting: no connected peer has the missing data.",
      };
    }
    case "seeding":
      return {
        tone: "done",
        title: "All here",
        detail: "Keep the page open to share the files with others.",
        spoken: "All here. Keep the page open to share the files with others.",
      };
    case "failed":
      return { tone: "bad", title: "The transfer failed", detail: "", spoken: "The transfer failed." };
    case "stopped": {
      const detail = "The data received so far is kept in this browser. Open the link again to resume.";
      return { tone: "wait", title: "Stopped", detail, spoken: `Stopped. ${detail}` };
    }
    default:
      return state satisfies never;
  }
}

function looking(lookingMs: number, hasPassword: boolean): StateWords {
  if (lookingMs < LOOKING_IS_LONG_MS) {
    return {
      tone: "busy",
      title: "Looking for the sender",
      detail: "The files come straight from their browser.",
      spoken: "Looking for the sender.",
    };
  }
  const nobody =
    "No one who has these files is online. The transfer starts when the sender opens their page.";
  // A peer with another password may not report the mismatch.
  const detail = hasPassword ? `${nobody} The password may also be wrong.` : nobody;
  return { tone: "wait", title: "Still looking for the sender", detail, spoken: detail };
}

/** "12 MB of 30 MB · 1.2 MB/s · about 2 min left". */
function progressText({ doneBytes, totalBytes, bytesPerSecond, remainingMs }: ShareProgress): string {
  const parts = [`${formatBytes(doneBytes)} of ${formatBytes(totalBytes)}`];
  if (bytesPerSecond > 0) parts.push(formatRate(bytesPerSecond));
  if (remainingMs !== undefined) parts.push(formatRemaining(remainingMs));
  return sideBySide(parts);
}

/** The page's title, also seen while another tab is in front. */
export function tabTitle({ state, totalBytes, doneBytes }: ShareProgress, what: string): string {
  if (totalBytes === 0 || state === "looking") return "Receive files · Rivulet";
  if (doneBytes >= totalBytes) return `Received: ${what} · Rivulet`;
  return `${Math.floor((doneBytes / totalBytes) * 100)}% · ${what} · Rivulet`;
}
