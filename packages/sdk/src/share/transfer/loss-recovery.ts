import { forEachConcurrently } from "../../base/concurrency.ts";
import { second } from "../../base/time.ts";
import { sleep } from "../../platform/timers.ts";
import type { FileStream } from "../format/file-stream.ts";
import type { ReceiverPieces } from "./pieces.ts";
import type { ShareStatus } from "./progress.ts";
import { PARALLEL_REMAINDERS, type RemainderExchange } from "./remainder-exchange.ts";
import type { ShareManifest } from "./share-manifest.ts";

interface LossRecoveryOptions {
  readonly stream: FileStream;
  readonly manifest: Pick<ShareManifest, "lostFiles" | "hashedPieces">;
  readonly status: Pick<ShareStatus, "state" | "done" | "addPiece" | "copies">;
  readonly pieces: Pick<ReceiverPieces, "storeRemainder">;
  readonly remainders: Pick<RemainderExchange, "fetch" | "awaitsSender">;
  /** The sink takes no piece after a missing one. */
  readonly inOrder: boolean;
  /** Opens a second read-ahead window at this piece, in place of an earlier one. */
  readonly skipTo: (piece: number) => void;
}

/** A lost file is given up after this many checks, because a peer that has it may be about to connect. */
const LOSS_CHECKS = 3;
const CHECK_INTERVAL_MS = second;

/**
 * Gets everything around the files that the sender has lost. A gap is a missing piece with bytes of such a file that no
 * connected peer has.
 * @returns true when nothing more can arrive, and false when the download has ended in another way
 */
export async function recoverFromLosses(options: LossRecoveryOptions): Promise<boolean> {
  const { status, pieces, remainders } = options;
  for (let checks = 0; checks < LOSS_CHECKS;) {
    await sleep(CHECK_INTERVAL_MS);
    if (status.state !== "receiving") return false;
    await forEachConcurrently(survey(options).recoverable, PARALLEL_REMAINDERS, async (piece) => {
      const remainder = await remainders.fetch(piece);
      if (!remainder || status.state !== "receiving") return;
      if (await pieces.storeRemainder(piece, remainder)) status.addPiece(piece, 0, remainder.omitted);
    });
    const { recoverable, isMoreComing } = survey(options);
    checks = isMoreComing || (recoverable.length > 0 && remainders.awaitsSender) ? 0 : checks + 1;
  }
  return status.state === "receiving";
}

/** Finds the gaps that contain other files too. Also keeps the download moving: the read-ahead window stops at a gap. */
function survey({ stream, manifest, status, inOrder, skipTo }: LossRecoveryOptions) {
  const isLost = ({ file }: { readonly file: number }): boolean => manifest.lostFiles.has(file);
  const recoverable: number[] = [];
  let [hasGap, isMoreComing] = [false, false];
  for (let piece = 0; piece < stream.pieceCount; piece++) {
    if (status.done.hasPiece(piece)) continue;
    const spans = piece < manifest.hashedPieces && status.copies(piece) === 0 ? stream.spansOf(piece) : [];
    if (spans.some(isLost)) {
      hasGap = true;
      if (!spans.every(isLost) && !status.done.hasRemainder(piece)) recoverable.push(piece);
    } else {
      if (hasGap && !isMoreComing) skipTo(piece);
      isMoreComing = true;
    }
    if (inOrder) break;
  }
  return { recoverable, isMoreComing };
}
