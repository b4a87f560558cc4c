/** The fields of an ICE candidate (RFC 8839 §5.1) that say something about a network. */
export interface CandidateLine {
  readonly priority: number;
  readonly address: string;
  readonly port: string;
  readonly type: string;
  /** The local address and port behind a reflexive candidate. Browsers zero them unless the page may use a camera. */
  readonly related: string;
}

const CANDIDATE =
  /candidate:\S{1,32} \d+ \w+ (\d+) (\S{1,64}) (\d+) typ (\w+)(?: raddr (\S{1,64} rport \d+))?/g;
const PUBLIC_IPV4 =
  /^(?!(0|10|127|169\.254|172\.(1[6-9]|2\d|3[01])|192\.168|100\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7]))\.)[\d.]+$/;

/** The candidates in a session description, or the one of a trickled line. */
export function candidatesIn(text: string): CandidateLine[] {
  const lines: CandidateLine[] = [];
  // No `matchAll`: this runs in event handlers, where an exception would reach the page.
  for (let found = CANDIDATE.exec(text); found; found = CANDIDATE.exec(text)) {
    const [, priority, address = "", port = "", type = "", related = ""] = found;
    lines.push({ priority: Number(priority), address, port, type, related });
  }
  return lines;
}

export function isPublicIpv4(address: string): boolean {
  return PUBLIC_IPV4.test(address);
}

export function isIpv6(address: string): boolean {
  return address.includes(":");
}
