import assert from "node:assert/strict";
import { test } from "node:test";
import { withStereo } from "#sdk/room/call/stereo.ts";

const slot = (opus: string): string =>
  [
    "m=audio 9 UDP/TLS/RTP/SAVPF 111 63",
    `a=fmtp:111 ${opus}`,
    "a=rtpmap:111 OPUS/48000/2",
    "a=rtpmap:63 red/48000/2",
    "a=fmtp:63 111/111",
    "m=video 9 UDP/TLS/RTP/SAVPF 11",
    "a=fmtp:11 profile-id=0",
    "",
  ].join("\r\n");

test("each Opus format of a description asks for stereo once, and no other format does", () => {
  for (const given of ["minptime=10;useinbandfec=1", "sprop-stereo=1"])
    assert.equal(withStereo(slot(given).repeat(2)), slot(`${given};stereo=1`).repeat(2));
  const asking = slot("minptime=10;stereo=1;useinbandfec=1");
  assert.equal(withStereo(asking), asking);
});
