import { equalBytes } from "../../base/bytes.ts";
import { asRivuletError, RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import { HASH_BYTES } from "../../content/limits.ts";
import { abortWith } from "../../platform/abort.ts";
import type { PeerPlatform } from "../../platform/peer-platform.ts";
import { createSigner, keyFingerprint, type Signer } from "../../platform/secure/keys.ts";
import { within } from "../../platform/timers.ts";
import { checkFiles } from "../format/file-list.ts";
import { FileStream, NO_HASH, type OnLost } from "../format/file-stream.ts";
import { endsInPunctuation, LINK_SECRET_BYTES, type ShareToken, writeShareToken } from "../format/link.ts";
import { deriveShareKeys } from "./keys.ts";
import { ManifestExchange } from "./manifest-exchange.ts";
import { SenderPieces } from "./pieces.ts";
import type { ShareSource } from "./ports.ts";
import { runningShare, ShareStatus } from "./progress.ts";
import { RemainderExchange } from "./remainder-exchange.ts";
import type { RunningShare, ShareSettings } from "./share.ts";
import { ShareManifest } from "./share-manifest.ts";
import { openShareSwarm, openStream } from "./swarm.ts";

/** Files being sent. `token` is the fragment of the share URL. */
export type SendingShare = RunningShare & { readonly token: string };

/** How long to wait for the signaling server. Without it there is a link all the same, and the announce is repeated. */
const ANNOUNCE_TIMEOUT_MS = 3 * second;

/**
 * Starts to send. Receivers get the first pieces while the rest is being hashed.
 * @throws RivuletError `bad-option`, `share-malformed` for names that cannot be sent, `insecure-context`.
 */
export async function sendShare({
  source,
  settings,
  platform,
}: {
  readonly source: ShareSource;
  readonly settings: ShareSettings;
  readonly platform: PeerPlatform;
}): Promise<SendingShare> {
  checkFiles(source.files, source.folders);
  if (source.files.length === 0)
    throw new RivuletError("bad-option", "There is nothing to share: give at least one file.");
  const stream = new FileStream(source.files, undefined, source.folders, source.modes);
  const { signer, token } = await createToken(platform, Boolean(settings.password));
  const keys = await deriveShareKeys(token, settings.password);
  const { content } = keys;
  const manifest = new ShareManifest(content, token.keyPrint);
  await manifest.signListing(stream, signer);

  const status = new ShareStatus(content, platform.now, "hashing");
  const exchange = new ManifestExchange(manifest, { onForged: status.reportProblem });
  const onLost: OnLost = async (files, error) => {
    status.reportProblem(error);
    await manifest.addLostFiles(files, error.code === "file-unreadable" ? "unreadable" : "changed", signer);
    exchange.sendNewHashes();
  };
  source.watch(onLost);
  for (const error of source.leftOut ?? []) status.reportProblem(error);
  const pieces = new SenderPieces({
    source,
    stream,
    manifest,
    hasher: platform.hasher,
    onLost,
    onUnreadable: (piece) => status.unreadable.add(piece),
  });
  const remainders = new RemainderExchange({
    manifest,
    now: platform.now,
    uploadBytesPerSecond: settings.uploadBytesPerSecond,
    make: async (piece) => {
      const remainder = status.unreadable.has(piece) ? await pieces.remainder(piece) : undefined;
      return remainder && manifest.signRemainder(piece, remainder, signer);
    },
    // The receiver is about to leave.
    onSettled: status.emitProgress,
  });
  const swarm = await openShareSwarm({ settings, platform, keys, exchange, remainders, pieces, status });
  status.setFiles(stream);
  openStream(swarm, keys, stream);

  const stopping = new AbortController();
  const hash = async (): Promise<void> => {
    for await (const hashes of source.hashes(stream, stopping.signal)) {
      const first = manifest.hashedPieces;
      await manifest.addHashes(hashes, signer);
      // Peers must have the hash of a piece before the engine announces the piece.
      exchange.sendNewHashes();
      for (let piece = first; piece < first + hashes.byteLength / HASH_BYTES; piece++) {
        if (equalBytes(manifest.hash(piece) ?? NO_HASH, NO_HASH)) await pieces.giveUp(piece);
        else swarm.input({ type: "found", content, piece });
        status.addPiece(piece, stream.lengthOf(piece));
      }
    }
    status.setState("seeding");
  };
  const done = hash().catch((cause: unknown) => {
    const error = asRivuletError(cause, "file-unreadable", "The files cannot be read.");
    status.fail(error);
    throw error;
  });
  done.catch(() => undefined);

  const stop = async (): Promise<void> => {
    abortWith(stopping, new RivuletError("aborted", "The share was stopped."));
    status.stop();
    exchange.stop();
    swarm.close();
    await source.close();
  };
  // A receiver may open the share URL immediately, and should then find the sender.
  await within(ANNOUNCE_TIMEOUT_MS, swarm.announced);
  return Object.assign(runningShare(status, manifest, { done, leave: () => swarm.leave(), stop }), {
    token: writeShareToken(token),
  });
}

/** A token ends with its key's fingerprint, so one key in 32 is thrown away. */
async function createToken(
  { randomBytes }: PeerPlatform,
  needsPassword: boolean,
): Promise<{ signer: Signer; token: ShareToken }> {
  for (;;) {
    const signer = await createSigner();
    const keyPrint = await keyFingerprint(signer.publicKey);
    const token = { secret: randomBytes(LINK_SECRET_BYTES), keyPrint, needsPassword };
    if (!endsInPunctuation(token)) return { signer, token };
  }
}
