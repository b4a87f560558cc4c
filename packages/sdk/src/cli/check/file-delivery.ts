import type { Sample } from "./file-sample.ts";
import type { SampledFiles } from "./files.ts";
import type { ListedFile } from "./manifest-reader.ts";
import { type FileRequest, isUsuallyShareable } from "./named-files.ts";
import type { Setup } from "./setup.ts";

/* How a listed file reaches a visitor. A file that was not seen is assumed to be requested and served like one of its type. */

type Seen = SampledFiles & { readonly setup: Setup };

/** Whether the page requests it in a way that Rivulet can serve. */
export function isRequestShared(seen: Seen, file: ListedFile): boolean {
  const { setup, named, samples } = seen;
  if (named.foreign.some((one) => one.file.url.href === file.url.href)) return false;
  const requests = requestsFor(seen, file);
  if (requests.length === 0) return isUsuallyShareable(file) || !samples.some((one) => one.isCrossOrigin);
  return requests.every(({ url, isShareable }) => isShareable || url.origin === setup.url.origin);
}

/** One for each origin that the page may request it from. */
export function samplesFor(seen: Seen, file: ListedFile): Sample[] {
  const requests = requestsFor(seen, file);
  const origins = new Set((requests.length > 0 ? requests : seen.samples).map(({ url }) => url.origin));
  return [...origins].flatMap((origin) => {
    const there = seen.samples.filter(({ url }) => url.origin === origin);
    return (
      there.find((one) => one.file.url.href === file.url.href) ??
      there.find((one) => one.file.mediaType === file.mediaType) ??
      there.find(({ isCrossOrigin }) => isCrossOrigin) ??
      []
    );
  });
}

function requestsFor({ named: { known } }: Seen, file: ListedFile): FileRequest[] {
  const own = known.filter((one) => one.file.url.href === file.url.href);
  return own.length > 0 ? own : known.filter((one) => one.isElement && kindOf(one.file) === kindOf(file));
}

function kindOf({ mediaType = "" }: ListedFile): string {
  return mediaType.replace(/^(image|video|audio|font)\/.*/, "$1");
}
