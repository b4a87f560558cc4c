import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { ListedFile } from "../../platform/node/listed-file.ts";
import type { FileChanges } from "../file-changes.ts";
import { MAX_SCRIPT_BYTES, type OwnServiceWorker } from "./own-service-worker.ts";

/** Workbox and Flutter use MD5, Angular SHA-1, and Blazor Subresource Integrity. */
const ALGORITHMS = ["md5", "sha1", "sha256", "sha384", "sha512"];
const DIGEST = /\b[0-9a-f]{32,128}\b|(?<=sha\d{3}-)(?:[\w+/=]|\\\/|\\u002B)+/g;
/** Angular's and Blazor's lists. Like a Service Worker's script, they have no hash or signature of their own. */
const KNOWN_LIST = /(^|\/)(ngsw\.json|service-worker-assets\.js)$/;
const POSSIBLE_LIST = /^[^/]*\.(m?js|json)$|precache[^/]*\.(m?js|json)$/;

/** Keeps the hashes and revisions in a site's precache lists in step with its pages. */
export class Precaches {
  /** For each digest of a page before its edit: those after it, of all pages that had the same bytes. */
  readonly #digests = new Map<string, string[]>();

  addPage(before: Buffer, after: Buffer): void {
    for (const algorithm of ALGORITHMS) {
      const old = createHash(algorithm).update(before).digest();
      const now = createHash(algorithm).update(after).digest();
      for (const encoding of ["hex", "base64"] as const)
        this.#digests.getOrInsert(old.toString(encoding), []).push(now.toString(encoding));
    }
  }

  /** Returns what the site's owner should know. */
  async update(
    files: readonly ListedFile[],
    workers: readonly OwnServiceWorker[],
    changes: FileChanges,
  ): Promise<string[]> {
    const notes: string[] = [];
    for (const { path, name, location, sizeBytes } of this.#digests.size > 0 ? files : []) {
      const isKnown = KNOWN_LIST.test(path) || workers.some((worker) => worker.path === path);
      if (sizeBytes > MAX_SCRIPT_BYTES || !(isKnown || POSSIBLE_LIST.test(path))) continue;
      const text = await readFile(location, "latin1");
      const updated = this.#replaceDigests(text);
      if (updated === text) {
        if (isKnown && /\.addAll\(|precacheAndRoute/.test(text))
          notes.push(
            `If ${name} precaches pages by a version, raise it: returning visitors keep the old ones.`,
          );
      } else if (isKnown && updated !== undefined) {
        await changes.write(location, Buffer.from(updated, "latin1"));
        notes.push(`Updated the pages' hashes in the precache list of ${name}.`);
      } else notes.push(`${name} has hashes of pages that have changed. Generate that precache list again.`);
    }
    return notes;
  }

  /** Undefined if a digest may belong to several files that now differ, or is escaped, which no later run could restore. */
  #replaceDigests(text: string): string | undefined {
    const uses = new Map<string, number>();
    let isCertain = true;
    const updated = text.replace(DIGEST, (written) => {
      const digests = this.#digests.get(JSON.parse(`"${written}"`));
      if (!digests) return written;
      const use = uses.get(written) ?? 0;
      uses.set(written, use + 1);
      if (use >= digests.length || written.includes("\\") || (use === 0 && new Set(digests).size > 1))
        isCertain = false;
      return digests[0] ?? written;
    });
    return isCertain ? updated : undefined;
  }
}
