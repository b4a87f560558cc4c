import type { PeerId } from "../../../base/ids.ts";
import type { Resource } from "../../../content/manifest.ts";
import type { Message, Position } from "./messages.ts";

/** A link as a manifest names it. */
export interface Head extends Position {
  readonly hash: string;
  /** Seconds since the chain began. */
  readonly time: number;
}

/** A link whose signature is right. */
export interface SignedLink extends Head {
  readonly before: string;
  readonly resources: readonly Resource[];
  readonly bytes: Uint8Array;
}

/** Everything that can happen to a `Follower`. */
export type ChainInput =
  /** Follows every other input once its effects are performed, and comes at `wakeAt`. */
  | { readonly type: "tick" }
  /** A manifest was loaded; without a head it names no chain that can be used. */
  | { readonly type: "manifest"; readonly head: Head | undefined }
  /**
   * The player waits until `until` for a segment that is not listed. `isDoubt`: it is, but its name may have been used
   * again since.
   */
  | { readonly type: "needed"; readonly need: number; readonly until: number; readonly isDoubt: boolean }
  | { readonly type: "listed"; readonly need: number }
  | { readonly type: "uploads"; readonly isAllowed: boolean }
  | { readonly type: "met" | "left"; readonly peer: PeerId }
  | { readonly type: "message"; readonly peer: PeerId; readonly message: Message<SignedLink | "wrong"> }
  /** The result of `fetch`; without links when it failed. */
  | { readonly type: "fetched"; readonly after: Position; readonly links: readonly SignedLink[] | undefined };

export type ChainEffect =
  | { readonly type: "send"; readonly peer: PeerId; readonly message: Message }
  | { readonly type: "cut"; readonly peer: PeerId; readonly why: string }
  /** Ask the origin for the links after this one. */
  | { readonly type: "fetch"; readonly after: Position }
  | { readonly type: "list"; readonly resources: readonly Resource[] }
  /** The need is met; its request goes on after this time. */
  | { readonly type: "release"; readonly need: number; readonly afterMs: number }
  /** The manifest has to answer this need. */
  | { readonly type: "give-up"; readonly need: number }
  /** The publisher signed two stories, which differ at this number or before. */
  | { readonly type: "fork"; readonly number: number };
