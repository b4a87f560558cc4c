import { isTransientStatus } from "../../base/http.ts";
import type { ByteRange } from "../../client/response.ts";
import { headersOf, mayBeStale } from "../../client/validation/confirmation.ts";
import { parseContentRange } from "../../platform/origin/responses.ts";
import { LeaderSource } from "./leader-source.ts";
import { fetchForPlayer } from "./network.ts";
import { BEGINNING_BYTES, type FirstResponse, PlayerBody } from "./player-body.ts";
import { type PageResponse, type ResponderParts, syntheticResponse } from "./responder.ts";
import { isStored } from "./stored-part.ts";
import { Validation } from "./validation.ts";

/**
 * Responds to one range request of a `<video>` or `<audio>` with a large file. It goes to the origin as it was made, unless the
 * store has its beginning, or peers have what follows that.
 */
export class PlayerResponder {
  readonly #parts: ResponderParts;
  readonly #validation: Validation;
  readonly #body: PlayerBody;

  constructor(parts: ResponderParts) {
    this.#parts = parts;
    this.#validation = new Validation(parts.request, parts.listed, parts.heads);
    this.#body = new PlayerBody(parts, this.#validation);
  }

  async get(): Promise<PageResponse> {
    const { listed, range } = this.#parts;
    if (await this.#needsNoOrigin()) {
      const outcome = await this.#validate();
      return outcome instanceof Headers ? this.#synthesise(outcome) : this.#fromResponse(outcome, range);
    }
    const end = Math.ceil((range.start + BEGINNING_BYTES) / listed.pieceBytes) * listed.pieceBytes;
    const isShortened = this.#parts.heads.get(listed)?.isConfirmed && (await this.#body.peersFollow(end));
    if (!isShortened) return this.#fromResponse(await this.#validation.fetchOwn(), range);
    const beginning = { start: range.start, end };
    const response = await fetchForPlayer(this.#parts.request, beginning, listed.sizeBytes);
    return this.#fromResponse(response, beginning);
  }

  /** For the first bytes. The site may have chosen to wait for peers, with `patienceMs`. */
  async #needsNoOrigin(): Promise<boolean> {
    const leader = new LeaderSource(this.#parts);
    return (leader.waitsForPeers && leader.hasPeers) || isStored(this.#parts.listed, this.#parts.range.start);
  }

  /** The file's headers, or the origin's response to the player's request. A known file outlasts an outage. */
  async #validate(): Promise<Headers | Response> {
    const { heads, listed, range } = this.#parts;
    const known = heads.get(listed);
    const validation = this.#validation;
    const validating = known ? validation.revalidate(known, range.start > 0) : validation.probe();
    if (!known?.isConfirmed || !mayBeStale(known)) return validating;
    const outcome = await validating.catch(() => headersOf(known));
    return outcome instanceof Response && isTransientStatus(outcome.status) ? headersOf(known) : outcome;
  }

  /** `requested`: of the origin. */
  #fromResponse(response: Response, requested: ByteRange): PageResponse {
    const { heads, listed, keepAlive } = this.#parts;
    const { status, headers } = response;
    const match = this.#validation.compare(response);
    const sent = parseContentRange(headers);
    if (match === "listed" && sent?.start === requested.start && sent.end === requested.end) {
      this.#parts.onNetworkBody?.();
      return this.#synthesise(headers, { response, isConfirmed: this.#confirm(response) });
    }
    // Errors are not recorded, as they may be transient.
    if (match === "other" && status < 400)
      heads.record(listed, headers, { isListed: false, isCached: false });
    keepAlive.passedThrough(requested.end - requested.start);
    return { response, isSynthetic: false };
  }

  async #confirm(response: Response): Promise<boolean> {
    const { heads, listed } = this.#parts;
    const isConfirmed = await this.#validation.confirms(response);
    if (isConfirmed) heads.record(listed, response.headers, { isListed: true, isCached: false, isConfirmed });
    return isConfirmed;
  }

  #synthesise(headers: Headers, first?: FirstResponse): PageResponse {
    const { heads, listed, keepAlive } = this.#parts;
    const ended = keepAlive.begin();
    const body = this.#body.open(first, (isOther) => {
      ended();
      this.#parts.onBodyEnd?.();
      if (isOther) heads.record(listed, headers, { isListed: false, isCached: false });
    });
    return syntheticResponse(body, headers, this.#parts);
  }
}
