import { dropOldest } from "../../../base/drop-oldest.ts";
import { asRivuletError, type RivuletError } from "../../../base/errors.ts";
import { parseSegmentList, type SegmentList } from "../../../content/segment-list.ts";
import type { SegmentQuery } from "../../../content/segment-query.ts";
import type { ManifestServiceInfo } from "../../../protocol/signaling/index.ts";
import type { ManifestFile } from "../../manifest/manifest-loader.ts";
import { serviceUrl } from "../../streams/service-offer.ts";
import { Retries } from "./retries.ts";
import type { StreamParts } from "./stream-parts.ts";

const MAX_TRACKS = 16;

interface Track {
  readonly retries: Retries;
  loading: Promise<void> | undefined;
}

interface SegmentListsParts extends Pick<StreamParts, "options" | "environment" | "sources"> {
  readonly playlist: string;
  readonly service: ManifestServiceInfo;
  readonly onList: (list: SegmentList) => Promise<void>;
}

/** Requests one title's segment lists. Tracks back off separately, so that a refused advert does not hold up the video. */
export class SegmentLists {
  readonly #parts: SegmentListsParts;
  readonly #tracks = new Map<string, Track>();

  constructor(parts: SegmentListsParts) {
    this.#parts = parts;
  }

  /** The last request for a track, while it is in flight. */
  loading(track: string): Promise<void> | undefined {
    return this.#tracks.get(track)?.loading;
  }

  /** Why the last request for a track failed, if it did. */
  error(track: string): RivuletError | undefined {
    return this.#tracks.get(track)?.retries.error;
  }

  /** Never rejects. Undefined during a backoff, in which `queryOf` is not called. */
  request(name: string, queryOf: () => Promise<SegmentQuery>): Promise<void> | undefined {
    const track = this.#tracks.get(name) ?? {
      retries: new Retries(this.#parts.environment),
      loading: undefined,
    };
    this.#tracks.delete(name);
    dropOldest(this.#tracks.set(name, track), MAX_TRACKS);
    if (!track.retries.mayTry) return undefined;
    const loading: Promise<void> = queryOf()
      .then((query) => this.#load(query))
      .then(
        () => track.retries.succeeded(),
        (error: unknown) =>
          track.retries.failed(asRivuletError(error, "manifest-malformed", "The segment list is invalid.")),
      )
      .finally(() => {
        if (track.loading === loading) track.loading = undefined;
      });
    track.loading = loading;
    return loading;
  }

  async #load(query: SegmentQuery): Promise<void> {
    const file = this.#parts.service.named ? this.#posted(query) : this.#released(query);
    if (!file) return;
    const { bytes } = await this.#parts.sources.download(file);
    await this.#parts.onList(parseSegmentList(new TextDecoder().decode(bytes)));
  }

  /** A string is sent as `text/plain`, which needs no CORS preflight. */
  #posted(query: SegmentQuery): ManifestFile {
    const file = this.#file({});
    const body = JSON.stringify(query);
    return { ...file, fetch: (url, init) => file.fetch(url, { ...init, method: "POST", body }) };
  }

  /** An older server finds the next segments itself. It would hash a live stream for a manifest instead. */
  #released({ viewer, live, connected, check, wanted }: SegmentQuery): ManifestFile | undefined {
    const { url, range } = (check?.optional ? undefined : check) ?? wanted[0] ?? {};
    if (!url || live || !connected) return undefined;
    const bytes = range && { range: `${range.offset}-${range.offset + range.sizeBytes - 1}` };
    return this.#file({ segment: url, ...bytes, viewer });
  }

  #file(query: Record<string, string>): ManifestFile {
    const { options, sources, playlist } = this.#parts;
    return sources.file(serviceUrl(options.signal, "/segments", { playlist, ...query }));
  }
}
