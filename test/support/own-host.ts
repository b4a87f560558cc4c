import { networkInterfaces } from "node:os";

/** An address of this machine. Browsers do not use the loopback interface for WebRTC. */
export const OWN_HOST =
  Object.values(networkInterfaces())
    .flat()
    .find((info) => info?.family === "IPv4" && !info.internal)?.address ?? "127.0.0.1";
