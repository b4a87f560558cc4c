import { formatBytes } from "../base/bytes.ts";
import { checkGateways, Gateways } from "../client/extensions/ipfs/gateways.ts";
import { checkCid, manifestOf } from "../client/extensions/ipfs/listing.ts";
import { formatManifest, parseManifest } from "../content/manifest.ts";
import { sha256 } from "../platform/node/peer-platform.ts";
import type { Terminal } from "./command.ts";
import { outputLocation, writeAtomically } from "./output-file.ts";

interface CidOptions {
  readonly cid: string;
  readonly gateways: readonly string[];
  readonly out: string | undefined;
}

/** Writes the manifest that pages make of a CID, byte for byte, to the file `out` or to stdout. */
export async function writeManifestOfCid(
  { cid, gateways, out }: CidOptions,
  terminal: Terminal,
): Promise<void> {
  const root = checkCid(cid);
  const source = new Gateways({
    urls: checkGateways(gateways, "--gateway"),
    fetch,
    hasher: sha256,
    problem: ({ message }) => terminal.stderr.write(`${message}\n`),
  });
  const output = out === undefined ? undefined : await outputLocation(out);
  const text = formatManifest(await manifestOf(root, { block: (one) => source.block(one), hasher: sha256 }));
  // What pages would refuse is not written.
  const { base, resources } = parseManifest(text);
  if (output === undefined) terminal.stdout.write(text);
  else await writeAtomically(output, text);
  const totalBytes = resources.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  terminal.stderr.write(
    `${resources.length} file(s), ${formatBytes(totalBytes)} at ${base}: ` +
      `manifest of ${formatBytes(text.length)}${out === undefined ? "" : ` in ${out}`}.\n`,
  );
}
