import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { existsSync, readFileSync, renameSync, statSync, writeFileSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { basename, join } from "node:path";
import type { TestContext } from "node:test";
import { decodeServerMessage, type SegmentsMessage, SIGNAL_VERSION } from "@rivulet/sdk/protocol";
import { type SegmentQuery, TICKET_HEADER } from "#sdk/content/segment-query.ts";
import { waitFor } from "../wait-for.ts";
import { identity } from "./identities.ts";
import { mediaPlaylist, serve } from "./manifest-stage.ts";
import { TestClient } from "./test-client.ts";
import { hashOf, storeFolder } from "./title-stage.ts";

/** One piece of noise, which is the same for each name. */
export function segmentBytes(name: string, outputLength = 5000): Buffer {
  return createHash("shake256", { outputLength }).update(name).digest();
}

/** Responds in the CDN's place, and then returns true. */
type Gate = (url: URL, response: ServerResponse, request: IncomingMessage) => unknown;

/** A packager's folder, and a CDN that serves it as `/live/`. */
export async function packager(t: TestContext, gate: Gate = () => false) {
  const folder = storeFolder(t);
  const requests: string[] = [];
  const cdn = await serve(t, async (request, response) => {
    const url = new URL(request.url ?? "", cdn);
    requests.push(`${request.method} ${basename(url.pathname)}${url.search}`);
    if (await gate(url, response, request)) return;
    const path = join(folder, basename(url.pathname));
    if (!existsSync(path)) return void response.writeHead(404).end();
    const bytes = readFileSync(path);
    const headers = { etag: `"${hashOf(bytes)}"`, "last-modified": statSync(path).mtime.toUTCString() };
    const [first, last] =
      /^bytes=(\d+)-(\d+)$/
        .exec(request.headers.range ?? "")
        ?.slice(1)
        .map(Number) ?? [];
    if (request.headers["if-none-match"] === headers.etag) response.writeHead(304, headers).end();
    else if (first !== undefined && last !== undefined && last < bytes.length)
      response
        .writeHead(206, { ...headers, "content-range": `bytes ${first}-${last}/${bytes.length}` })
        .end(bytes.subarray(first, last + 1));
    else response.writeHead(200, { ...headers, "content-length": bytes.length }).end(bytes);
  });
  const base = `${cdn}/live/`;
  const listed = new Map<string, string[]>();
  const write = (name: string, bytes: Uint8Array | string = segmentBytes(name)) =>
    writeFileSync(join(folder, name), bytes);
  const writePlaylist = (name: string, text: string) => {
    write("draft", text);
    renameSync(join(folder, "draft"), join(folder, name));
  };
  return {
    cdn,
    base,
    folder,
    requests,
    /** The server's options for either way to read the segments. */
    sources: {
      mapped: { originMap: [`${base}=${folder}`], trustProxy: ["loopback"] },
      downloaded: { origins: [cdn], manifestAllowPrivate: true, trustProxy: ["loopback"] },
    },
    /** No playlist names it. */
    write,
    writePlaylist,
    /** Writes a segment of 2 s, and appends it to a playlist. */
    publish(name: string, { bytes = segmentBytes(name), playlist = "index.m3u8" } = {}): void {
      const names = [...(listed.get(playlist) ?? []), name];
      listed.set(playlist, names);
      write(name, bytes);
      writePlaylist(playlist, mediaPlaylist(names));
    },
  };
}

interface Joining {
  readonly base: string;
  readonly n: number;
  readonly address?: string;
  /** The query of its URLs. */
  readonly signature?: string;
  readonly track?: string;
  readonly playlist?: string;
  /** For its requests, and for its WebSocket. */
  readonly token?: string;
  readonly socketToken?: string;
  /** Default: that of its WebSocket. */
  readonly httpUrl?: string;
}

/** The first hash of each segment in a list, by file name. */
export function hashesIn(text: string): Record<string, string> {
  const segments: { url: string; pieces: string }[] = JSON.parse(text).segments ?? [];
  return Object.fromEntries(
    segments.map(({ url, pieces }) => [
      basename(new URL(url).pathname),
      Buffer.from(pieces, "base64url").toString("hex"),
    ]),
  );
}

/** What `hashesIn` returns for the finished segments. */
export function rightHashes(...names: readonly string[]): Record<string, string> {
  return Object.fromEntries(names.map((name) => [name, hashOf(segmentBytes(name))]));
}

/** A page's WebSocket and its requests for segment lists, from an address of its own. */
export async function liveViewer(t: TestContext, url: string, joining: Joining) {
  const {
    base,
    n,
    address = `11.0.0.${n}`,
    signature = "",
    track = "*.ts",
    playlist = "index.m3u8",
    token,
    socketToken,
  } = joining;
  const headers = { "x-forwarded-for": address };
  const client = await TestClient.connect(socketToken ? `${url}?token=${socketToken}` : url, { headers });
  t.after(() => client.socket.terminate());
  client.send({ type: "hello", version: SIGNAL_VERSION, ...identity(n) });
  const { manifests } = await client.next("welcome");
  const query = `playlist=${encodeURIComponent(base + playlist + signature)}${manifests?.mapped ? "&mapped=1" : ""}`;
  const messages: SegmentsMessage[] = [];
  /** Resolves when the server has handled all that was sent, and all that it has sent before has arrived. */
  const settle = async () => {
    client.send({ type: "ping" });
    for (;;) {
      const message = decodeServerMessage(await client.nextText("pong"));
      if (message.type === "pong") return;
      assert.equal(message.type, "segments");
      messages.push(message);
    }
  };
  const post = (names: readonly string[], more: Partial<SegmentQuery> = {}) =>
    fetch(`${joining.httpUrl ?? url.replace(/^ws/, "http")}/segments?${query}`, {
      method: "POST",
      headers: { ...headers, ...(token && { authorization: `Bearer ${token}` }) },
      body: JSON.stringify({
        viewer: `${n}`,
        live: true,
        connected: true,
        waiting: true,
        follow: { track: base + track, group: "video" },
        wanted: names.map((name) => ({ url: base + name + signature })),
        loaded: [{ folder: base, files: [], originBytes: 0, peerBytes: 20_000 }],
        ...more,
      }),
    });
  return {
    client,
    post,
    /** Requests one segment's hashes, and follows the track if it gets a ticket. */
    async ask(name: string, more: Partial<SegmentQuery> = {}): Promise<Record<string, string>> {
      const response = await post([name], more);
      const ticket = response.headers.get(TICKET_HEADER);
      if (ticket) client.send({ type: "follow", ticket });
      await settle();
      return hashesIn(await response.text());
    },
    /** What the server has pushed since the last call. */
    async messages(): Promise<SegmentsMessage[]> {
      await settle();
      return messages.splice(0);
    },
    async pushed(): Promise<Record<string, string>> {
      return Object.assign({}, ...(await this.messages()).map(({ list }) => (list ? hashesIn(list) : {})));
    },
  };
}

/** Waits until a server knows of so many processes. */
export async function waitForCluster({ url }: { readonly url: string }, processes: number): Promise<void> {
  const metrics = async () => (await fetch(`${url.replace(/^ws/, "http")}/metrics`)).text();
  await waitFor(async () => (await metrics()).includes(`rivulet_cluster_processes ${processes}\n`));
}
