import assert from "node:assert/strict";
import { test } from "node:test";
import type { BodyPart } from "#sdk/bodies/resumable-body.ts";
import { networkPart } from "#sdk/site/service-worker/network-part.ts";
import { PIECE_BYTES } from "../../../support/client/sample.ts";
import { bodyOfChunks, bytesOfResponse } from "../../../support/site/relay.ts";
import { listedOf, VIDEO_BYTES } from "../../../support/site/worker-stage.ts";

const listed = await listedOf(VIDEO_BYTES);
const END = VIDEO_BYTES.length;

/** Reads bytes [start, end) from a response that begins with byte `from`, in chunks of `chunkBytes`. */
function part(
  { start = 0, end = END, from = 0, strict = false, chunkBytes = 7000 },
  bytes: Uint8Array = VIDEO_BYTES,
  canPeersContinue: () => boolean = () => false,
) {
  function* chunks() {
    for (let at = from; at < bytes.length; at += chunkBytes)
      yield bytes.slice(at, Math.min(at + chunkBytes, bytes.length));
  }
  const source = bodyOfChunks(chunks());
  const adopted: number[] = [];
  const adopt = (offset: number, piece: Uint8Array) => {
    assert.deepEqual(piece, VIDEO_BYTES.slice(offset, offset + PIECE_BYTES));
    adopted.push(offset / PIECE_BYTES);
  };
  const response = new Response(source.body);
  const range = { start, end };
  const body = networkPart({ listed, response, from, range, strict, adopt, canPeersContinue });
  return { body, adopted, source };
}

const all = async (body: BodyPart) => Uint8Array.from(await bytesOfResponse(body));

for (const strict of [false, true]) {
  const how = strict ? "verified" : "as it comes";
  test(`the whole is read ${how}, and each piece is adopted`, async () => {
    const { body, adopted } = part({ strict });
    assert.deepEqual(await all(body), VIDEO_BYTES);
    assert.deepEqual(adopted, [0, 1, 2, 3]);
  });

  test(`a range is cut from whole pieces ${how}, and from a whole that was sent instead`, async () => {
    const [start, end] = [PIECE_BYTES + 100, 3 * PIECE_BYTES + 5];
    for (const from of [PIECE_BYTES, 0]) {
      const { body, adopted } = part({ start, end, from, strict });
      assert.deepEqual(await all(body), VIDEO_BYTES.slice(start, end));
      assert.deepEqual(adopted.slice(from === 0 ? 1 : 0, 2 + (from === 0 ? 1 : 0)), [1, 2]);
    }
  });

  test(`chunks of any size are read ${how}`, async () => {
    for (const chunkBytes of [1000, PIECE_BYTES, END])
      assert.deepEqual(await all(part({ strict, chunkBytes }).body), VIDEO_BYTES);
  });

  test(`a part that peers can continue ends after a piece, ${how}`, async () => {
    let may = false;
    const { body } = part({ strict }, VIDEO_BYTES, () => may);
    await body.read();
    may = true;
    const rest = await all(body);
    assert.equal((rest.length + (strict ? PIECE_BYTES : 7000)) % PIECE_BYTES, 0);
    assert.ok(rest.length < PIECE_BYTES);
  });

  test(`an origin that sends too little ends it, ${how}`, async () => {
    const short = VIDEO_BYTES.slice(0, PIECE_BYTES + 10);
    const expected = strict ? short.slice(0, PIECE_BYTES) : short;
    assert.deepEqual(await all(part({ strict }, short).body), expected);
  });
}

test("a piece that is wrong goes no further where pieces were right before", async () => {
  const wrong = VIDEO_BYTES.slice();
  wrong[PIECE_BYTES + 9] = (wrong[PIECE_BYTES + 9] ?? 0) ^ 1;
  const { body, adopted } = part({ strict: true }, wrong);
  assert.deepEqual(await body.read(), VIDEO_BYTES.slice(0, PIECE_BYTES));
  await assert.rejects(body.read(), /video\.bin does not match the manifest/);
  assert.deepEqual(adopted, [0]);
});

test("the page gets the origin's response as it is, but corrupt pieces and what follows are not adopted", async () => {
  const wrong = VIDEO_BYTES.slice();
  wrong[PIECE_BYTES + 9] = (wrong[PIECE_BYTES + 9] ?? 0) ^ 1;
  const { body, adopted } = part({}, wrong, () => false);
  assert.deepEqual(await all(body), wrong);
  assert.deepEqual(adopted, [0]);
});

test("after a seek into a piece, the following ones are adopted, but no other source continues", async () => {
  const { body, adopted } = part({ start: 100, from: 100 });
  assert.deepEqual(await all(body), VIDEO_BYTES.slice(100));
  assert.deepEqual([adopted, body.canBeContinued()], [[1, 2, 3], false]);
});

test("a cancelled part reads no more", async () => {
  const { body, source } = part({});
  await body.read();
  body.cancel();
  assert.equal(source.cancelled, true);
});
