import type { Site } from "#demo/server/site.ts";
import { withhold } from "#test/support/withhold.ts";
import { SLOW_MOTION } from "./slow-motion.ts";

const ONE_RENDITION = `#EXTM3U
#EXT-X-STREAM-INF:BANDWIDTH=152900,RESOLUTION=426x240,CODECS="avc1.4d4016,mp4a.40.2"
240p/index.m3u8
`;

/** Players choose a rendition by the machine's speed, and share only if they choose the same. */
export function leaveOneRendition({ origin, folders }: Site): void {
  origin.files.set(`${folders.video}index.m3u8`, Buffer.from(ONE_RENDITION));
}

/** The origin holds this segment of the clip, in each rendition, until the returned function is called. */
export function holdClipSegment({ origin, folders }: Site, name: string): () => void {
  const paths = ["240p", "360p", "540p"].map((rendition) => `${folders.video}${rendition}/${name}`);
  return withhold(origin, (path) => paths.includes(path));
}

/** Viewers who open the video page from now on wait for peers as long as they can. */
export function makeViewersPatient({ origin: { files } }: Site): void {
  const page = new TextDecoder().decode(files.get("/video.html"));
  const patient = page.replace('<script src="/sdk/rivulet.js"', '$& data-patience-ms="60000"');
  files.set("/video.html", Buffer.from(`${patient}<script src="/slow-motion.js"></script>`));
  files.set("/slow-motion.js", Buffer.from(SLOW_MOTION));
}

/**
 * Leaves the segments from number `first` on to peers. The origin holds segment 1 until the returned function is called,
 * so that a new viewer can connect before it requests them.
 */
export function leaveClipToPeers(site: Site, first: number): () => void {
  makeViewersPatient(site);
  for (let number = first; number <= 8; number++) holdClipSegment(site, `segment-0${number}.m4s`);
  return holdClipSegment(site, "segment-01.m4s");
}
