import type { RoomPage } from "../../../support/pages/room-stage.ts";

declare const window: {
  pairs: { readonly print: string; readonly connections: RTCPeerConnection[] };
};

/**
 * Gives all connections of a page one certificate, by which other pages know it whoever introduces them. The functions
 * below need that; call it before the page joins.
 */
export async function markConnections({ page }: RoomPage): Promise<void> {
  await page.evaluate(async () => {
    const algorithm: EcKeyGenParams = { name: "ECDSA", namedCurve: "P-256" };
    const certificate = await RTCPeerConnection.generateCertificate(algorithm);
    const print = String(certificate.getFingerprints()[0]?.value).toUpperCase();
    window.pairs = { print, connections: [] };
    globalThis.RTCPeerConnection = class extends RTCPeerConnection {
      constructor(configuration?: RTCConfiguration) {
        super({ ...configuration, certificates: [certificate] });
        window.pairs.connections.push(this);
      }
    };
  });
}

function printOf({ page }: RoomPage): Promise<string> {
  return page.evaluate(() => window.pairs.print);
}

/** Closes what connects the two now. */
export async function cutPair(one: RoomPage, other: RoomPage): Promise<void> {
  await one.page.evaluate(
    (print) => {
      for (const each of window.pairs.connections)
        if (each.remoteDescription?.sdp.includes(print)) each.close();
    },
    await printOf(other),
  );
}

/** As the browser sees it, not the room. */
export async function isConnected(one: RoomPage, other: RoomPage): Promise<boolean> {
  return one.page.evaluate(
    (print) =>
      window.pairs.connections.some(
        (each) => each.connectionState === "connected" && each.remoteDescription?.sdp.includes(print),
      ),
    await printOf(other),
  );
}
