// How a page joins with each library. Of the others' types only what is used is declared: they may not be installed.
import type { Room, RoomOptions } from "#sdk/room/api.ts";
import type { Join, Payload } from "./page.ts";

export function rivulet({ joinRoom }: { joinRoom(link: string, options: RoomOptions): Room }): Join {
  return ({ port, room: link }, { onMember, onMessage }) => {
    const room = joinRoom(link, { signal: `ws://127.0.0.1:${port}` });
    const topic = room.topic<Payload>("bench");
    topic.on("message", (value, { from }) => onMessage(value, from));
    room.on("join", ({ id }) => onMember(id));
    return (value, to) => topic.send(value, { to });
  };
}

interface TrysteroRoom {
  onPeerJoin(handler: (about: { peerId: string }) => void): void;
  makeAction(name: string): {
    send(value: Payload, options: { target: string | undefined }): void;
    onMessage(handler: (value: Payload, about: { peerId: string }) => void): void;
  };
}

interface Trystero {
  createTopicStrategy(strategy: object): (config: object, room: string) => TrysteroRoom;
}

export function trystero({ createTopicStrategy }: Trystero): Join {
  type Listener = (topic: string, payload: unknown) => void;
  const listeners = new Map<string, Listener>();
  const joinRoom = createTopicStrategy({
    init({ relayConfig }: { relayConfig: { urls: [string] } }) {
      const socket = new WebSocket(relayConfig.urls[0]);
      socket.onmessage = ({ data }) => {
        const { topic, payload } = JSON.parse(data);
        listeners.get(topic)?.(topic, payload);
      };
      return new Promise((resolve) => socket.addEventListener("open", () => resolve(socket)));
    },
    subscribeTopic(socket: WebSocket, topic: string, listener: Listener) {
      listeners.set(topic, listener);
      socket.send(JSON.stringify({ type: "subscribe", topic }));
      return () => listeners.delete(topic);
    },
    publishTopic(socket: WebSocket, topic: string, payload: unknown) {
      socket.send(JSON.stringify({ type: "publish", topic, payload }));
    },
  });
  return ({ port, room: name }, { onMember, onMessage }) => {
    const relayConfig = { urls: [`ws://127.0.0.1:${port}`] };
    const room = joinRoom({ appId: "bench", relayConfig, rtcConfig: { iceServers: [] } }, name);
    const action = room.makeAction("bench");
    action.onMessage((value, { peerId }) => onMessage(value, peerId));
    room.onPeerJoin(({ peerId }) => onMember(peerId));
    return (value, target) => action.send(value, { target });
  };
}

interface DataConnection {
  readonly peer: string;
  on(name: "open" | "data", listener: (value: Payload | ArrayBuffer) => void): void;
  send(value: Payload): void;
}

interface PeerJsPeer {
  on(name: "open", listener: (id: string) => void): void;
  on(name: "connection", listener: (connection: DataConnection) => void): void;
  listAllPeers(listener: (ids: string[]) => void): void;
  connect(id: string, options: { reliable: boolean }): DataConnection;
}

export function peerjs({ Peer }: { Peer: new (options: object) => PeerJsPeer }): Join {
  return ({ port }, { onMember, onMessage }) => {
    const peer = new Peer({ host: "127.0.0.1", port, config: { iceServers: [] } });
    const open: DataConnection[] = [];
    const meet = (connection: DataConnection) => {
      connection.on("data", (value) => onMessage(value, connection.peer));
      connection.on("open", () => {
        open.push(connection);
        onMember(connection.peer);
      });
    };
    peer.on("connection", meet);
    peer.on("open", (self) =>
      peer.listAllPeers((ids) => {
        for (const id of ids) if (id !== self) meet(peer.connect(id, { reliable: true }));
      }),
    );
    return (value, to) => {
      for (const connection of open) if (to === undefined || to === connection.peer) connection.send(value);
    };
  };
}
