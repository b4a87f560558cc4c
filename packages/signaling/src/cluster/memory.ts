import type { Backplane, ConnectBackplane } from "./backplane.ts";

/** A backplane within one process, for several servers that are embedded in it. */
export class MemoryHub {
  readonly #backplanes = new Set<MemoryBackplane>();

  /** To be passed to each of the servers. */
  readonly connect: ConnectBackplane = (events) => {
    const channels = new Set<string>();
    const isOpen = (): boolean => this.#backplanes.has(backplane);
    // Immediates keep their order, and let sockets be read in between.
    const later = (emit: () => void) => setImmediate(() => isOpen() && emit());
    const backplane: MemoryBackplane = {
      publish: (channel, text) => {
        if (isOpen()) this.publish(channel, text);
      },
      subscribe: (channel) => {
        channels.add(channel);
        later(() => events.onSubscribed(channel));
      },
      unsubscribe: (channel) => void channels.delete(channel),
      close: async () => this.remove(backplane),
      // Subscriptions count as they are when the message is published, not when it arrives.
      receive: (channel, text) => {
        if (channels.has(channel)) later(() => events.onMessage(channel, text));
      },
    };
    this.#backplanes.add(backplane);
    later(() => events.onUp());
    return backplane;
  };

  publish(channel: string, text: string): void {
    for (const backplane of this.#backplanes) backplane.receive(channel, text);
  }

  remove(backplane: MemoryBackplane): void {
    this.#backplanes.delete(backplane);
  }
}

interface MemoryBackplane extends Backplane {
  receive(channel: string, text: string): void;
}
