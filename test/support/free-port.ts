import { randomInt } from "node:crypto";
import { once } from "node:events";
import { createServer, type Server } from "node:net";

/** Below the ephemeral ports, one of which the system could give to another socket before the program has started. */
const FIRST_PORT = 11_000;
const PORTS = 4000;

/** A free port of 127.0.0.1, for a program that cannot choose one by itself. */
export async function freePort(): Promise<number> {
  for (let attempt = 0; attempt < PORTS; attempt++) {
    const port = FIRST_PORT + randomInt(PORTS);
    // A second port stays open until this process ends, so that no other test gets the first.
    const claim = await listenOn(port + PORTS);
    const probe = claim?.unref() && (await listenOn(port));
    if (!probe) continue;
    await once(probe.close(), "close");
    return port;
  }
  throw new Error("No port is free.");
}

function listenOn(port: number): Promise<Server | undefined> {
  const server = createServer().listen(port, "127.0.0.1");
  return once(server, "listening").then(
    () => server,
    () => undefined,
  );
}
