/**
 * Rivulet is a peer-to-peer CDN: browsers fetch a site's assets and video from each other over WebRTC, verify them by
 * hash, and fall back to the origin. `new Rivulet({ signal })` starts it; its `fetch` replaces the global one.
 *
 * This entry is one file, for bundlers that cannot split their output. `@rivulet/sdk/lazy` loads the engine on demand.
 * contributing/architecture.md explains the folders.
 *
 * @packageDocumentation
 */

import { isInstance } from "../base/realms.ts";
import type { Environment } from "../client/environment.ts";
import { plainGet } from "../client/http.ts";
import type { GivenOptions } from "../client/options.ts";
import { pageNotes } from "../client/page-notes.ts";
import type { PlayerState } from "../client/quality/measured-media.ts";
import { Rivulet as Client } from "../client/rivulet.ts";
import { handOver, isForHandOver } from "../client/segments/hand-over.ts";
import type { RivuletRequestInit, SegmentDetails } from "../client/segments/playback.ts";
import type { RivuletStats } from "../client/stats/statistics.ts";
import * as ipfs from "../ipfs/index.ts";
import * as advice from "../page/advice/index.ts";
import { Symptoms } from "../page/advice/symptoms.ts";
import { refuseOldBrowser, standIn } from "../page/stand-in.ts";
import { guarded } from "../platform/guard.ts";
import { pageUrl } from "../platform/urls.ts";
import { webRtcSupported } from "../platform/webrtc/support.ts";
import * as network from "../serverless/index.ts";
import * as chain from "../video/chain/index.ts";
import * as watched from "../video/watched/index.ts";
import { WHOLE_BUNDLE } from "./whole-bundle.ts";
import { OriginOnlyVisit } from "./whole-visit.ts";

export * from "./common-exports.ts";

interface SymptomWatch {
  onPlayer(): void;
  stop(): void;
}

/** A private field would make the class's type incompatible with that of `rivulet-engine.js`. */
const watches = new WeakMap<Client, SymptomWatch>();
const originOnly = new WeakMap<Client, OriginOnlyVisit>();

/** Fetches listed files from peers, verified by hash, and falls back to the origin. */
export class Rivulet extends Client {
  /** Never throws: a bad option rejects `ready` and emits `problem`. */
  constructor(options: GivenOptions, environment?: Environment) {
    try {
      refuseOldBrowser();
      const isPage = !environment && globalThis.document;
      const canShare = globalThis.crypto?.subtle && webRtcSupported();
      const visit = isPage && !canShare && options?.signal ? new OriginOnlyVisit(options) : undefined;
      super(options, environment, {
        ...WHOLE_BUNDLE,
        // Each measurement goes to one reader.
        ...(visit && { quality: () => undefined }),
        extension: async (name) => ({ chain, ipfs, network, watched })[name],
      });
      // The engine is starting by now, so this instance must stay the page's.
      if (isPage && webRtcSupported()) guarded(() => watches.set(this, watchSymptoms(this, options)));
      if (!visit) return;
      originOnly.set(this, visit);
      this.ready.catch((error) => visit.report(error));
    } catch (cause) {
      return standIn(new.target, cause);
    }
  }

  override async fetch(input: RequestInfo | URL, init?: RivuletRequestInit): Promise<Response> {
    if (init?.playback) {
      pageNotes().segment = {
        url: isInstance(input, Request) ? input.url : String(input),
        playback: init.playback,
      };
      watches.get(this)?.onPlayer();
    }
    const send = () => super.fetch(input, init);
    const visit = originOnly.get(this);
    const request = visit && init?.playback && plainGet(input, init, pageUrl(), this.authHeaders);
    return visit && isForHandOver(request) ? handOver(request, send, visit) : send();
  }

  override async keep(url: string, bytes: Uint8Array, details: SegmentDetails = {}): Promise<void> {
    const visit = originOnly.get(this);
    return visit ? visit.keep(url, bytes, details) : super.keep(url, bytes, details);
  }

  override bypassed(bytes: number): void {
    originOnly.get(this)?.bypassed(bytes);
    super.bypassed(bytes);
  }

  override get stats(): RivuletStats {
    return originOnly.get(this)?.stats ?? super.stats;
  }

  override measure(media: HTMLMediaElement, player?: PlayerState): void {
    super.measure(media, player);
    originOnly.get(this)?.quality.measure(media, player ?? {});
    watches.get(this)?.onPlayer();
  }

  override destroy(): Promise<void> {
    watches.get(this)?.stop();
    originOnly.get(this)?.stop();
    originOnly.delete(this);
    return super.destroy();
  }
}

function watchSymptoms(rivulet: Client, options: GivenOptions): SymptomWatch {
  const stopped = new AbortController();
  const page = { version: Client.version, options, hasPlayer: false };
  const symptoms = new Symptoms(rivulet, page, { load: async () => advice, signal: stopped.signal });
  return {
    onPlayer() {
      page.hasPlayer = true;
      symptoms.lookSoon();
    },
    stop: () => stopped.abort(),
  };
}
