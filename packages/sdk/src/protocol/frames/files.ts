import { PROOF_BYTES } from "../knowledge.ts";
import { MAX_FILES_PER_FRAME, MAX_PIECES } from "../limits.ts";
import { type FrameCodec, type FrameHeader, readFlag } from "./wire.ts";

/*
 *   8        9                 13                               29       30
 *   +--------+--------+--------+--------+--------   …   --------+--------+----
 *   | restart| locator (u32)   | proof                          | whole  | …      none to 1,024 files
 *   +--------+--------+--------+--------+--------   …   --------+--------+----
 *
 * Appends to the sender's file list: the files that it has or wants, for a peer with another manifest. With `restart`
 * the list is emptied first. Only between peers that announced `CAN_SHARE_FILES`.
 */
export interface FilesFrame extends FrameHeader {
  readonly type: "files";
  readonly restart: boolean;
  readonly files: readonly ListedFile[];
}

export interface ListedFile {
  /** See `fileLocator` and `fileProof`. */
  readonly locator: number;
  readonly proof: string;
  /** The sender has all of its pieces. */
  readonly whole: boolean;
}

/** With this handle, `have`, `interested`, `fetching`, `request` and `chunk` are about the sender's file list. */
export const FILE_LIST = 0;

/** The number in such frames of a piece of the file at this index of the list. It gives away no file's size. */
export function listPiece(index: number, pieceOfFile: number): number {
  return index * MAX_PIECES + pieceOfFile;
}

export function splitListPiece(piece: number): [index: number, pieceOfFile: number] {
  return [Math.floor(piece / MAX_PIECES), piece % MAX_PIECES];
}

export const files: FrameCodec<FilesFrame> = {
  type: "files",
  code: 0x1b,
  write: (body, frame) => {
    body.uint(1, Number(frame.restart));
    for (const { locator, proof, whole } of frame.files)
      body.uint(4, locator).id(proof).uint(1, Number(whole));
  },
  read: (body) => ({
    restart: readFlag(body),
    files: body.list(4 + PROOF_BYTES + 1, MAX_FILES_PER_FRAME, () => ({
      locator: body.uint(4),
      proof: body.id(PROOF_BYTES, String),
      whole: readFlag(body),
    })),
  }),
};
