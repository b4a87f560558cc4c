import type { IceHandout, IceServer } from "../../protocol/signaling/index.ts";

/** The servers of a handout, with the signaling server's own STUN server under the host name of `signal`. */
export function iceServersOf({ servers, stunPort }: IceHandout, signal: string): readonly IceServer[] {
  if (stunPort === undefined) return servers;
  const own = `stun:${new URL(signal).hostname}:${stunPort}`;
  return servers.some(({ urls }) => urls.includes(own)) ? servers : [{ urls: [own] }, ...servers];
}

/** Passes the ICE servers that the signaling server sent last to the connections that are made later. */
export function assignedIceServers() {
  let latest: readonly IceServer[] = [];
  return {
    onIceServers: (servers: readonly IceServer[]): void => {
      latest = servers;
    },
    /** The servers for a new connection: the page's own first. */
    after: (own: readonly RTCIceServer[]) => (): RTCIceServer[] => [...own, ...latest],
  };
}
