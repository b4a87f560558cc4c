import { formatBytes } from "../../panel/format.ts";

export interface Trouble {
  readonly code: string;
  readonly title: string;
  readonly text: string;
  /** What the person may press; none where the page recovers by itself. */
  readonly remedy?: "reload" | "send-again" | undefined;
}

/** What the page reads of an error: Rivulet's own, or a foreign one, which has no code. */
interface Told {
  readonly code?: unknown;
  readonly message: string;
}

type Words = Omit<Trouble, "code">;

/** The words for what a person can do something about; `message` is the error's own, which knows the particulars. */
const WORDS: Readonly<Record<string, (message: string) => Words>> = {
  "bad-link": () => ({
    title: "This link is incomplete",
    text: "Part of it is missing or was changed. Ask for it again and copy all of it.",
  }),
  "unsupported-browser": () => ({
    title: "This browser cannot connect to others",
    text: "WebRTC is unsupported or disabled. Use a current Chrome, Edge, Firefox or Safari.",
  }),
  "insecure-context": () => ({
    title: "This page needs HTTPS",
    text: "Browsers allow the encryption that it needs only over HTTPS. Open it with https://.",
  }),
  "storage-full": (message) => ({ title: "Not enough storage space", text: message, remedy: "reload" }),
  "storage-unavailable": (message) => ({
    title: "Files are kept in memory",
    text: `${message} Save the files before you close the page, or they are lost.`,
  }),
  "share-open-elsewhere": () => ({
    title: "Open in another tab",
    text: "This link is open in another tab of this browser. Continue there, or close that tab and try again here.",
    remedy: "reload",
  }),
  // The message gives the cause: a man in the middle, a peer without the link, or another version.
  "peer-untrusted": (message) => ({
    title: "An untrusted connection was closed",
    text: message,
  }),
  "password-wrong": () => ({
    title: "Someone entered a wrong password",
    text: "Nothing was sent to them. They can try again.",
  }),
  "file-changed": (message) => ({
    title: "A file was changed after it was shared",
    text: message,
    remedy: "send-again",
  }),
  "files-missing": (message) => ({ title: "Some files are missing", text: message }),
  "storage-corrupt": (message) => ({ title: "A received file was damaged", text: message }),
  "file-unreadable": (message) => ({ title: "A file cannot be read", text: message, remedy: "send-again" }),
  "file-unwritable": (message) => ({ title: "A file cannot be written", text: message }),
  "worker-unavailable": () => ({
    title: "Part of this page did not load",
    text: "The file transfer script could not be loaded. Check your connection and reload the page.",
    remedy: "reload",
  }),
  "signaling-refused": (message) => ({
    title: "The signaling server rejected this page",
    text: message,
    remedy: "reload",
  }),
  "protocol-version": () => ({
    title: "Version mismatch",
    text: "The other side uses another version. Both of you should reload the page.",
    remedy: "reload",
  }),
  "share-malformed": () => ({
    title: "The file list is invalid",
    text: "The sender's file list is malformed. Ask for a new link.",
  }),
};

/** The message for an error. */
export function troubleOf(error: unknown): Trouble {
  const told: Told = error instanceof Error ? error : { message: String(error) };
  const { code } = told;
  const message = readable(told.message);
  const known = typeof code === "string" && Object.hasOwn(WORDS, code) ? WORDS[code] : undefined;
  if (typeof code === "string" && known) return { code, ...known(message) };
  return { code: String(code ?? "unknown"), title: "Something went wrong", text: message, remedy: "reload" };
}

/** Formats byte counts, and drops piece numbers, which mean nothing to users. */
function readable(message: string): string {
  return message
    .replace(/\b(\d{4,}) bytes\b/g, (_, bytes: string) => formatBytes(Number(bytes)))
    .replace(/\bPiece \d+\b/g, "A part of a file");
}

export const NO_DISK: Trouble = {
  code: "storage-unavailable",
  title: "Files are kept in memory",
  text: "This browser does not let the page write to disk, as in a private window. Files must fit in memory. Save them before you close the page, or they are lost.",
};

export const SERVER_DOWN: Trouble = {
  code: "signaling-down",
  title: "The signaling server cannot be reached; trying again.",
  text: "Existing connections keep working. No one new can connect until it is back.",
};

/** Whether the page can do anything at all in this browser. */
export function troubleHere(): Trouble | undefined {
  if (!isSecureContext) return troubleOf(coded("insecure-context"));
  if (!("RTCPeerConnection" in globalThis)) return troubleOf(coded("unsupported-browser"));
  return undefined;
}

function coded(code: string): Error {
  return Object.assign(new Error(code), { code });
}
