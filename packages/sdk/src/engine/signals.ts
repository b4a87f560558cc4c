/*
 * The fields of a signal that the engine knows. Neighbours relay signals as JSON in UTF-8; the rest of a signal is for
 * the WebRTC adapter.
 */

export const REFUSE = { type: "refuse" };

export function isOffer(signal: object): boolean {
  return "type" in signal && signal.type === "offer";
}

export function isAnswer(signal: object): boolean {
  return "type" in signal && signal.type === "answer";
}

/** Adds to an offer how many connections we have: peers make room for newcomers. */
export function withDegree(signal: object, degree: number): object {
  return isOffer(signal) ? { ...signal, degree } : signal;
}

/** How many connections the offerer says it has. */
export function degreeIn(signal: object): number | undefined {
  return isOffer(signal) && "degree" in signal ? Number(signal.degree) : undefined;
}

export function toBytes(signal: object): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(signal));
}

/** Undefined when the bytes are no JSON object. The relay does not check them. */
export function fromBytes(bytes: Uint8Array): object | undefined {
  try {
    const value: unknown = JSON.parse(new TextDecoder().decode(bytes));
    return typeof value === "object" && value !== null ? value : undefined;
  } catch {
    return undefined;
  }
}
