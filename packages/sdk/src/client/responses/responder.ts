import { MIB } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { marked } from "../../platform/origin/mark.ts";
import type { RunningEngine } from "../../runtime/running-engine.ts";
import { FileDeadlines, fixedWaitMs, SegmentDeadlines } from "../deadlines.ts";
import type { Environment } from "../environment.ts";
import { isSegment, type PlainGet } from "../http.ts";
import type { ManifestIndex } from "../manifest/manifest-index.ts";
import type { CheckedOptions } from "../options.ts";
import type { Line, Playback } from "../playback.ts";
import type { Statistics } from "../statistics.ts";
import type { Adoption } from "./adoption.ts";
import { missingBytes } from "./missing-bytes.ts";
import type { OriginDownloads } from "./origin-downloads.ts";
import { PageRequest, type PageRequests } from "./page-request.ts";
import { restOfChanged } from "./refetch.ts";
import {
  type ByteRange,
  type OpenStreams,
  planResponse,
  type ResponsePlan,
  unsatisfiable,
  WantStream,
} from "./response.ts";

interface ResponderParts {
  readonly options: CheckedOptions;
  readonly environment: Pick<Environment, "fetch" | "now">;
  readonly manifest: ManifestIndex;
  readonly engine: RunningEngine;
  readonly origin: OriginDownloads;
  readonly requests: PageRequests;
  readonly streams: OpenStreams;
  readonly adoption: Adoption;
  readonly statistics: Statistics;
  readonly problem: (error: RivuletError) => void;
  /** The connection's speed, for media that is requested now. */
  readonly line: (playback: Playback) => Line | undefined;
  /** A player has requested this segment. */
  readonly onSegment: (segment: ByteRange & { readonly resource: number }) => void;
}

/** The engine fetches whole pieces. Beside peers those of a byte range may be this many times its bytes. */
const MOST_ROUNDING = 1.05;
const SMALL_RANGE_BYTES = 4 * MIB;

/** Makes the responses to requests for listed resources. */
export class Responder {
  readonly #parts: ResponderParts;
  readonly #fileDeadlines: FileDeadlines;
  readonly #segmentDeadlines: SegmentDeadlines;
  /** The resources of which the origin has another version. */
  readonly #changed = new WeakSet<object>();

  constructor(parts: ResponderParts) {
    this.#parts = parts;
    this.#fileDeadlines = new FileDeadlines(parts.options, parts.environment.now());
    this.#segmentDeadlines = new SegmentDeadlines(parts.options);
  }

  /** Undefined for what the page has to fetch itself. */
  async respond(index: number, request: PlainGet): Promise<Response | undefined> {
    const { manifest, origin, problem } = this.#parts;
    const resource = manifest.resource(index);
    if (this.#changed.has(resource)) return undefined;
    // A Service Worker of release 0.2.0 does not know the engine's own request, and passes it back.
    if (request.caller === "worker" && origin.awaitsResponse(index)) return undefined;
    const answer = planResponse(resource, request.range);
    if (!answer) return unsatisfiable(resource, request.url);
    const rounding = this.#rounding(index, answer, request);
    const ownRange = () =>
      rounding > 1 && request.caller === "page" ? this.#fetchRange(request, answer) : undefined;
    if (rounding > 1 && !(await this.#isOffered(index, answer.range))) return ownRange();
    // The first bytes are on their way while the manifest's hashes are checked.
    const opened = this.#open({ resource: index, answer, request, avoidsRounding: rounding > MOST_ROUNDING });
    if (await manifest.hasValidHashes(index)) return (await opened.response()) ?? ownRange();
    const message = `The manifest's hashes of "${resource.path}" do not add up; rebuild it.`;
    problem(new RivuletError("manifest-malformed", message));
    await opened.cancel();
    return undefined;
  }

  /** The origin has another file than the listed one. */
  originChanged(index: number, error: RivuletError): void {
    const { manifest, requests } = this.#parts;
    if (manifest.geometry.hasResource(index)) this.#changed.add(manifest.resource(index));
    for (const request of requests.of(index)) request.originChanged(error);
  }

  #open(asked: Pick<PageRequest, "resource" | "answer" | "request" | "avoidsRounding">): PageRequest {
    const { resource, answer, request } = asked;
    const { environment, manifest, engine, requests, streams, statistics, line, onSegment } = this.#parts;
    const { signal, playback, caller } = request;
    const { range } = answer;
    const since = environment.now();
    const segment =
      playback &&
      this.#segmentDeadlines.next(line(playback), { ...playback, lengthBytes: range.end - range.start });
    const isMedia = /^(audio|video)\//.test(manifest.resource(resource).mediaType ?? "");
    const opened = new PageRequest({
      ...asked,
      requests,
      restOfChanged: (position, error) => {
        const fetch = () => this.#fetchOwn(request);
        return restOfChanged(
          { geometry: manifest.geometry, resource, pieces: engine.pieces, fetch },
          position,
          error,
        );
      },
      open: ({ onDelivered, onEnd }) =>
        new WantStream({
          manifest,
          resource,
          range,
          deadline: segment?.deadline ?? this.#fileDeadlines.next(since),
          playing: playback !== undefined,
          isStreamed: caller !== "page" && isMedia && !isSegment(request),
          signal,
          input: engine.input,
          verified: engine.pieces,
          streams,
          onDelivered: (delivered) => {
            statistics.delivered(delivered);
            onDelivered(delivered);
            if (isSegment(request) && opened.position === range.end) segment?.took(environment.now() - since);
          },
          onEnd,
        }),
    });
    if (isSegment(request)) onSegment({ resource, ...range });
    return opened;
  }

  /**
   * The bytes of a small range's missing pieces, divided by its own. 1 where that does not count: a player's next segment
   * follows in the same piece, and an owner who sets `patienceMs` waits for peers.
   */
  #rounding(index: number, { range: { start, end }, status }: ResponsePlan, { playback }: PlainGet): number {
    const { options, manifest, engine } = this.#parts;
    const { geometry, base } = manifest;
    if (status !== 206 || playback || fixedWaitMs(options) !== undefined) return 1;
    // Only the site's own origin is trusted without the hashes of whole pieces.
    if (end - start > SMALL_RANGE_BYTES || !/^https?:/.test(base)) return 1;
    return (
      missingBytes(geometry, geometry.piecesIn(index, start, end), (piece) => engine.has(piece)) /
      (end - start)
    );
  }

  async #isOffered(index: number, { start, end }: ByteRange): Promise<boolean> {
    const { manifest, engine } = this.#parts;
    return (
      engine.peers().length > 0 &&
      (await engine.offered(manifest.geometry.piecesIn(index, start, end))).size > 0
    );
  }

  #fetchOwn({ url, init, range, signal }: PlainGet): Promise<Response> {
    const headers = { ...init?.headers, ...(range !== null && { range }) };
    return this.#parts.environment.fetch(marked(url), { ...init, headers, signal: signal ?? null });
  }

  /** The page's own request. The pieces that its response completes are verified and seeded. */
  async #fetchRange(request: PlainGet, { range: { start, end } }: ResponsePlan): Promise<Response> {
    const { adoption } = this.#parts;
    const { url } = request;
    const response = await this.#fetchOwn(request);
    const adopt = async (copy: Response) => {
      const bytes = new Uint8Array(await copy.arrayBuffer());
      if (bytes.byteLength !== end - start) return;
      adoption.used(url, start, end, "origin");
      await adoption.adopt(url, bytes, start);
    };
    // The page notices a body that breaks off.
    if (response.status === 206) adopt(response.clone()).catch(() => undefined);
    return response;
  }
}
