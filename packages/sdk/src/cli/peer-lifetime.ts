import { type NodePlatform, openNodePlatform } from "../platform/node/peer-platform.ts";

/** Runs a peer. Afterwards, what it has deferred is called in reverse order, and then its platform closes. */
export async function withPlatform<T>(
  work: (platform: NodePlatform, defer: (end: () => unknown) => void) => Promise<T>,
): Promise<T> {
  const platform = await openNodePlatform();
  const ends: (() => unknown)[] = [() => platform.close()];
  const running = work(platform, (end) => ends.unshift(end));
  await running.catch(() => undefined);
  return ends.reduce((result, end) => result.finally(end), running);
}
