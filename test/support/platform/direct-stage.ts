import type { TestContext } from "node:test";
import type { ConnectionEvents } from "#sdk/engine/ports.ts";
import type { NodeWebRtc } from "#sdk/platform/node/webrtc.ts";
import { makeCertificate } from "#sdk/platform/webrtc-direct/certificate.ts";
import { openListener, type UdpListener } from "#sdk/platform/webrtc-direct/listener.ts";
import { OWN_HOST } from "../own-host.ts";
import { startUdpForwarder } from "../udp-forwarder.ts";

/** Events that send each frame back. `log` has "open PLACE", "frame", and the code of each end. */
export function echoing() {
  const log: string[] = [];
  const signals: object[] = [];
  const events: ConnectionEvents = {
    onOpen: ({ peer }) => log.push(`open ${peer}`),
    onFrame(connection, frame) {
      log.push("frame");
      connection.send(frame);
    },
    onWritable() {},
    onClose: (_, error) => log.push(error?.code ?? "closed"),
    onSignal: (_, signal) => signals.push(signal),
  };
  return { log, signals, events };
}

/** A listener that echoes, behind a forwarded port of another number. */
export async function forwardedListener(context: TestContext, webRtc: NodeWebRtc) {
  const router = await startUdpForwarder();
  const listener = await openListener(webRtc, {
    certificate: makeCertificate(),
    host: OWN_HOST,
    port: 0,
    publicHost: OWN_HOST,
    publicPort: router.port,
  });
  router.to = listener.port;
  context.after(() => {
    listener.close();
    router.close();
  });
  const { log, events } = echoing();
  listener.accept(events);
  return { listener, router, log };
}

/** Its signals without the addresses behind the router, which nobody outside could reach. */
export function fromOutside(signals: readonly object[], { port }: UdpListener): object[] {
  return signals.flatMap((signal) => {
    if ("sdp" in signal) return { ...signal, sdp: String(signal.sdp).replace(/a=candidate.*\r\n/g, "") };
    return JSON.stringify(signal).includes(` ${port} typ `) ? [] : signal;
  });
}
