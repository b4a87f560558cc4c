import { formatBytes } from "../base/bytes.ts";
import { RivuletError } from "../base/errors.ts";
import { second } from "../base/time.ts";
import type { NodePlatform } from "../platform/node/peer-platform.ts";
import type { RunningShare, ShareProgress } from "../share/transfer/share.ts";
import { type Output, problemEvent } from "./output.ts";

/** A server that restarts, or a network that changes, is back within this time. */
const GRACE_MS = 3 * second;

export const SERVER_REACHED = "Connected to the signaling server.";

export function serverUnreachable(signal: string, platform: Pick<NodePlatform, "signalingFailure">): string {
  const reason = platform.signalingFailure ?? "it does not respond";
  return `The signaling server ${signal} cannot be reached: ${reason}. Retrying; press Ctrl-C to stop.`;
}

/**
 * Reports why a share reaches nobody: the signaling server does not respond, or the only relays do not work.
 * @returns a function that ends this
 */
export function warnOfBadConnection(
  share: Pick<RunningShare, "progress" | "on">,
  context: {
    readonly signal: string;
    readonly platform: Pick<NodePlatform, "now" | "openedAt" | "signalingFailure" | "relayFailure">;
    readonly output: Pick<Output, "report" | "print">;
  },
): () => void {
  const { signal, platform, output } = context;
  const warn = (message: string) =>
    output.report(problemEvent(new RivuletError("connection-failed", message)), message);

  let timer: ReturnType<typeof setTimeout> | undefined;
  let isServerReported = false;
  const checkServer = ({ tracker }: Pick<ShareProgress, "tracker">, downMs = 0) => {
    if (tracker !== "up") {
      timer ??= setTimeout(reportServer, Math.max(0, GRACE_MS - downMs));
      return;
    }
    clearTimeout(timer);
    timer = undefined;
    if (isServerReported) output.print(SERVER_REACHED);
    isServerReported = false;
  };
  const reportServer = () => {
    if (isServerReported) return;
    isServerReported = true;
    warn(serverUnreachable(signal, platform));
  };

  let reportedRelayFailure: string | undefined;
  const checkRelays = () => {
    const { relayFailure } = platform;
    // Until the signaling server responds, it may still name a relay.
    if (relayFailure === reportedRelayFailure || share.progress.tracker !== "up") return;
    reportedRelayFailure = relayFailure;
    if (relayFailure !== undefined) warn(relayFailure);
  };

  share.on("progress", checkServer);
  share.on("progress", checkRelays);
  share.on("problem", ({ error }) => {
    // The server was reached, and its own message has been shown.
    if (error.code === "signaling-refused" && share.progress.tracker !== "up") isServerReported = true;
    checkRelays();
  });
  checkServer(share.progress, platform.now() - platform.openedAt);
  checkRelays();
  return () => clearTimeout(timer);
}

const STALL_CHECK_MS = 4 * second;

/**
 * Says when a download stands still for lack of a source, and when it continues.
 * @returns a function that ends this
 */
export function warnOfMissingSource(
  share: Pick<RunningShare, "progress">,
  output: Pick<Output, "print">,
): () => void {
  let lastDoneBytes: number | undefined;
  let isReported = false;
  const checking = setInterval(() => {
    const { state, doneBytes, missingBytes, bytesPerSecond } = share.progress;
    if (state !== "waiting" && state !== "receiving") return;
    // The state is not enough: an in-order download stalls at a gap although peers have later pieces.
    const isStalled =
      missingBytes > 0 && doneBytes === lastDoneBytes && (state === "waiting" || bytesPerSecond === 0);
    lastDoneBytes = doneBytes;
    if (isStalled === isReported) return;
    isReported = isStalled;
    output.print(
      isStalled
        ? `No connected peer has the missing ${formatBytes(missingBytes)}. Waiting for the sender; press Ctrl-C to stop.`
        : "The download continues.",
    );
  }, STALL_CHECK_MS);
  return () => clearInterval(checking);
}
