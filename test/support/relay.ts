import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";

interface Pair {
  readonly client: Socket;
  readonly server: Socket;
  isFrozen: boolean;
}

/** A TCP relay to a server on this machine, to take the server from its clients, or the clients from their server. */
export class Relay {
  readonly #target: number;
  readonly #pairs = new Set<Pair>();
  #server: Server;
  #port = 0;
  #sentToNobody = "";

  private constructor(target: number) {
    this.#target = target;
    this.#server = this.#makeServer();
  }

  static async open(target: number): Promise<Relay> {
    const relay = new Relay(target);
    await relay.#listen();
    return relay;
  }

  /** Stays the same when the relay is cut and restored. */
  get port(): number {
    return this.#port;
  }

  /** What the server has sent to clients since they were frozen. */
  get sentToNobody(): string {
    return this.#sentToNobody;
  }

  /** Ends all connections without a word, as when the server dies, and refuses new ones. */
  async cut(): Promise<void> {
    if (!this.#server.listening) return;
    const closed = once(this.#server, "close");
    this.#server.close();
    for (const { client, server } of this.#pairs) for (const socket of [client, server]) socket.destroy();
    await closed;
  }

  async mend(): Promise<void> {
    if (this.#server.listening) return;
    this.#server = this.#makeServer();
    await this.#listen();
  }

  /** Takes the clients away as a phone loses its network: to the server they are still connected, and silent. */
  freeze(): void {
    for (const pair of this.#pairs) {
      const { client, server } = pair;
      pair.isFrozen = true;
      client.unpipe(server);
      server.unpipe(client);
      client.destroy();
      server.on("data", (bytes: Buffer) => {
        this.#sentToNobody += bytes.toString("latin1");
      });
      // Unpiping has paused it.
      server.resume();
    }
  }

  async #listen(): Promise<void> {
    this.#server.listen(this.#port, "127.0.0.1");
    await once(this.#server, "listening");
    const address = this.#server.address();
    if (typeof address === "object" && address !== null) this.#port = address.port;
  }

  #makeServer(): Server {
    return createServer((client) => {
      const server = connect(this.#target, "127.0.0.1");
      const pair: Pair = { client, server, isFrozen: false };
      this.#pairs.add(pair);
      const end = () => {
        if (pair.isFrozen) return;
        this.#pairs.delete(pair);
        client.destroy();
        server.destroy();
      };
      for (const socket of [client, server])
        socket
          .setNoDelay(true)
          .on("error", () => undefined)
          .once("close", end);
      client.pipe(server).pipe(client);
    });
  }
}
