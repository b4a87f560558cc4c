import { keepFragment } from "../keep-fragment.ts";
import { Announcer } from "./parts/announcer.ts";
import { Receiver } from "./receiver/receiver.ts";
import { Sender } from "./sender/sender.ts";
import type { Sharing } from "./sharing.ts";

/** The page receives when its URL has a fragment, and sends otherwise. */
export function startSharePage(root: HTMLElement, sharing: Sharing): void {
  const announcer = new Announcer();
  document.body.append(announcer.element);
  if (location.hash.length > 1) new Receiver({ root, sharing, announcer }).start(location.href);
  else new Sender({ root, sharing, announcer }).start();
  keepFragment();
  // Another link was typed over this one: a new beginning.
  addEventListener("hashchange", () => location.reload());
}
