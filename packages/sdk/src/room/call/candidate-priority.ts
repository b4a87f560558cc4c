/** The top byte of a candidate's priority is its type preference (RFC 8445, section 5.1.2). */
const TYPE_UNIT = 2 ** 24;
const HOST = 126;
const PEER_REFLEXIVE = 110;

/**
 * Ranks a host candidate just below peer-reflexive ones, and still above server-reflexive ones.
 *
 * In an ICE restart, Chromium also pairs its new ports with the peer's old candidates. A connectivity check that overtakes
 * the peer's new candidate makes that one peer-reflexive, and Chromium would prune it in favour of the old host candidate.
 * Firefox responds to checks on its old port but drops the media, so the call would freeze while both report "connected".
 */
export function belowPeerReflexive(candidate: string): string {
  return candidate.replace(/^((?:\S+ ){3})(\d+)/, (whole, start: string, priority: string) =>
    Number(priority) < (PEER_REFLEXIVE + 1) * TYPE_UNIT
      ? whole
      : start + (Number(priority) - (HOST - PEER_REFLEXIVE + 1) * TYPE_UNIT),
  );
}
