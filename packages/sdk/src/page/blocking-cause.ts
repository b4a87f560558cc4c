import type { ErrorMessage } from "../protocol/signaling/index.ts";

/** Why a page without an engine cannot share, for now or for one title. An engine would change nothing about it. */
export type BlockingCause =
  /** The browser plays HLS itself, and there is no Service Worker. */
  | { readonly is: "native-playback" }
  /** A player still uses the instance. */
  | { readonly is: "destroyed" }
  | { readonly is: "refused"; readonly message: ErrorMessage }
  /** The socket could not be created, or the token function has thrown. */
  | { readonly is: "cannot-connect"; readonly error: unknown }
  /** That of the option `manifest` did not load. */
  | { readonly is: "no-manifest"; readonly manifest: string }
  /** The manifest beside the playlist did not load, or lacks most segments. */
  | { readonly is: "unlisted"; readonly manifest: string; readonly segment: string }
  /** The URLs of a title seem to differ between viewers. `segment`: its canonical URL. */
  | { readonly is: "own-tokens"; readonly playlist: string; readonly segment: string };
