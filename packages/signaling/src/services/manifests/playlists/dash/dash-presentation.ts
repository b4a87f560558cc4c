import { setImmediate } from "node:timers/promises";
import { type Failure, failed } from "../../common/failure.ts";
import { quoted } from "../../common/quoting.ts";
import {
  type PlaylistDocument,
  type Presentation,
  type ReaderParts,
  readingsOf,
  type Track,
  type TrackReading,
} from "../presentation.ts";
import { parseMpd } from "./mpd.ts";
import { MpdError } from "./mpd-error.ts";
import { readTrack } from "./track-reading.ts";
import { tracksOf } from "./tracks.ts";

export function openDash(document: PlaylistDocument, parts: ReaderParts): Promise<Presentation | Failure> {
  const { url, text, foundAt, originTimeMs, writtenAt, file } = document;
  return refusing(url, async (): Promise<Presentation> => {
    const mpd = await parts.parsed.of(document, "mpd", () => parseMpd(text, foundAt));
    await setImmediate();
    const tracks = tracksOf(mpd, url, parts);
    if (tracks.size === 0 && mpd.periods.some(({ length }) => length > 0))
      throw new MpdError(
        "resource-origin-not-allowed",
        "lists no segment on an origin in the server's --origins",
      );
    if (tracks.size === 0)
      throw mpd.hasXlink
        ? new MpdError("playlist-unsupported", "has only remote elements (XLink); resolve them at the origin")
        : new MpdError("playlist-malformed", "has no Representation");
    const read = async (wanted: readonly Track[]) => {
      const readings: Promise<TrackReading | Failure>[] = [];
      for (const track of wanted.flatMap(({ id }) => tracks.get(id) ?? [])) {
        if (readings.length > 0) await setImmediate();
        readings.push(refusing(url, () => readTrack(track, { mpd, originTimeMs, writtenAt, file }, parts)));
      }
      return readingsOf(await Promise.all(readings));
    };
    return {
      type: "presentation",
      format: "dash",
      tracks: [...tracks.values()].map(({ track }) => track),
      read,
    };
  });
}

async function refusing<Result>(url: URL, work: () => Promise<Result>): Promise<Result | Failure> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof MpdError) return failed(error.code, `${quoted(url.href)} ${error.message}.`);
    throw error;
  }
}
