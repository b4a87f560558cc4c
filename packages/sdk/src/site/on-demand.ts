import { VERSION } from "../base/version.ts";
import type { TagVisit } from "../page/tag/tag-visit.ts";
import { ipfsFetch } from "../page/visit/ipfs-fetch.ts";
import { otherReleaseError } from "../platform/other-release.ts";
import { elementServer } from "./elements/elements.ts";

/** Serves elements with `ipfs:` URLs until an engine runs. Returns the `fetch` that it uses. */
export function serveIpfs(visit: TagVisit): typeof fetch {
  if (visit.version !== VERSION) throw otherReleaseError("rivulet.js");
  const fetchIpfs = ipfsFetch(visit);
  visit.elements ??= elementServer({
    ready: Promise.resolve(),
    controlled: Promise.resolve(false),
    fetch: fetchIpfs,
    sizeOf: () => undefined,
  });
  return fetchIpfs;
}
