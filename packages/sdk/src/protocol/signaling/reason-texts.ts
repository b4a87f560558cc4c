import type { FallbackReason, OriginBytesByReason } from "./report.ts";

/** `patientFiles`: of a page that lets its files wait for peers. */
export type ContentKind = "video" | "files" | "patientFiles";

/** What a site's owner is told about a reason. */
export interface ReasonText {
  /** A few words, for a table or a legend. */
  readonly label: string;
  /** One sentence that says why the bytes came from the origin. */
  readonly why: string;
  /** What to do about it. */
  readonly advice: string;
  /** In place of `advice`, where the content is known to be of this kind. */
  readonly video?: string;
  readonly files?: string;
  /** In place of `files`. */
  readonly patientFiles?: string;
}

/** For content of an unknown kind, the advice is that for both. */
export function byContent<Text extends Record<"video" | "files", string>>(
  text: Text,
): Text & Pick<ReasonText, "advice"> {
  return { ...text, advice: `${text.video} ${text.files}` };
}

/** What the console needs. */
export const REASON_ADVICE: Readonly<Record<FallbackReason, Omit<ReasonText, "label">>> = {
  alone: {
    why: "No other visitor was there to share with.",
    advice: "To test, open the page in a second browser or profile: tabs count as one visitor.",
  },
  "no-signaling": {
    why: "The signaling server was unreachable or refused the page.",
    advice: "Run `rivulet check` on the page to find out which.",
  },
  "no-route": {
    why: "Other visitors were there, but no connection to them opened.",
    advice: "Run `rivulet check` to test STUN. Strict networks also need TURN.",
  },
  "not-on-peers": {
    why: "No connected peer had these bytes.",
    advice:
      "One visitor has to fetch each piece first. If this share stays high, too few load the same URLs at the same time.",
  },
  "too-early": /* @__PURE__ */ byContent({
    why: "The bytes were requested before peers could be asked for them.",
    video: "A player cannot wait at startup and after a seek. If this share stays high, let it buffer more.",
    files: "Let files wait longer for peers with patienceMs, or request them later.",
    patientFiles:
      "On a first visit, the browser loads images and files under 4 MiB before Rivulet runs. Give an image data-rivulet in place of src, and request other files after Rivulet.controlled.",
  }),
  "too-slow": /* @__PURE__ */ byContent({
    why: "Peers would have delivered too late.",
    video: "Let the player buffer more, or play further behind a live edge.",
    files: "Raise maxSlowdown for files.",
    patientFiles: "More visitors have to be online, or files have to wait longer.",
  }),
  "too-small": {
    why: "The files were too small to be worth a request to a peer.",
    advice: "Rivulet saves on large files and video; leave small ones to the HTTP cache.",
  },
  "not-listed": /* @__PURE__ */ byContent({
    why: "There were no valid hashes for these bytes.",
    video: "Unless the video is excluded, `rivulet check --playlist` says why.",
    files: "Generate the files' manifest again.",
  }),
  "visitor-policy": {
    why: "The visitor's browser, privacy settings, connection or CPU load ruled out peers.",
    advice: "In the page, rivulet.error or rivulet.sharing.because names the cause.",
  },
  "site-policy": {
    why: "The site's policy kept the visit from using peers.",
    advice: "Check mode, sharePercent, uploads and minViewers in the signaling server's policy.",
  },
  "control-group": {
    why: "The visit ran without peers, for comparison.",
    advice: "Lower controlPercent once the status page has a verdict.",
  },
  "dry-run": {
    why: "Other visitors were there, but a dry run connects to nobody.",
    advice: "Peers could have saved at most these bytes. Set the policy's mode to on to use them.",
  },
  "site-group": {
    why: "The visitor's network is in a site group that is off or download only, such as a VPN.",
    advice:
      "Check its mode in the signaling server's site groups; download only needs a seeder or downloadFrom.",
  },
  "low-bandwidth": {
    why: "The viewer had no bandwidth to spare beyond the video that it played.",
    advice: "Nothing needs fixing: peers could have made this viewer stall.",
  },
};

export const REASON_LABELS: Readonly<Record<FallbackReason, string>> = {
  alone: "Alone",
  "no-signaling": "No signaling server",
  "no-route": "No route to peers",
  "not-on-peers": "Nobody had it",
  "too-early": "Needed too early",
  "too-slow": "Peers too slow",
  "too-small": "Too small",
  "not-listed": "Not listed",
  "visitor-policy": "Visitor's device",
  "site-policy": "Site's policy",
  "control-group": "Control group",
  "dry-run": "Dry run",
  "site-group": "Site group",
  "low-bandwidth": "Slow connection",
};

export const REASON_TEXTS: Readonly<Record<FallbackReason, ReasonText>> = /* @__PURE__ */ withLabels();

function withLabels(): Record<FallbackReason, ReasonText> {
  const texts = {} as Record<FallbackReason, ReasonText>;
  for (const reason of Object.keys(REASON_LABELS) as FallbackReason[])
    texts[reason] = { label: REASON_LABELS[reason], ...REASON_ADVICE[reason] };
  return texts;
}

/** The reasons that have bytes, the largest first. Those of a later release are left out. */
export function rankReasons(bytes: Partial<OriginBytesByReason> = {}): [FallbackReason, number][] {
  return (Object.keys(REASON_ADVICE) as FallbackReason[])
    .map((reason): [FallbackReason, number] => [reason, bytes[reason] ?? 0])
    .filter(([, count]) => count > 0)
    .sort(([, a], [, b]) => b - a);
}
