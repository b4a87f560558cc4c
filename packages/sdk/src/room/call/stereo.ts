/**
 * Adds `stereo=1` to each Opus format of a local description (RFC 7587, section 7.1). It asks the other side to encode two
 * channels, and Chromium decodes two only with it. All sections get it: bundled ones must agree on a payload type.
 */
export function withStereo(sdp: string): string {
  const opus = Array.from(sdp.matchAll(/^a=rtpmap:(\d+) opus\//gim), ([, type]) => type);
  return sdp.replace(/^a=fmtp:(\d+) (.*)/gm, (line, type: string, parameters: string) => {
    if (!opus.includes(type) || /(^|;) *stereo=/.test(parameters)) return line;
    return `${line};stereo=1`;
  });
}
