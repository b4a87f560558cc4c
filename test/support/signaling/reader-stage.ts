import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { DEFAULTS } from "#signaling/config/assemble.ts";
import type { ManifestOptions } from "#signaling/config/options.ts";
import { assemble } from "#signaling/services/manifests/assembly.ts";
import type { Section } from "#signaling/services/manifests/common/section.ts";
import { ManifestSigner } from "#signaling/services/manifests/common/signer.ts";
import type { Presentation, TrackReading } from "#signaling/services/manifests/playlists/presentation.ts";
import { startTestOrigin, type TestOriginOptions } from "../test-origin.ts";
import { bytesOf, HandClock } from "./manifest-stage.ts";

/** A playlist reader before a real origin, whose `Date` header a test sets. */
export async function readerStage(
  t: Pick<TestContext, "after">,
  given: {
    origin?: TestOriginOptions;
    options?: Partial<ManifestOptions>;
    alsoAllowed?: readonly string[];
    isAtEdge?: boolean;
  } = {},
) {
  const headers: Record<string, string> = {};
  const origin = await startTestOrigin({ ...given.origin, headers });
  const options = { ...DEFAULTS, manifestAllowPrivate: true, ...given.options };
  const warnings: string[] = [];
  const clock = new HandClock();
  const { client, reader } = assemble({
    origins: [origin.url, ...(given.alsoAllowed ?? [])],
    mappings: [],
    options,
    clock,
    signer: ManifestSigner.withFreshKey(),
    warn: (line) => void warnings.push(line),
  });
  const caller = { address: "192.0.2.1", site: undefined, charge: () => undefined };
  t.after(() => {
    client.close();
    return origin.close();
  });
  /** A path of the origin, with the content to put there first. */
  const urlOf = (path: string, content?: string | Uint8Array): URL => {
    if (content !== undefined) origin.files.set(path, bytesOf(content));
    return new URL(path, origin.url);
  };
  const use = <Result>(url: URL, work: (found: Presentation) => Promise<Result>, maxAgeMs = 0) =>
    reader.use(
      url,
      { caller, reader: "", maxAgeMs, recheckMs: maxAgeMs, isAtEdge: given.isAtEdge ?? false },
      work,
    );
  const open = async (path: string, content?: string | Uint8Array, maxAgeMs = 0): Promise<Presentation> => {
    const found = await use(urlOf(path, content), async (presentation) => presentation, maxAgeMs);
    return found.type === "failed" ? assert.fail(found.message) : found;
  };
  /** `URL` or `URL FIRST-LAST`; without the origin, if it is the stage's. */
  const nameOf = ({ url, range }: Section): string =>
    url.href.replace(origin.url, "") +
    (range ? ` ${range.offset}-${range.offset + range.sizeBytes - 1}` : "");
  return {
    origin,
    clock,
    warnings,
    open,
    nameOf,
    namesOf: (reading: TrackReading | undefined): string[] =>
      [...(reading?.segments ?? assert.fail())].map(nameOf),
    setDate(timeMs: number): void {
      headers.date = new Date(timeMs).toUTCString();
    },
    /** All tracks, with one fetch of the document. */
    read: async (path: string, content?: string | Uint8Array) => readAll(await open(path, content)),
    /** The failure's code and message. */
    async refusal(path: string, content?: string | Uint8Array): Promise<string> {
      // An earlier failure of this path is remembered for a while.
      clock.pass(10_000);
      const found = await use(urlOf(path, content), ({ tracks, read }) => read(tracks));
      return "type" in found ? `${found.code}: ${found.message}` : "accepted";
    },
  };
}

export async function readAll(presentation: Presentation): Promise<readonly TrackReading[]> {
  const read = await presentation.read(presentation.tracks);
  return "type" in read ? assert.fail(read.message) : read;
}

export function mpd(content: string, attributes = 'mediaPresentationDuration="PT6S"'): string {
  return `<?xml version="1.0"?>\n<MPD xmlns="urn:mpeg:dash:schema:mpd:2011" ${attributes}>${content}</MPD>`;
}

/** A period with the one video Representation `v`. */
export function period(addressing: string, attributes = ""): string {
  const representation = `<Representation id="v" bandwidth="500">${addressing}</Representation>`;
  return `<Period ${attributes}><AdaptationSet mimeType="video/mp4">${representation}</AdaptationSet></Period>`;
}

export function timeline(entries: string, attributes = 'media="$Time$.m4s"'): string {
  return `<SegmentTemplate ${attributes}><SegmentTimeline>${entries}</SegmentTimeline></SegmentTemplate>`;
}

/** Segments of 2 s. */
export const NUMBERED = '<SegmentTemplate duration="2" initialization="init.mp4" media="$Number$.m4s"/>';
