import { lastOf } from "../../base/compat.ts";
import { second } from "../../base/time.ts";
import { playlistOrFolder } from "../../client/media/canonical-names.ts";
import { serviceUrl } from "../../client/media/service-offer.ts";
import type { GivenOptions } from "../../client/options.ts";
import { pageNotes } from "../../client/page-notes.ts";
import { IGNORE_HEADER, PAUSED_HEADER, type SegmentQuery } from "../../content/segment-query.ts";
import { marked } from "../../platform/origin/mark.ts";
import { resultWithin } from "../../platform/timers.ts";
import type { Advice } from "../../protocol/advice/causes.ts";
import {
  blockedByCsp,
  hashingPaused,
  noCors,
  originRefused,
  serverUnreachable,
  serviceRefused,
  urlsDiffer,
  websocketRefused,
} from "../../protocol/advice/server-advice.ts";
import { streamRequests } from "./inspection.ts";
import { LOOKS_FOR_PEERS } from "./trigger.ts";

const TIMEOUT_MS = 4 * second;

/** Requests that tell causes apart, since browsers hide why one has failed. A page sends each only once. */
export class Probes {
  readonly #options: GivenOptions;
  readonly #results = new Map<string, Promise<Advice | undefined>>();

  constructor(options: GivenOptions) {
    this.#options = options;
  }

  cors(): Promise<Advice | undefined> | undefined {
    const url = streamRequests().find(({ responseStatus }) => responseStatus === 0)?.name;
    if (!url) return undefined;
    const head = (mode: RequestMode) => request(url, { method: "HEAD", mode });
    return this.#once("cors", async () =>
      !(await head("cors")) && (await head("no-cors")) ? noCors(new URL(url).origin, origin) : undefined,
    );
  }

  signaling(): Promise<Advice | undefined> {
    return this.#once("signaling", async () => {
      const { origin: server, pathname } = new URL(this.#options.signal ?? "");
      const http = server.replace(/^ws/, "http");
      let isBlocked = false;
      const onViolation = ({ blockedURI, disposition }: SecurityPolicyViolationEvent) => {
        isBlocked ||= disposition === "enforce" && blockedURI.startsWith(server);
      };
      addEventListener("securitypolicyviolation", onViolation);
      try {
        // The server has only restarted.
        if (await opens(server + pathname)) return undefined;
        const body = await (await request(http + pathname))?.json().catch(() => undefined);
        if (isBlocked) return blockedByCsp(server);
        if (body?.code !== "upgrade-required") return serverUnreachable(server + pathname.replace(/\/$/, ""));
        return body.refusesOrigin ? originRefused(origin) : websocketRefused();
      } finally {
        removeEventListener("securitypolicyviolation", onViolation);
      }
    });
  }

  /** What the manifest service says of the latest segment. `round`: it may know more at a later look. */
  service(viewer: string, round: number): Promise<Advice | undefined> | undefined {
    const { signal = "", token, authHeaders } = this.#options;
    const { segment: latest, serviced: segment, opening } = pageNotes();
    if (!segment || segment.playback?.playlist !== latest?.playback?.playlist) return undefined;
    return this.#once(`service ${round}`, async () => {
      const { url, playback, isMapped } = segment;
      const playlist = playlistOrFolder(url, playback);
      const { title, first } = opening?.playlist === playlist ? opening : {};
      const live = playback?.live;
      // Neither costs the CDN a request: a map compares the viewer's bytes, and a download takes `connected`.
      const check = isMapped && !live ? lastOf(first ?? []) : undefined;
      const wanted = isMapped && !live ? [] : [{ ...playback?.segments?.[0], url }];
      const query: SegmentQuery = { viewer, title, live, waiting: true, first, check, wanted, loaded: [] };
      const bearer = authHeaders && (typeof token === "function" ? await token() : token);
      const response = await request(serviceUrl(signal, "/segments", { playlist }), {
        method: "POST",
        body: JSON.stringify(query),
        headers: bearer ? { authorization: `Bearer ${bearer}` } : {},
      });
      const flags = response?.headers.get(IGNORE_HEADER);
      if (flags) return urlsDiffer(flags);
      // A short buffer may be behind it, which only the last look judges.
      if (round === LOOKS_FOR_PEERS && response?.headers.has(PAUSED_HEADER)) return hashingPaused();
      if (!response || response.ok) return undefined;
      const { code, message } = await response.json();
      return code === "resource-excluded" ? undefined : serviceRefused(response.status, message);
    });
  }

  #once(name: string, probe: () => Promise<Advice | undefined>): Promise<Advice | undefined> {
    const result = this.#results.get(name) ?? probe().catch(() => undefined);
    this.#results.set(name, result);
    return result;
  }
}

/** Undefined where there is no response that the page may have. */
function request(url: string, init?: RequestInit): Promise<Response | undefined> {
  return resultWithin(TIMEOUT_MS, fetch(marked(url), init)).catch(() => undefined);
}

async function opens(url: string): Promise<boolean | undefined> {
  const socket = new WebSocket(url);
  const opening = new Promise<boolean>((resolve) => {
    socket.onopen = socket.onerror = ({ type }) => resolve(type === "open");
  });
  return resultWithin(TIMEOUT_MS, opening).finally(() => socket.close());
}
