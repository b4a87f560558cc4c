import { randomBytes } from "node:crypto";
import { nodeChainWriter } from "#sdk/cli/watch/chain-folder.ts";
import { LiveListing } from "#sdk/content/live-listing.ts";
import type { TestOrigin } from "../test-origin.ts";
import { resourceOf } from "./sample.ts";

/** Publishes a live stream with its chain: `/rivulet.json`, `/links/`, and segments at `/assets/`. */
export function chainOrigin({ files, log }: TestOrigin) {
  const listing = new LiveListing({ randomBytes });
  let writer = nodeChainWriter("links/");
  const write = () => {
    files.set("/rivulet.json", Buffer.from(writer.publish(listing.manifest, performance.now())));
    for (const path of files.keys()) if (path.startsWith("/links/")) files.delete(path);
    for (const [name, tail] of writer.tails()) files.set(`/links/${name}`, tail);
  };
  return {
    /** Returns the new segment's bytes. */
    async publish(name: string, sizeBytes = 100_000): Promise<Uint8Array> {
      const [path, bytes] = [`assets/${name}`, new Uint8Array(randomBytes(sizeBytes))];
      files.set(`/${path}`, bytes);
      listing.add({ path, sizeBytes, fingerprint: "" }, await resourceOf(path, bytes, "video/mp2t"));
      write();
      return bytes;
    },
    restart(): void {
      writer = nodeChainWriter("links/");
      write();
    },
    /** The size of each response with chain entries. */
    links: () =>
      log
        .requests()
        .flatMap(({ path, status, bytes }) => (path.startsWith("/links/") && status === 200 && bytes) || []),
    manifests: () => log.requests("/rivulet.json").length,
  };
}
