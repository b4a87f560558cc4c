import { toHex } from "../base/bytes.ts";
import type { ContentId } from "../base/ids.ts";

type Hash = (bytes: Uint8Array) => Promise<Uint8Array>;

/** The id of the swarm in which the viewers of a title or a track meet. `name`: a canonical URL. */
export function streamSwarmId(name: string, hasher: Hash): Promise<ContentId> {
  return namedSwarmId(`rivulet stream swarm ${name}`, hasher);
}

/** The id of a manifest's content. A live manifest changes with each segment, so its stream names it, and not its bytes. */
export function manifestSwarmId(
  bytes: Uint8Array,
  live: { readonly stream: string } | undefined,
  hasher: Hash,
): Promise<ContentId> {
  return live ? namedSwarmId(`rivulet live stream ${live.stream}`, hasher) : idOf(bytes, hasher);
}

export function namedSwarmId(name: string, hasher: Hash): Promise<ContentId> {
  return idOf(new TextEncoder().encode(name), hasher);
}

async function idOf(bytes: Uint8Array, hasher: Hash): Promise<ContentId> {
  return toHex(await hasher(bytes)) as ContentId;
}
