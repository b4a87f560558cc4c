import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server } from "node:net";
import type { TestContext } from "node:test";
import { RedisBackplane } from "#signaling/cluster/redis.ts";
import { BackplaneLog } from "#test/contracts/backplane-ear.ts";
import { RedisServer, type RedisServerOptions } from "./redis-server.ts";
import { waitFor } from "./wait-for.ts";

export async function redisFor(t: TestContext, options: RedisServerOptions = {}): Promise<RedisServer> {
  const server = await RedisServer.start(options);
  t.after(() => server.dispose());
  return server;
}

export function replicaOf(t: TestContext, { port }: RedisServer): Promise<RedisServer> {
  return redisFor(t, { config: [`replicaof 127.0.0.1 ${port}`] });
}

/** Monitors the primary under the name `Main`. */
export function sentinelOf(t: TestContext, { port }: RedisServer, password?: string): Promise<RedisServer> {
  const config = [`sentinel monitor Main 127.0.0.1 ${port} 1`, "sentinel down-after-milliseconds Main 2000"];
  return redisFor(t, { isSentinel: true, config, ...(password && { password }) });
}

export interface Member {
  readonly plane: RedisBackplane;
  readonly ear: BackplaneLog;
}

const CHANNEL = "rivulet:all";

export function memberOf(t: TestContext, url: string, sentinelUrl?: string): Member {
  const ear = new BackplaneLog();
  const plane = new RedisBackplane({ url, sentinelUrl, random: () => 0 }, ear);
  plane.subscribe(CHANNEL);
  t.after(() => plane.close());
  return { plane, ear };
}

let round = 0;

/** Until each has heard a new message of each. */
export async function hearEachOther(...members: readonly Member[]): Promise<void> {
  round += 1;
  const texts = members.map((_, index) => `${round}.${index}`);
  await waitFor(() => {
    for (const [index, { plane }] of members.entries()) plane.publish(CHANNEL, texts[index] ?? "");
    return members.every(({ ear }) => texts.every((sent) => ear.messages.some(({ text }) => text === sent)));
  });
}

export async function failureOf({ ear }: Member): Promise<Error | undefined> {
  await ear.until("down");
  return ear.causes[0];
}

export async function portOf(t: TestContext, server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());
  return (server.address() as AddressInfo).port;
}

/** Like the name of a hosted Redis: new connections go to the current target, and open ones are left alone. */
export async function nameFor(t: TestContext, target: () => RedisServer): Promise<string> {
  const proxy = createServer((socket) => {
    const onward = connect(target().port, "127.0.0.1");
    for (const [from, to] of [
      [socket, onward],
      [onward, socket],
    ] as const)
      from
        .on("error", () => {})
        .on("close", () => to.destroy())
        .pipe(to);
  });
  return `redis://127.0.0.1:${await portOf(t, proxy)}`;
}
