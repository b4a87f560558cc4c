import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ensureGenerated } from "#demo/assets/generate.ts";
import { type Site, type SiteOptions, startSite } from "#demo/server/site.ts";

let drawn: Promise<string> | undefined;

/** A folder with the demo's images at a hundredth of their pixels, drawn once for a process. */
export function smallGallery(): Promise<string> {
  drawn ??= (async () => {
    const folder = join(mkdtempSync(join(tmpdir(), "rivulet-gallery-")), "generated");
    await ensureGenerated(folder, { scale: 0.1 });
    return folder;
  })();
  return drawn;
}

/** The demo's site on a free port, with the small gallery and without the live channel. */
export async function startSmallSite(options: Partial<SiteOptions> = {}): Promise<Site> {
  return startSite({ port: 0, channel: undefined, generatedDir: await smallGallery(), ...options });
}
