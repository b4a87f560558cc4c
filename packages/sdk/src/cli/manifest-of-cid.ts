import { formatBytes } from "../base/bytes.ts";
import { formatManifest, parseManifest } from "../content/manifest.ts";
import { checkAddress } from "../ipfs/address.ts";
import { Blocks } from "../ipfs/blocks.ts";
import { checkGateways, Gateways } from "../ipfs/gateways.ts";
import { manifestOf } from "../ipfs/listing.ts";
import { sha256 } from "../platform/node/sha256.ts";
import type { Terminal } from "./command.ts";
import { setUpOutput, writeAtomically } from "./output-file.ts";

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
  const address = checkAddress(cid);
  const problem = ({ message }: Error): void => void terminal.stderr.write(`${message}\n`);
  const urls = checkGateways(gateways, "--gateway");
  const blocks = new Blocks(new Gateways({ urls, fetch, hasher: sha256, problem }));
  const output = out === undefined ? undefined : await setUpOutput(out);
  const text = formatManifest(
    await manifestOf(address, { load: (one) => blocks.node(one), hasher: sha256, problem }),
  );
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
