import assert from "node:assert/strict";
import { test } from "node:test";
import { RivuletError } from "#sdk/base/errors.ts";
import { parsePeerId } from "#sdk/base/ids.ts";
import { webRtcSupported } from "#sdk/platform/webrtc/support.ts";
import { SimplePeerTransport } from "#sdk/platform/webrtc/transport.ts";

test("where there is no WebRTC the transport says so when it is made", () => {
  assert.equal(webRtcSupported(), false);
  assert.throws(
    () => new SimplePeerTransport({ iceServers: () => [], iceTransportPolicy: "all" }),
    (error) => error instanceof RivuletError && error.code === "unsupported-browser",
  );
});

test("a browser that refuses one more RTCPeerConnection closes the connection after connect has returned", async () => {
  class Refusing {
    constructor() {
      throw new Error("Cannot create so many PeerConnections");
    }
  }
  const wrtc = { RTCPeerConnection: Refusing, RTCSessionDescription: Refusing, RTCIceCandidate: Refusing };
  const transport = new SimplePeerTransport({
    iceServers: () => [],
    iceTransportPolicy: "all",
    wrtc: wrtc as never,
  });
  let returned = false;
  const error = await new Promise<RivuletError | undefined>((resolve, reject) => {
    const unexpected = () => reject(new Error("Nothing but onClose was to come."));
    transport.connect({
      peer: parsePeerId("0".repeat(32)),
      initiator: true,
      events: {
        onOpen: unexpected,
        onFrame: unexpected,
        onWritable: unexpected,
        onSignal: unexpected,
        onClose: (_, reason) => (returned ? resolve(reason) : unexpected()),
      },
    });
    returned = true;
  });
  assert.equal(error?.code, "connection-failed");
});
