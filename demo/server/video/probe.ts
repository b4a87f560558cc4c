/** What decides how a file is packaged. */
export interface Tracks {
  /** As ffmpeg names them, such as `hevc` and `aac`. */
  readonly videoCodec: string;
  readonly audioCodec: string | undefined;
  /** How the pixels differ from 8-bit 4:2:0, the only H.264 that all browsers decode: `10-bit`, for example. */
  readonly rarePixels: string | undefined;
  /** Whether a player has to turn or mirror the frames, as with a phone's portrait video. */
  readonly isRotated: boolean;
  readonly mbit: number | undefined;
}

/** ffmpeg reads text files and images as video too. */
const STILL_FORMAT = /^Input #0, (tty|image2|\w+_pipe),/m;

/** Reads what `ffmpeg -i` prints, because some installations lack ffprobe. Undefined without a video track. */
export function readTracks(report: string): Tracks | undefined {
  // Each with the lines below it, which have its metadata and side data.
  const streams = report.split(/^ +Stream #0:/m).slice(1);
  const video = streams.find((text) => /^(?!.*\(attached pic\)).*: Video: /.test(text));
  const videoCodec = video && /: Video: (\w+)/.exec(video)?.[1];
  if (!videoCodec || STILL_FORMAT.test(report)) return undefined;
  const kbit = /^ +Duration: .* bitrate: (\d+) kb\/s/m.exec(report)?.[1];
  return {
    videoCodec,
    audioCodec: /: Audio: (\w+)/.exec(streams.join("\n"))?.[1],
    rarePixels: rarePixelsOf(video),
    // ffmpeg prints no identity matrix, and a mirroring one may have 0 degrees.
    isRotated: /^ +display ?matrix: /im.test(video),
    mbit: kbit === undefined ? undefined : Number(kbit) / 1000,
  };
}

function rarePixelsOf(stream: string): string | undefined {
  const [, format = "unknown"] = /: Video: [^,\n]*, (\w+)/.exec(stream) ?? [];
  const [, chroma, bits] = /^yuv[aj]?(\d{3})p(\d+)?/.exec(format) ?? [];
  if (!chroma) return format;
  const traits = [bits && `${bits}-bit`, chroma !== "420" && [...chroma].join(":")];
  return traits.filter(Boolean).join(" ") || undefined;
}
