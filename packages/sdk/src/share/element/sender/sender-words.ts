import { formatBytes } from "../../../base/bytes.ts";
import type { ShareProgress } from "../../transfer/share.ts";
import { formatPart, formatRate, percentOf, ratioOf, sideBySide } from "../format.ts";
import { isUnstarted } from "../parts/roster.ts";
import { failedWords, type StateWords, steadyWords } from "../parts/state-words.ts";
import type { Translate } from "../texts.ts";

/** The sender's status. */
export function senderWords(text: Translate, progress: ShareProgress): StateWords {
  const { state, error, peers, tracker, bytesPerSecond, uploadedBytes, doneBytes, totalBytes } = progress;
  const rate = bytesPerSecond > 0 ? [formatRate(bytesPerSecond)] : [];
  if (state === "failed") return failedWords(text, error);
  if (state === "stopped") return steadyWords("wait", text("send.stopped"), text("send.stoppedDetail"));
  if (state === "hashing") {
    const note = text(tracker === "down" ? "send.offline" : "send.linkWorks");
    return {
      ...steadyWords("busy", text("send.reading"), note),
      title: `${text("send.reading")}: ${percentOf(ratioOf(doneBytes, totalBytes))}%`,
      detail: `${sideBySide([formatPart(text, doneBytes, totalBytes), ...rate])}. ${note}`,
    };
  }
  const sent = uploadedBytes > 0 ? [text("send.sent", { size: formatBytes(uploadedBytes) })] : [];
  const words = (tone: StateWords["tone"], title: string, facts = sent): StateWords => ({
    tone,
    title,
    detail: sideBySide(facts),
    spoken: title,
  });
  if (peers.length === 0 && tracker === "down") return words("wait", text("send.offline"));
  if (peers.length === 0) return words("wait", text(uploadedBytes > 0 ? "send.nobody" : "send.ready"));
  const incomplete = peers.filter(({ complete }) => complete < 1);
  if (incomplete.length === 0) return words("done", text("send.done", { count: peers.length }));
  const count = incomplete.filter((peer) => !isUnstarted(peer)).length;
  if (count === 0) return words("wait", text("send.unstarted", { count: incomplete.length }));
  return words("busy", text("send.sending", { count }), [...sent, ...rate]);
}
