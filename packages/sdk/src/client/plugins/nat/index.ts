import type { ContentId } from "../../../base/ids.ts";
import type { Announcement } from "../../../engine/io.ts";
import type { Tracker, TrackerEvents } from "../../../engine/ports.ts";
import { forwarding, tapped } from "../../../platform/tracker/forwarding.ts";
import type { PagePolicy } from "../policy/page-policy.ts";
import type { PageNat } from "./page-nat.ts";

interface NatTrackerParts {
  readonly nat: PageNat;
  readonly policy: Pick<PagePolicy, "admits" | "onChange">;
  readonly open: (events: TrackerEvents) => Tracker;
}

/**
 * The signaling server, with the page's kind of NAT in each announce. The probe starts when the page could also dial or be
 * dialled: a swarm has another member, and the site's policy allows connections. Nothing waits for it.
 */
export function natTracker({ nat, policy, open }: NatTrackerParts, events: TrackerEvents): Tracker {
  const announced = new Map<ContentId, Announcement>();
  const probe = (swarm: ContentId) => {
    if (policy.admits(swarm)) nat.probe();
  };
  const server = open({
    ...tapped(events, { onDown: () => nat.interrupt() }),
    // After the listener, which counts the members for the policy, and dials.
    onPeers: (swarm, candidates, intervalMs, members) => {
      events.onPeers(swarm, candidates, intervalMs, members);
      if ((members ?? 1) > 1) probe(swarm);
    },
    onIntroduction: (message) => {
      events.onIntroduction(message);
      probe(message.content);
    },
  });
  const announce = (swarm: ContentId, announcement: Announcement) => {
    announced.set(swarm, announcement);
    server.announce(swarm, { ...announcement, ...(nat.announced && { nat: nat.announced }) });
  };
  const stops = [
    nat.onChange(() => {
      for (const [swarm, announcement] of [...announced]) announce(swarm, announcement);
    }),
    policy.onChange(() => {
      if (!policy.admits()) nat.interrupt();
    }),
  ];
  return tapped(
    { ...forwarding(server), announce },
    {
      leave: (swarm) => announced.delete(swarm),
      reportUnreachable: (cause) => nat.diagnosed(cause),
      close: () => {
        for (const stop of stops) stop();
        nat.interrupt();
      },
    },
  );
}
