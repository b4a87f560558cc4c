import { fromHex } from "../../base/bytes.ts";

const FINGERPRINT_LINE = /^a=fingerprint:sha-256 ((?:[0-9a-f]{2}:){31}[0-9a-f]{2})$/i;

/**
 * The SHA-256 fingerprint in a session description; undefined unless there is exactly one. Browsers accept any of several, and
 * Firefox also other spellings of the line (`a=fingerprint sha-256 …`), which could hide the real certificate from us. So the
 * word "fingerprint" may not stand anywhere else.
 */
export function certificateFingerprint(signal: object): Uint8Array | undefined {
  const sdp = "sdp" in signal && typeof signal.sdp === "string" ? signal.sdp : "";
  const found = sdp.split(/\r?\n/).flatMap((line) => FINGERPRINT_LINE.exec(line)?.[1]?.toLowerCase() ?? []);
  const [fingerprint, another] = new Set(found);
  const isOnlyMention = sdp.match(/fingerprint/gi)?.length === found.length;
  return fingerprint && another === undefined && isOnlyMention
    ? fromHex(fingerprint.replaceAll(":", ""))
    : undefined;
}
