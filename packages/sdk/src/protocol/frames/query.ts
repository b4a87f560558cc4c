import { MAX_QUERIED_SEGMENTS } from "../limits.ts";
import { type FrameCodec, type FrameHeader, readFlag } from "./wire.ts";

/*
 *   8                                 12
 *   +--------+--------+--------+--------+----
 *   | name (u32)                        | …      none to 64 names
 *   +--------+--------+--------+--------+----
 *
 * Asks which of these segments the receiver has; replaces the sender's last query. A name is the `nameHash` of a segment's
 * canonical URL without its origin. Only between peers that announced `CAN_QUERY`.
 */
export interface QueryFrame extends FrameHeader {
  readonly type: "query";
  readonly names: readonly number[];
}

/*
 *   8                 12                16       17
 *   +--------+--------+--------+--------+--------+----
 *   | name (u32)      | locator (u32)   | whole  | …      none to 64 hits
 *   +--------+--------+--------+--------+--------+----
 *
 * The response to the query with this request number. It is sent again whenever it changes.
 */
export interface HitsFrame extends FrameHeader {
  readonly type: "hits";
  readonly hits: readonly Hit[];
}

export interface Hit {
  readonly name: number;
  /** See `fileLocator`. 0 unless it is whole. */
  readonly locator: number;
  /** False while the sender's player is loading it, or its page may yet find it on disk. */
  readonly whole: boolean;
}

export const query: FrameCodec<QueryFrame> = {
  type: "query",
  code: 0x1e,
  write: (body, { names }) => {
    for (const name of names) body.uint(4, name);
  },
  read: (body) => ({ names: body.list(4, MAX_QUERIED_SEGMENTS, () => body.uint(4)) }),
};

export const hits: FrameCodec<HitsFrame> = {
  type: "hits",
  code: 0x1f,
  write: (body, frame) => {
    for (const { name, locator, whole } of frame.hits)
      body.uint(4, name).uint(4, locator).uint(1, Number(whole));
  },
  read: (body) => ({
    hits: body.list(9, MAX_QUERIED_SEGMENTS, () => ({
      name: body.uint(4),
      locator: body.uint(4),
      whole: readFlag(body),
    })),
  }),
};
