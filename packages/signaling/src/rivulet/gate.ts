import type { PeerId, SitePolicy } from "@rivulet/sdk/protocol";

/** What the server enforces of a policy for one peer, in each of its swarms. */
export interface Gate {
  readonly site: string;
  /** It meets nobody in a swarm with fewer pages of its site. */
  readonly minViewers: number;
  /** It meets nobody at all. */
  readonly isBarred: boolean;
}

/** A page to which a policy applies. */
export interface Page {
  readonly peer: PeerId;
  readonly site: string;
  /** It is sent the policy, and draws its own lots. False: a page of a release up to 0.2.0. */
  readonly followsPolicy: boolean;
}

/** Undefined when the server has nothing to enforce. */
export function gateOf(page: Page, policy: SitePolicy): Gate | undefined {
  const { mode, uploads, sharePercent, minViewers } = policy;
  // A released page cannot be told to stop uploading, so it gets no peers.
  const isLeftOut = !page.followsPolicy && (!uploads || lotOf(page.peer) >= sharePercent);
  const isBarred = mode !== "on" || sharePercent === 0 || isLeftOut;
  return isBarred || minViewers > 1 ? { site: page.site, minViewers, isBarred } : undefined;
}

/** From 0 to below 100. A peer id is a hash, so all processes agree, and a larger share keeps those of a smaller one. */
function lotOf(peer: PeerId): number {
  return (100 * Number.parseInt(peer.slice(0, 8), 16)) / 2 ** 32;
}

const BARRED: Gate = { site: "", minViewers: 0, isBarred: true };

/** A gate as another process sent it. One that cannot be read is still a restriction. */
export function parseGate(value: unknown): Gate | undefined {
  if (value === undefined) return undefined;
  const { site, minViewers, isBarred }: Record<string, unknown> = { ...Object(value) };
  const isValid = typeof site === "string" && typeof minViewers === "number" && typeof isBarred === "boolean";
  return isValid ? { site, minViewers, isBarred } : BARRED;
}
