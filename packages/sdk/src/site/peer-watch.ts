import { second } from "../base/time.ts";
import type { Client } from "../client/client.ts";
import { sleep } from "../platform/timers.ts";

/** `hasPeers` also changes without an event: when a dial fails, and when it becomes known for the first time. */
const POLL_EVERY_MS = second / 20;
/** When viewers arrive together, the first has no peers initially, and is dialled while its files are still loading. */
const ALONE_POLLS = (5 * second) / POLL_EVERY_MS;

/** A dial opens within this time, as a rule. */
const CONNECT_TIMEOUT_MS = 1.5 * second;

/** Whether the signaling server names a peer. */
export async function awaitHasPeers(engine: Pick<Client, "hasPeers">): Promise<boolean> {
  for (let ms = 0; ms < CONNECT_TIMEOUT_MS && engine.hasPeers === undefined; ms += POLL_EVERY_MS)
    await sleep(POLL_EVERY_MS);
  return engine.hasPeers === true;
}

export function isControlVisit({ sharing }: Pick<Client, "sharing">): boolean {
  return sharing.because.includes("control-group");
}

/**
 * Reports whether the engine has peers, as soon as that is known and whenever it changes. A visit of the control group says nothing about the next one. Returns
 * a function that stops it.
 */
export function watchPeers(
  engine: Pick<Client, "hasPeers" | "sharing" | "on" | "stats">,
  onChange: (hasPeers: boolean | undefined, isControl: boolean) => void,
): () => void {
  const peers = new Set(engine.stats.peers.map(({ peer }) => peer));
  let reported: boolean | undefined;
  let wasControl = false;
  let alonePolls = 0;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const check = () => {
    clearTimeout(timer);
    const hasPeers = engine.hasPeers;
    const isControl = isControlVisit(engine);
    if (hasPeers !== reported || isControl !== wasControl) onChange(hasPeers, isControl);
    wasControl = isControl;
    reported = hasPeers;
    const mayChange = hasPeers !== false || alonePolls++ < ALONE_POLLS;
    if (mayChange && peers.size === 0) timer = setTimeout(check, POLL_EVERY_MS);
  };
  check();
  const stops = [
    // A new peer says a moment later what it shares.
    engine.on("peer-connected", ({ peer }) => {
      peers.add(peer);
      check();
    }),
    // Another swarm may have peers.
    engine.on("manifests", () => {
      alonePolls = 0;
      check();
    }),
    // A banned peer causes this event twice, or without having been connected.
    engine.on("peer-disconnected", ({ peer }) => {
      peers.delete(peer);
      check();
    }),
  ];
  return () => {
    for (const stop of stops) stop();
    clearTimeout(timer);
  };
}
