/**
 * Rivulet is a peer-to-peer CDN: browsers fetch a site's assets and video from each other over WebRTC, verify them by
 * hash, and fall back to the origin. `new Rivulet({ signal })` starts it; its `fetch` replaces the global one.
 *
 * This entry is one file, for bundlers that cannot split their output. `@rivulet/sdk/lazy` loads the engine on demand.
 * docs/architecture.md explains the folders.
 *
 * @packageDocumentation
 */

import { isInstance } from "../base/realms.ts";
import type { Environment } from "../client/environment.ts";
import type { GivenOptions } from "../client/options.ts";
import { pageNotes } from "../client/page-notes.ts";
import type { PlayerState } from "../client/quality/measured-media.ts";
import { Rivulet as Client } from "../client/rivulet.ts";
import type { RivuletRequestInit } from "../client/segments/playback.ts";
import * as ipfs from "../ipfs/index.ts";
import * as advice from "../page/advice/index.ts";
import { Symptoms } from "../page/advice/symptoms.ts";
import { webRtcSupported } from "../platform/webrtc/support.ts";
import * as network from "../serverless/index.ts";
import * as chain from "../video/chain/index.ts";
import { WHOLE_BUNDLE } from "./whole-bundle.ts";

export * from "./common-exports.ts";

/** Fetches listed files from peers, verified by hash, and falls back to the origin. */
export class Rivulet extends Client {
  readonly #destroyed = new AbortController();
  readonly #page: { readonly options: GivenOptions; hasPlayer: boolean };
  readonly #symptoms: Symptoms | undefined;

  /** Never throws: a bad option rejects `ready` and emits `problem`. */
  constructor(options: GivenOptions, environment?: Environment) {
    super(options, environment, {
      ...WHOLE_BUNDLE,
      extension: async (name) => ({ chain, ipfs, network })[name],
    });
    this.#page = { options, hasPlayer: false };
    if (!environment && globalThis.document && webRtcSupported())
      this.#symptoms = new Symptoms(this, this.#page, {
        load: async () => advice,
        signal: this.#destroyed.signal,
      });
  }

  override fetch(input: RequestInfo | URL, init?: RivuletRequestInit): Promise<Response> {
    if (init?.playback) {
      pageNotes().segment = {
        url: isInstance(input, Request) ? input.url : String(input),
        playback: init.playback,
      };
      this.#onPlayer();
    }
    return super.fetch(input, init);
  }

  override measure(media: HTMLMediaElement, player?: PlayerState): void {
    super.measure(media, player);
    this.#onPlayer();
  }

  override destroy(): Promise<void> {
    this.#destroyed.abort();
    return super.destroy();
  }

  #onPlayer(): void {
    this.#page.hasPlayer = true;
    this.#symptoms?.lookSoon();
  }
}
