import { type Agent, request } from "node:http";
import { type SegmentQuery, TICKET_HEADER } from "@rivulet/sdk/content";
import {
  type AnnounceMessage,
  type ClientMessage,
  type ContentId,
  type PeerId,
  type Random,
  SIGNAL_VERSION,
} from "@rivulet/sdk/protocol";
import { contentNo, identity } from "../../../test/support/signaling/identities.ts";
import { addressNo, signalsOf } from "../capacity/viewer-messages.ts";
import { FrameSocket } from "../signaling/frame-socket.ts";
import { textFrame } from "../signaling/frames.ts";
import type { Catalogue } from "./catalogue.ts";
import { type Packager, SEGMENT_BYTES } from "./packager.ts";

export const SITE = "https://www.example";
/** A page waits for hashes for a quarter of its buffer. */
const WAIT_MS = 1000;
const DIALS = 8;
/** Chromium's SDP and three ICE candidates, from each end. */
const SIGNALS_PER_DIAL = 8;
/** The title's and the track's. */
const SWARMS = [contentNo(0), contentNo(1)];
/** Linux has 28,000 local ports for each. */
const SOURCES = 8;

/** What all viewers of a run share. */
export interface Audience {
  /** Of the server's processes. As behind the recipes, a viewer keeps one for its WebSocket, and its requests go to each in turn. */
  readonly ports: readonly number[];
  /** The URL of the segments' folder. */
  readonly folder: string;
  readonly isSigned: boolean;
  readonly packager: Packager;
  readonly catalogue: Catalogue;
  /** A proxy's connections. */
  readonly agent: Agent;
  readonly random: Random;
  readonly counts: Record<"segments" | "inTime" | "requests" | "refused", number>;
  /** Without a timer of its own. */
  later(ms: number, action: () => void): void;
}

/** Sends the server what a page with a live stream does, and has no peers. It follows `video/hashes/` in the SDK. */
export class Viewer {
  /** Welcomed, and in its swarms. */
  isIn = false;
  /** For each swarm of a watched title that the server has responded about: whether it is a member. */
  readonly isHolding = new Map<ContentId, boolean>();
  readonly #watched: readonly AnnounceMessage[];
  readonly #n: number;
  readonly #audience: Audience;
  #socket: FrameSocket | undefined;
  #dials = 0;
  #retryMs = 500;
  /** The newest segment that it has the hashes of. */
  #listed = -1;
  #oneIn = 0;
  #ticket: string | undefined;
  #awaited: { readonly segment: number; readonly untilMs: number }[] = [];
  #unreportedBytes = 0;
  #isRequesting = false;
  #hasLeft = false;

  constructor(n: number, audience: Audience) {
    this.#n = n;
    this.#audience = audience;
    this.#watched = audience.catalogue.drawAnnounces(audience.random);
    this.#connect();
  }

  /** It is in, and the server has responded to all its announces. */
  get isSettled(): boolean {
    return this.isIn && this.isHolding.size === this.#watched.length;
  }

  /** Its player has found this segment in the playlist. */
  play(segment: number): void {
    const { counts, random, packager } = this.#audience;
    if (!this.isIn) return;
    counts.segments++;
    this.#unreportedBytes += packager.sizeBytes;
    if (this.#listed >= segment) return void counts.inTime++;
    this.#awaited.push({ segment, untilMs: performance.now() + WAIT_MS });
    if (this.#isRequesting) return;
    if (random.next() * this.#oneIn < 1) this.#request(segment);
    else this.#oneIn >>= 3;
  }

  leave(): void {
    this.#hasLeft = true;
    this.#socket?.destroy();
  }

  #connect(): void {
    const { ports, later, random, counts } = this.#audience;
    const n = this.#n;
    const headers = [`Origin: ${SITE}`, `X-Forwarded-For: ${addressNo(n)}`];
    const to = {
      port: ports[n % ports.length] ?? 0,
      path: "/",
      from: `127.0.2.${1 + (n % SOURCES)}`,
      headers,
    };
    const retry = () => {
      this.isIn = false;
      this.isHolding.clear();
      later(this.#retryMs * random.next(), () => this.#hasLeft || this.#connect());
      this.#retryMs = Math.min(2000, 2 * this.#retryMs);
    };
    const socket = new FrameSocket(to, {
      frame: (bytes, start, end) => this.#receive(socket, bytes.toString("latin1", start, end)),
      closed: retry,
    });
    this.#socket = socket;
    socket.opened().then(
      () => this.#send({ type: "hello", version: SIGNAL_VERSION, ...identity(n + 1), policy: true }),
      (error) => {
        counts.refused += Number(error.status === 503);
        retry();
      },
    );
  }

  #receive(socket: FrameSocket, text: string): void {
    // Most messages are these two kinds, which need no parsing.
    if (text.startsWith('{"type":"segments"')) {
      this.#oneIn = Number(/"oneIn":(\d+)/.exec(text)?.[1]);
      return this.#list(text);
    }
    if (text.startsWith('{"type":"introduce"') && !text.includes('"offer"')) return;
    const message = JSON.parse(text);
    if (message.type === "welcome") this.#welcomed(socket, message);
    if (message.type === "introduce") this.#signal("answer", message.from, message.content);
    const content = message.type === "peers" ? message.content : message.about?.content;
    if (content && !SWARMS.includes(content))
      return void this.isHolding.set(content, message.type === "peers");
    if (message.type !== "peers") return;
    if (!this.isIn) this.#every(socket, message.intervalMs, () => this.#announce());
    this.isIn = true;
    for (const { peer } of message.peers.slice(0, DIALS - this.#dials)) {
      this.#dials++;
      this.#signal("offer", peer, message.content);
    }
  }

  #welcomed(socket: FrameSocket, { heartbeatMs, reportMs }: { heartbeatMs: number; reportMs: number }): void {
    let sequence = 0;
    this.#retryMs = 500;
    this.#follow();
    this.#announce();
    this.#every(socket, heartbeatMs, () => this.#send({ type: "ping" }));
    this.#every(socket, reportMs, () =>
      this.#send({
        type: "report",
        group: "peers",
        sequence: sequence++,
        title: "cdn.example/live/index.m3u8",
        originBytes: { "too-slow": SEGMENT_BYTES },
        originDecodedBytes: SEGMENT_BYTES,
        peerBytes: 6 * SEGMENT_BYTES,
        storeBytes: 0,
        uploadedBytes: 6 * SEGMENT_BYTES,
        wastedBytes: 0,
        dials: 0,
        dialsOpened: 0,
        quality: { playedMs: reportMs, stalledMs: 0, stalls: 0, bitrate: 5e6 },
      }),
    );
  }

  #every(
    socket: FrameSocket,
    ms: number,
    action: () => void,
    firstMs = ms * this.#audience.random.next(),
  ): void {
    this.#audience.later(firstMs, () => {
      if (!socket.isOpen) return;
      action();
      this.#every(socket, ms, action, ms);
    });
  }

  #follow(): void {
    if (this.#ticket) this.#send({ type: "follow", ticket: this.#ticket });
  }

  #announce(): void {
    for (const content of SWARMS)
      this.#send({
        type: "announce",
        content,
        free: 4,
        playing: { track: 1 },
        want: 12,
        complete: false,
        file: true,
      });
    for (const announce of this.#watched) this.#send(announce);
  }

  #signal(type: "offer" | "answer", to: PeerId, content: ContentId): void {
    for (const message of signalsOf(type, { to, content, signalsPerDial: SIGNALS_PER_DIAL }))
      this.#send(message);
  }

  #send(message: ClientMessage): void {
    if (this.#socket?.isOpen) this.#socket.write(textFrame(JSON.stringify(message)));
  }

  #request(segment: number): void {
    const { ports, folder, isSigned, agent, counts } = this.#audience;
    const signature = isSigned ? `?token=viewer-${this.#n}` : "";
    const query: SegmentQuery = {
      viewer: identity(this.#n + 1).peer,
      live: true,
      connected: true,
      waiting: true,
      follow: { track: `${folder}*.ts`, group: "main" },
      wanted: [{ url: `${folder}${segment}.ts${signature}` }],
      loaded: [{ folder, files: [], originBytes: 0, peerBytes: this.#unreportedBytes }],
    };
    this.#unreportedBytes = 0;
    this.#isRequesting = true;
    const path = `/segments?${new URLSearchParams({ playlist: `${folder}index.m3u8${signature}`, mapped: "1" })}`;
    const headers = { origin: SITE, "x-forwarded-for": addressNo(this.#n) };
    const port = ports[counts.requests++ % ports.length];
    request({ host: "127.0.0.1", port, method: "POST", path, headers, agent }, (response) => {
      let text = "";
      response.setEncoding("latin1").on("error", Boolean);
      response.on("data", (part) => (text += part));
      response.on("end", () => {
        this.#ticket = response.headers[TICKET_HEADER]?.toString();
        this.#follow();
        this.#list(text);
      });
    })
      .on("error", Boolean)
      .on("close", () => {
        this.#isRequesting = false;
      })
      .end(JSON.stringify(query));
  }

  #list(text: string): void {
    const [, segment = -1] = /\/(\d+)\.ts[^{]*root/.exec(text) ?? [];
    this.#listed = Math.max(this.#listed, Number(segment));
    const now = performance.now();
    const awaited = this.#awaited.filter(({ untilMs }) => now <= untilMs);
    this.#awaited = awaited.filter((one) => one.segment > this.#listed);
    this.#audience.counts.inTime += awaited.length - this.#awaited.length;
    const [next] = this.#awaited;
    if (next && this.#oneIn === 1 && !this.#isRequesting) this.#request(next.segment);
  }
}
