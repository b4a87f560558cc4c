import assert from "node:assert/strict";
import { test } from "node:test";
import { KIB } from "#sdk/base/bytes.ts";
import type { Resource } from "#sdk/content/manifest.ts";
import type { Effect } from "#sdk/engine/io.ts";
import { ENGINE_DEFAULTS, type EngineOptions } from "#sdk/engine/options.ts";
import { Compressibility } from "#sdk/engine/peers/compressibility.ts";
import { RequestPipeline } from "#sdk/engine/peers/request-pipeline.ts";
import { CAN_GZIP } from "#sdk/protocol/capabilities.ts";
import { contentNo } from "#test/simulator/sim-content.ts";
import { connect, exchange, file, Visitor } from "../../support/engine/deployments.ts";
import { ALL, CHUNK, CONTENT, of, peerNo, Stage, sent } from "../../support/engine/stage.ts";

const PEER = peerNo(1);
const FILE = CONTENT.geometry.resource(0);

function seeder(options: Partial<EngineOptions> = {}, capabilities = CAN_GZIP): Stage {
  const stage = new Stage({ gzip: true, uplinkFreeBytesPerSecond: 0, ...options });
  stage.add(CONTENT, ALL);
  stage.meet(PEER, { wants: true, capabilities });
  return stage;
}

function request(stage: Stage, piece: number): Effect[] {
  return stage.receives(PEER, {
    type: "request",
    handle: 1,
    request: piece + 1,
    piece,
    offset: 0,
    length: CHUNK,
  });
}

/** Completes a read; a compressed chunk is a quarter of the plain one. */
function complete(stage: Stage, { read, compress }: Extract<Effect, { type: "read" }>): Effect[] {
  const gzipped = compress && { gzipped: { byteLength: CHUNK / 4 } };
  return stage.input({ type: "read", read, data: { byteLength: CHUNK }, ...gzipped });
}

/** Requests all pieces, and completes the reads of this time. */
function serve(stage: Stage, ms: number): void {
  for (const piece of ALL) request(stage, piece);
  for (let done = 0, elapsed = 0; elapsed <= ms; elapsed += 10) {
    for (let read = of(stage.effects, "read")[done]; read; read = of(stage.effects, "read")[++done])
      complete(stage, read);
    stage.wait(10);
  }
}

test("chunks are compressed only if both sides announced it", () => {
  for (const gzip of [false, true])
    for (const capabilities of [0, CAN_GZIP - 1, CAN_GZIP]) {
      const stage = seeder({ gzip }, capabilities);
      serve(stage, 0);
      assert.equal(((sent(stage.effects, "hello")[0]?.request ?? 0) & CAN_GZIP) > 0, gzip);
      const counts = [sent(stage.effects, "gzip-chunk").length, sent(stage.effects, "chunk").length];
      assert.deepEqual(counts, gzip && capabilities === CAN_GZIP ? [20, 0] : [0, 20]);
    }
});

test("a gzip chunk is a violation unless both sides announced it", () => {
  for (const [gzip, capabilities, reasons] of [
    [true, CAN_GZIP, []],
    [true, 0, ["violation"]],
    [false, CAN_GZIP, ["violation"]],
  ] as const) {
    const frame = {
      type: "chunk",
      handle: 1,
      request: 1,
      piece: 0,
      offset: 0,
      data: { byteLength: CHUNK },
    } as const;
    const effects = seeder({ gzip }, capabilities).input({ type: "frame", peer: PEER, frame, wireBytes: 99 });
    assert.deepEqual(
      of(effects, "disconnect").map(({ reason }) => reason),
      reasons,
    );
  }
});

test("a chunk is not sent if it was cancelled, choked or closed while it was being compressed", () => {
  const interruptions = [
    { type: "frame", peer: PEER, frame: { type: "cancel", handle: 0, request: 1 } },
    { type: "upload-allowed", allowed: false },
    { type: "content-removed", content: CONTENT.content },
  ] as const;
  for (const input of interruptions) {
    const stage = seeder();
    const [read] = of(request(stage, 0), "read");
    assert.ok(read?.compress);
    stage.input(input);
    assert.deepEqual(sent(complete(stage, read), "gzip-chunk"), []);
  }
});

test("the upload limits and the stats count compressed bytes", () => {
  const limited = seeder({ maxUploadBytes: 3 * CHUNK });
  serve(limited, 100);
  // A chunk is started only while its plain size would fit.
  assert.equal(sent(limited.effects, "gzip-chunk").length, 9);
  assert.equal(sent(limited.effects, "choke").length, 1);
  assert.equal(limited.engine.peers(limited.now)[0]?.uploadedBytes, (9 * CHUNK) / 4);
  const uploaded = of(limited.effects, "event").flatMap(({ event }) =>
    event.type === "uploaded" ? event.bytes : [],
  );
  assert.deepEqual(uploaded, Array(9).fill(CHUNK / 4));

  const paced = seeder({ uploadBytesPerSecond: 2 * CHUNK });
  serve(paced, 1050);
  assert.equal(sent(paced.effects, "gzip-chunk").length, 1 + 8);
});

test("the request window holds as many bytes on the wire, whether or not they are compressed", () => {
  const length = 16 * KIB;
  const chunk = (at: number) => ({ content: CONTENT.content, piece: 0, offset: 0, length, at });
  /** After the same wire bytes at the same times. */
  const measured = (factor: number) => {
    const pipeline = new RequestPipeline(ENGINE_DEFAULTS);
    pipeline.add(1, { ...chunk(0), length: factor * length }, FILE);
    pipeline.delivered(1, factor * length, 50, length);
    return pipeline;
  };
  const fill = (pipeline: RequestPipeline, file: Resource) => {
    for (let at = 100; at < 1000; at++) if (pipeline.freeSlots(at) > 0) pipeline.add(at, chunk(at), file);
    return pipeline.size;
  };
  const plain = fill(measured(1), FILE);
  assert.ok(Math.abs(fill(measured(4), FILE) - 4 * plain) < 4);
  assert.equal(fill(measured(4), { ...FILE }), plain, "another file may not compress");
  assert.deepEqual(
    [measured(4).chunkBytesOf(FILE), measured(4).chunkBytesOf({ ...FILE })],
    [4 * length, length],
  );
  assert.equal(measured(4).deliveryMs(4 * CHUNK, 60), measured(1).deliveryMs(CHUNK, 60));
  assert.deepEqual([measured(4).meter.total, measured(4).wireMeter.total], [4 * length, length]);
});

test("a segment is never tried, whatever its media type", () => {
  const isTried = (path: string) =>
    new Compressibility().shouldTry(
      { ...FILE, path, mediaType: "application/octet-stream" } as Resource,
      CHUNK,
    );
  assert.deepEqual(["7.m4s", "7.ts?v=2", "7.m4s.bin"].map(isTried), [false, false, true]);
});

test("compressed formats are never tried, other incompressible files hardly, and a later part that shrinks is found", () => {
  const tries = (mediaType: string | undefined, shrinks: (chunk: number) => boolean) => {
    const [compressibility, file] = [new Compressibility(), { ...FILE, mediaType } as Resource];
    let count = 0;
    for (let chunk = 0; chunk < 2000; chunk++) {
      if (!compressibility.shouldTry(file, CHUNK)) continue;
      compressibility.tried(file, shrinks(chunk));
      count++;
    }
    return count;
  };
  for (const type of ["video/mp4", "image/jpeg", "application/zip"])
    assert.equal(
      tries(type, () => true),
      0,
    );
  for (const type of ["application/wasm", undefined]) {
    assert.equal(
      tries(type, () => true),
      2000,
    );
    assert.ok(tries(type, () => false) < 20);
    assert.ok(tries(type, (chunk) => chunk >= 100) > 1800);
  }
});

test("a player's segment without a media type is not compressed", () => {
  for (const [mediaType, isTried] of [
    [undefined, false],
    ["text/vtt", true],
  ] as const) {
    const options = { gzip: true };
    const [viewer, other] = [new Visitor(1, options), new Visitor(2, options)];
    const swarm = contentNo(9);
    const [ours, theirs] = [viewer.opensTitle(swarm), other.opensTitle(swarm)];
    const segment = { ...file("segment", 2), mediaType };
    connect(viewer, other);
    other.adopts(theirs, segment);
    viewer.learns(ours, segment);
    exchange([viewer, other], 100);
    viewer.requests(ours, segment, true);
    exchange([viewer, other], 100);
    assert.equal(of(other.effects, "read")[0]?.compress === true, isTried);
    assert.ok(of(other.effects, "read").length > 0);
  }
});
