// The types of `@rivulet/sdk/rivulet-share.js`.
import type { RivuletError } from "../../base/errors.ts";
import type { SendOptions, Shareable } from "../browser/api.ts";
import type { SharedFile } from "../format/file-stream.ts";
import type { ShareProgress } from "../transfer/share.ts";
import type { ShareTexts } from "./texts.ts";

export type { ShareTexts };

/** The options of `share` and `receive` that a site can give to the element. */
export type ShareElementOptions = Partial<Omit<SendOptions, "password">>;

/** `<rivulet-share>`, which `rivulet-share.js` defines. Its attributes are `signal`, `token` and `page`. */
export interface ShareElement extends HTMLElement {
  /** Replaces texts by their keys. */
  texts?: ShareTexts | undefined;
  /** Options for `share` and `receive`, except `password`. They override the attributes, and are read for each transfer. */
  options?: ShareElementOptions | undefined;
  /** True while a sender's link works, and while a receiver downloads or saves. Removing the element would end that. */
  readonly running: boolean;
  /** The link that the element sends or has opened; empty if there is none. */
  readonly link: string;
  /**
   * Adds files to those that the user is choosing. The user still presses **Create the link**.
   * @throws RivuletError `bad-option` while the element has a link or is not in a document; `file-unreadable`.
   */
  addFiles(files: Iterable<Shareable>): Promise<void>;
  /** Ends the transfer without asking the user, and shows the empty drop zone. */
  stop(): Promise<void>;
}

export type ShareRole = "sender" | "receiver";

/** `complete` and `declined` are a receiver's. A sender's link works until it is `stopped`. */
export type ShareEnd = "complete" | "declined" | "stopped" | "failed";

/** The events of `<rivulet-share>`. They bubble, except the `rivulet-end` of an element that was removed. */
export interface ShareElementEvents {
  /** The sender has a new link. */
  "rivulet-link": CustomEvent<{ readonly link: string; readonly files: readonly SharedFile[] }>;
  /** The element begins to receive a link. If it is hidden, show it now: it may ask for a password. */
  "rivulet-open": CustomEvent<{ readonly link: string }>;
  /** The receiver is asked to accept these files. */
  "rivulet-offer": CustomEvent<{ readonly files: readonly SharedFile[] }>;
  /** At most four times a second while something changes, and at each change of state. */
  "rivulet-progress": CustomEvent<ShareProgress & { readonly role: ShareRole }>;
  /** Once for each `rivulet-link` and `rivulet-open`. At `complete`, a single file is saved, and several are not yet. */
  "rivulet-end": CustomEvent<{ readonly role: ShareRole; readonly reason: ShareEnd }>;
  /** Something went wrong. If it ends the transfer, `rivulet-end` follows. */
  "rivulet-error": CustomEvent<{ readonly error: RivuletError }>;
}

declare global {
  interface HTMLElementTagNameMap {
    "rivulet-share": ShareElement;
  }
  interface GlobalEventHandlersEventMap extends ShareElementEvents {}
}
