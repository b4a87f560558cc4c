import { connect } from "node:net";
import { pipeline } from "node:stream";
import type { UpgradeHandler } from "../upgrades.ts";

/** Passes a WebSocket on to a path of another of the demo's servers, on the loopback address. */
export function forwardUpgrade(port: number, path: string): UpgradeHandler {
  return ({ headers }, socket, head) => {
    const target = connect(port, "127.0.0.1").setNoDelay();
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
    target.write(`GET ${path} HTTP/1.1\r\n${lines.join("")}\r\n`, "latin1");
    target.write(head);
    pipeline(socket, target, socket, () => target.destroy());
  };
}
