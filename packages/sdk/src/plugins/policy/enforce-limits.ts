import { SLOW_UPLOAD_BYTES_PER_SECOND } from "../../client/cpu/governor.ts";
import type { SessionParts } from "../../client/session/session-parts.ts";
import type { RunningEngine } from "../../runtime/running-engine.ts";

/**
 * Holds the engine to the page's switches, the visitor's conditions and the site's policy, whichever is strictest, on all its
 * connections whoever introduced them. Returns a function that stops following them.
 */
export function enforceLimits(
  parts: Pick<SessionParts, "switches" | "conditions" | "policy" | "discovery">,
  { input, connections }: Pick<RunningEngine, "input" | "connections">,
): () => void {
  const { switches, conditions, policy, discovery } = parts;
  let siteUploaded = !policy.uploadLimit;
  const enforce = () => {
    const { sharingLimit, cpuLimit } = conditions;
    const uploads = !policy.uploadLimit;
    const mayHavePeers = sharingLimit !== "no-peers";
    input({
      type: "upload-allowed",
      allowed: sharingLimit === "none" && switches.upload && uploads,
      ...(cpuLimit === "slow-uploads" && { bytesPerSecond: SLOW_UPLOAD_BYTES_PER_SECOND }),
    });
    // Discovery ends first, or the engine would dial new peers when its own are gone.
    discovery.allow(mayHavePeers);
    const connects = mayHavePeers && policy.connects;
    if (!connects) input({ type: "peers-allowed", allowed: false });
    connections.allow(connects);
    if (connects) input({ type: "peers-allowed", allowed: true });
    // Peers would wait for the pieces that this page has advertised. It dials seeders again.
    if (siteUploaded && !uploads) connections.leave();
    siteUploaded = uploads;
  };
  enforce();
  const stops = [conditions.onChange(enforce), policy.onChange(enforce)];
  return () => {
    for (const stop of stops) stop();
  };
}
