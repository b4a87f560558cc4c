import type {
  ReceivedShare,
  ReceiveOptions,
  SendOptions,
  SentShare,
  Shareable,
  ShareOptions,
} from "../browser/api.ts";
import type { ShareCode } from "../code/offer.ts";
import type { Announcer } from "./parts/announcer.ts";
import type { Translate } from "./texts.ts";
import type { TransferEvents } from "./transfer-events.ts";

/** What the element needs of `@rivulet/sdk/share`. */
export interface Sharing {
  share(files: Iterable<Shareable>, options: SendOptions): Promise<SentShare>;
  receive(link: string, options: ReceiveOptions): Promise<ReceivedShare>;
  offerCode(link: string, options: SendOptions): Promise<ShareCode>;
  redeemCode(code: string, options: ReceiveOptions): Promise<string>;
  droppedFiles(dataTransfer: DataTransfer): Promise<Shareable[]>;
  /** @throws RivuletError `bad-link`. */
  readShareLink(text: string): { readonly token: string; readonly needsPassword: boolean };
}

/** What the element gives to its sender or receiver. */
export interface ScreenContext {
  readonly root: HTMLElement;
  readonly sharing: Sharing;
  readonly announcer: Announcer;
  readonly events: TransferEvents;
  readonly text: Translate;
  readonly settings: () => Promise<ShareOptions>;
  /** The page that new links open. */
  readonly page: () => URL;
  /** Replaces this screen with a new one for the same link. */
  readonly restart: () => void;
  /** Replaces this screen with a receiver of the token, or with a sender. */
  readonly navigate: (token: string | undefined) => void;
}

/** The sender or the receiver. */
export interface Screen {
  /** The link that it sends or receives; empty if there is none. */
  readonly link: string;
  readonly isRunning: boolean;
  /** Shows the same state with new texts. */
  redraw(): void;
  /** Ends the transfer, and removes all listeners from the page. */
  stop(): Promise<void>;
}
