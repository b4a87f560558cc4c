import type { RivuletError } from "../base/errors.ts";

/** Identifies a member for one visit: 32 hex digits derived from its keys, so it cannot be spoofed. */
export type MemberId = string;

/** A member's presence state: a JSON object of at most 4,096 bytes. */
export type MemberState = Readonly<Record<string, unknown>>;

/** A room that anyone who guesses its name can join, including the signaling server. */
export interface PublicRoom {
  readonly name: string;
}

export interface RoomOptions<State extends object = MemberState> {
  /** The signaling server, a `ws:` or `wss:` URL. */
  readonly signal: string;
  /** The access token for the signaling server; a function is called for each connection. */
  readonly token?: string | (() => string | Promise<string>) | undefined;
  /** STUN and TURN servers, in addition to those that the signaling server names. */
  readonly iceServers?: readonly RTCIceServer[] | undefined;
  /** `relay`: connects through TURN servers only, so that members do not learn this user's IP address. */
  readonly iceTransportPolicy?: "all" | "relay" | undefined;
  /** The initial state of this member. Default `{}`. */
  readonly state?: State | undefined;
  /** The capacity, 2 to 256; give all members the same. Default 256. */
  readonly maxMembers?: number | undefined;
  /**
   * From `newMemberKey`, to be recognised on a later visit, and to keep one's place in a full room. By default each visit
   * has a new one.
   */
  readonly key?: CryptoKeyPair | undefined;
  /**
   * Called once for each other member, before its `join`. Only `true` admits it; any other result or an error refuses it.
   * Until then this member sends it nothing but its state. Give all members the same hook, or the others relay for it.
   */
  readonly admit?: ((applicant: Applicant) => boolean | Promise<boolean>) | undefined;
}

/** Somebody who has the invite URL, and has proved `id` and `key`. `state` and `since` are what it claims. */
export type Applicant = Pick<Member, "id" | "key" | "state" | "since">;

/** A participant in the room. The object stays the same, and its fields are kept up to date. */
export interface Member<State extends object = MemberState> {
  readonly id: MemberId;
  /** 32 hex digits of its public key's SHA-256; the same in all visits with one `key`. */
  readonly key: string;
  /** Always an object; its fields are whatever that member sent. */
  readonly state: State;
  /** False while its messages are relayed by other members. */
  readonly direct: boolean;
  /** When it joined, by this device's `Date.now()`. */
  readonly since: number;
}

export interface RoomEvents<State extends object = MemberState> {
  /** Comes before the member's messages. A listener that is added later is also called for the current members. */
  readonly join: Member<State>;
  /** It may `join` again with the same id. */
  readonly leave: Member<State>;
  /** Another member's `state` or `direct` has changed. */
  readonly state: Member<State>;
  readonly status: RoomStatus;
  /** The result of `library.find` may have changed. */
  readonly library: undefined;
  /** A non-fatal error. Without a listener it goes to the console. */
  readonly problem: { readonly error: RivuletError };
}

/** `no-server`: members stay connected, but nobody can join. `left` is the last event of a room. */
export type RoomStatus = "joining" | "joined" | "no-server" | "left";

export interface Room<State extends object = MemberState> {
  /** The invite URL. For a public room, the URL of this page. */
  readonly link: string;
  /**
   * Resolves when this member is connected to the others, or is alone. It waits while the signaling server cannot be reached.
   * Rejects with `room-full`, `not-admitted`, `signaling-refused`, or `destroyed` after `leave`.
   */
  readonly ready: Promise<void>;
  readonly status: RoomStatus;
  /** This member. Its `id` and `key` are empty at first, and are set before `ready` and any `join`. */
  readonly self: Member<State>;
  /** The other members. */
  readonly members: ReadonlyMap<MemberId, Member<State>>;
  readonly library: Library;
  /** For your own `RTCPeerConnection`s between members. Includes the signaling server's latest ICE servers. */
  readonly rtcConfiguration: RTCConfiguration;
  /** Adds a listener; the function it returns removes it. */
  on<Name extends keyof RoomEvents>(
    name: Name,
    listener: (event: RoomEvents<State>[Name]) => void,
  ): () => void;
  /**
   * Changes these fields of the state; `undefined` removes one. Throttled to 20 updates a second; the latest always arrives.
   * @throws RivuletError `message-too-large`, `bad-option`.
   */
  setState(fields: Partial<State>): void;
  /** A name has 1 to 64 bytes; those that begin with `rivulet:` are reserved. The type of the values is not checked. */
  topic<Value = unknown>(name: string): Topic<Value>;
  /** Sets the RPC handler for this name, replacing an earlier one. The function it returns removes it. */
  answer<Value = unknown>(
    name: string,
    handler: (value: Value, about: { readonly from: MemberId }) => unknown,
  ): () => void;
  /**
   * Calls a member's RPC handler. Rejects as `Topic.send` does, with `request-timeout`, and with `request-failed` when
   * there is no handler or it threw.
   */
  ask<Answer = unknown>(to: MemberId, name: string, value?: unknown, options?: AskOptions): Promise<Answer>;
  /**
   * Keeps an unresponsive member while `isAlive(id)` is true, until the returned function is called. Calls do this.
   *
   * A dialog or a debugger pauses a page's scripts, but not its media.
   */
  keepAlive(isAlive: (id: MemberId) => boolean): () => void;
  /** Flushes pending messages for up to two seconds, notifies the others, and closes all connections. */
  leave(): Promise<void>;
}

/** Within a topic, a member's broadcasts arrive once and in order, and so do its direct messages. */
export interface Topic<Value = unknown> {
  /**
   * Sends JSON, bytes, a `Blob` or a `File`, at most 16 MiB; bytes arrive as a `Uint8Array`. A broadcast resolves when it
   * is sent to each neighbour, a direct message when it has arrived. Rejects with `message-too-large`, `bad-option`,
   * `file-unreadable`, `member-left`, `send-queue-full`, `aborted`, `destroyed`. After `member-left` it may still have arrived.
   */
  send(value: Value, options?: MessageOptions): Promise<void>;
  /** The first listener also gets the messages that came before it. */
  on(name: "message", listener: (value: Value, about: MessageInfo) => void): () => void;
  /** A part of a message has arrived. */
  on(name: "progress", listener: (progress: MessageProgress, about: MessageInfo) => void): () => void;
}

export interface MessageInfo {
  readonly from: MemberId;
  /** It was addressed to this member, and not broadcast. */
  readonly private: boolean;
  /** Whatever the sender gave as `metadata`. */
  readonly metadata?: unknown;
}

export interface MessageOptions {
  /**
   * The only member or members that can read it. By default the message is broadcast. If one of several fails, the others
   * get it before `send` rejects.
   */
  readonly to?: MemberId | Iterable<MemberId> | undefined;
  /** JSON of at most 32 KiB that arrives with the message and with its `progress` events. */
  readonly metadata?: unknown;
  readonly onProgress?: ((progress: MessageProgress) => void) | undefined;
  /** Nobody gets a message that is aborted before its last part is sent. */
  readonly signal?: AbortSignal | undefined;
}

export interface MessageProgress {
  readonly doneBytes: number;
  readonly totalBytes: number;
}

export interface AskOptions {
  /** Default 30,000. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** The shares that members have published. Every member holds the whole list. */
export interface Library {
  /**
   * Lists a share from `share()`, until it stops or the returned function is called.
   * @throws RivuletError `library-full` beyond 64 shares of this member, `bad-option`.
   */
  publish(
    share: LibraryShare & { readonly link: string },
    options?: { readonly title?: string | undefined },
  ): () => void;
  /**
   * The entries with all these words in title or paths, whatever their case and accents; without words, all. Those without
   * holders come last, and are left out once the same files are published again.
   */
  find(words?: string): LibraryEntry[];
  /**
   * Opens an entry with `receive` of `@rivulet/sdk/share` and the room's servers. Once the download is complete, this
   * member seeds it. Until that share is stopped, fetching the entry again gives the same one.
   */
  fetch<Share extends LibraryShare & { readonly done: Promise<void> }>(
    entry: LibraryEntry,
    receive: (link: string, servers: RoomServers) => Promise<Share>,
  ): Promise<Share>;
}

/** What the library needs of a share. */
export interface LibraryShare {
  readonly files: readonly { readonly path: string; readonly sizeBytes: number }[];
  on(name: "progress", listener: (progress: { readonly state: string }) => void): () => void;
}

export interface RoomServers {
  readonly signal: string;
  readonly token: string | (() => string | Promise<string>);
  readonly iceServers: readonly RTCIceServer[];
  readonly iceTransportPolicy: "all" | "relay";
}

export interface LibraryEntry {
  /** The share's token, as `receive` takes it. */
  readonly link: string;
  readonly title: string;
  /** The paths of its first files, as many as fit into 4 KiB. */
  readonly paths: readonly string[];
  readonly fileCount: number;
  readonly sizeBytes: number;
  /** Its seeders, this member included. An entry whose seeders have left stays for ten minutes. */
  readonly holders: readonly MemberId[];
}
