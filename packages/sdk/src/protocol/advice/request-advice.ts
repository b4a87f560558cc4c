// The words for a listed file that a page requests in a way which Rivulet cannot serve.

import type { Advice } from "./causes.ts";

const TOO_EARLY = "before the Service Worker controls the page, too early for peers.";
const WAIT = "after `await Rivulet.controlled`; see docs/site.md.";

export function fileQuery(url = "A large file"): Advice {
  return {
    cause: "file-query",
    why: `${url} is requested with a query, so it is not taken for the listed file.`,
    fix: "If the query does not change its bytes, name its parameters in data-ignore-query. Otherwise remove it.",
  };
}

export function filePreloaded(url = "a large file"): Advice {
  return {
    cause: "file-preloaded",
    why: `A <link rel="preload"> requests ${url} ${TOO_EARLY}`,
    fix: "Remove that link.",
  };
}

/** A lone visitor seeds only what players in the document have loaded: the events of others do not reach it. */
const MARK = `Give the player, or its <source>, data-rivulet in place of src. If a script creates it, as by new Audio(), append it to the document, set its crossOrigin to "anonymous", and its src ${WAIT}`;

export function playerUnmarked(url = "a large file"): Advice {
  return {
    cause: "player-unmarked",
    why: `A <video> or <audio> requests ${url} ${TOO_EARLY}`,
    fix: MARK,
  };
}

export function playerWithoutCors(url = "a large file"): Advice {
  return {
    cause: "player-no-cors",
    why: `A <video> or <audio> requests ${url} from another host, where it is shared only in the document, with crossorigin or data-rivulet.`,
    fix: MARK,
  };
}

export function requestTooEarly(url = "a large file", by = "A script"): Advice {
  return {
    cause: "request-too-early",
    why: `${by} requests ${url} ${TOO_EARLY}`,
    fix: `Send the request ${WAIT}`,
  };
}

/** `isSeen`: false if the file's request is only assumed, because a page sees none of a Web Worker's. */
export function workerTooEarly(url = "a large file", isSeen = true): Advice {
  return {
    cause: "worker-too-early",
    why: isSeen
      ? `A Web Worker loads ${url}, and starts ${TOO_EARLY}`
      : `A Web Worker starts ${TOO_EARLY} It probably loads ${url}: a page cannot see its requests.`,
    fix: `Start the Web Worker ${WAIT}`,
  };
}
