import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { toHex } from "#sdk/base/bytes.ts";
import { type ContentId, type PeerId, parseContentId } from "#sdk/base/ids.ts";
import { emptyBitfield } from "#sdk/content/bitfield.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import type { Resource } from "#sdk/content/manifest.ts";
import type { Effect, Input } from "#sdk/engine/io.ts";
import type { EngineOptions } from "#sdk/engine/options.ts";
import { decodeFrame, encodeFrame, type Frame } from "#sdk/protocol/frame.ts";
import { CHUNK, of, peerNo, Stage } from "./stage.ts";

export const sha256 = (data: Uint8Array | string): Uint8Array =>
  new Uint8Array(createHash("sha256").update(data).digest());

/** A file whose bytes follow from its name. */
export function file(name: string, pieces: number): Resource {
  const sizes = { sizeBytes: Math.ceil(pieces * CHUNK), pieceBytes: CHUNK };
  return { path: name, ...sizes, mediaType: undefined, root: sha256(name), hashes: new Uint8Array(0) };
}

export interface Deployment {
  readonly content: ContentId;
  readonly geometry: Geometry;
  readonly files: readonly Resource[];
}

export function deployment(...files: Resource[]): Deployment {
  const content = parseContentId(toHex(sha256(files.map(({ path }) => path).join())));
  return { content, files, geometry: new Geometry({ base: undefined, resources: files }) };
}

/** A private content. Its `files` grow with `Visitor.learns`. */
export interface Title extends Deployment {
  readonly files: Resource[];
}

function bytesOf({ geometry }: Deployment, piece: number): Buffer {
  const { resource, offset, length } = geometry.locate(piece);
  return Buffer.alloc(length, sha256(`${toHex(geometry.resource(resource).root)} ${offset}`));
}

/** An engine that shares files between manifests, with a store and a hash check. */
export class Visitor extends Stage {
  readonly id: PeerId;
  /** What it has sent, and not yet been delivered by `exchange`. */
  readonly outbox: { readonly peer: PeerId; readonly frame: Frame }[] = [];
  readonly #deployments = new Map<ContentId, Deployment>();

  constructor(number: number, options: Partial<EngineOptions> = {}, lacksFileLists = false) {
    const fast = { uplinkFreeBytesPerSecond: 0, uploadBurstBytes: 1e9 };
    super({ ...fast, ...options }, peerNo(number), lacksFileLists ? undefined : sha256);
    this.id = peerNo(number);
  }

  override input(input: Input): Effect[] {
    const effects = super.input(input);
    this.outbox.push(...of(effects, "send"));
    for (const { read, content, piece, offset, length } of of(effects, "read"))
      this.input({ type: "read", read, data: this.#bytes(content, piece).subarray(offset, offset + length) });
    for (const { content, piece, parts } of of(effects, "verify")) {
      const data = Buffer.concat(parts as Uint8Array[]);
      assert.ok(data.equals(this.#bytes(content, piece)), `piece ${piece} has the bytes of another`);
      this.input({ type: "verified", content, piece, data });
    }
    for (const effect of of(effects, "find-stored")) this.input({ ...effect, type: "stored", pieces: [] });
    return effects;
  }

  /** Adds a private content, which meets others in these swarms. */
  opensTitle(...swarms: ContentId[]): Title {
    return this.#opens(Geometry.growing(), swarms);
  }

  /** The same for a live stream. */
  opensBroadcast(...swarms: ContentId[]): Title {
    return this.#opens(Geometry.growing(true), swarms);
  }

  #opens(geometry: Geometry, swarms: ContentId[]): Title {
    const content = parseContentId(toHex(sha256(`${this.id} ${this.#deployments.size}`)));
    const title = { content, geometry, files: [] };
    this.loads(title);
    this.input({ type: "meet", content, swarms });
    return title;
  }

  learns({ content, geometry, files }: Title, ...added: Resource[]): void {
    for (const one of added) files[geometry.add(one)] = one;
    this.input({ type: "content-grew", content });
  }

  /** It has loaded these files itself, and seeds them. */
  adopts(title: Title, ...added: Resource[]): void {
    const first = title.geometry.end;
    this.learns(title, ...added);
    for (let piece = first; piece < title.geometry.end; piece++)
      this.input({ type: "found", content: title.content, piece });
  }

  loads(site: Deployment, stored: readonly Resource[] = [], host = "example.org"): Effect[] {
    const { content, geometry, files } = site;
    this.#deployments.set(content, site);
    const have = emptyBitfield(geometry);
    const isStored = new Set(stored);
    for (let piece = 0; piece < geometry.end; piece++)
      if (isStored.has(files[geometry.resourceOf(piece)] as Resource)) have.add(piece);
    return this.input({ type: "content-added", content, geometry, have, host });
  }

  /** It waits a minute for peers. */
  requests({ content, files }: Deployment, one: Resource, playing = false): Effect[] {
    const want = { content, resource: files.lastIndexOf(one), end: one.sizeBytes, playing };
    return this.want(want, { firstByteMs: 60_000 });
  }

  has({ content, geometry, files }: Deployment, one: Resource): boolean {
    const { first, count } = geometry.piecesOf(files.lastIndexOf(one));
    return Array.from({ length: count }).every((_, at) => this.engine.have(content)?.has(first + at));
  }

  /** How many peers have the file's last piece. */
  copies({ content, geometry, files }: Deployment, one: Resource): number {
    const { first, count } = geometry.piecesOf(files.lastIndexOf(one));
    return this.engine.copies(content, first + count - 1);
  }

  /** A peer that it accepts in this swarm has connected. */
  accepts(peer: PeerId, swarm: ContentId): void {
    this.input({ type: "offered", peer, content: swarm });
    this.input({ type: "connected", peer });
  }

  #bytes(content: ContentId, piece: number): Buffer {
    return bytesOf(this.#deployments.get(content) as Deployment, piece);
  }
}

/** Stands for a file swarm where it does not matter which. */
export const SOME_FILE_SWARM = parseContentId("f".repeat(64));

export function connect(one: Visitor, other: Visitor, swarm = SOME_FILE_SWARM): void {
  one.accepts(other.id, swarm);
  other.accepts(one.id, swarm);
}

/** Delivers frames, in their wire format, for this many rounds of 10 ms. */
export function exchange(visitors: readonly Visitor[], rounds = 40): void {
  for (let round = 0; round < rounds; round++) {
    for (const from of visitors) {
      for (const { peer, frame } of from.outbox.splice(0))
        visitors.find(({ id }) => id === peer)?.receives(from.id, decodeFrame(encodeFrame(frame)));
      from.wait(10);
    }
  }
}
