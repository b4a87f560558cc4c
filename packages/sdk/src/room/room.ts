import { Emitter } from "../base/emitter.ts";
import { asRivuletError, RivuletError } from "../base/errors.ts";
import { TokenBucket } from "../base/rates.ts";
import { second } from "../base/time.ts";
import { reportListenerError, warnInConsole } from "../platform/console.ts";
import { createIdentity } from "../platform/crypto.ts";
import { checkRules } from "../platform/option-rules.ts";
import type { PeerPlatform } from "../platform/peer-platform.ts";
import { deferred } from "../platform/timers.ts";
import { type StartTimer, startTimer } from "../platform/tracker/connection.ts";
import { isRecord } from "../protocol/signaling/fields.ts";
import type {
  Member,
  MemberId,
  MemberState,
  PublicRoom,
  Room,
  RoomEvents,
  RoomOptions,
  RoomStatus,
} from "./api.ts";
import { createRoomKeys } from "./keys.ts";
import { RoomLibrary } from "./library.ts";
import { replaced, roomFull } from "./mesh/admission.ts";
import { type Frame, readJson, writeFrame } from "./mesh/frames.ts";
import { Mesh, PARTS_PER_SECOND } from "./mesh/mesh.ts";
import type { Visitor } from "./mesh/roster.ts";
import { checkListener, Messages, roomLeft } from "./messages.ts";
import { checkRoomOptions, type RoomSettings, writeState } from "./options.ts";

/** What a room needs from its platform. The simulator has timers and keys of its own. */
export interface RoomPlatform extends PeerPlatform {
  readonly startTimer?: StartTimer;
  readonly createKeys?: typeof createRoomKeys;
  /** Until `close`: `onEnd` when the program may exit without notice, `onWake` when it may have slept. */
  watch?(events: { onEnd(): void; onWake(): void }): void;
  close?(): void | Promise<void>;
}

/** @throws RivuletError `bad-link`, `bad-option`, `message-too-large`, and what `openPlatform` throws synchronously. */
export function openRoom<State extends object = MemberState>(
  link: string | PublicRoom,
  options: RoomOptions<State>,
  openPlatform: () => RoomPlatform | Promise<RoomPlatform>,
): Room<State> {
  return new OpenRoom(
    checkRoomOptions(link, options as RoomOptions),
    openPlatform(),
  ) as unknown as Room<State>;
}

type Changing<Fields> = { -readonly [Name in keyof Fields]: Fields[Name] };

const STATE_INTERVAL_MS = second / 20;
/** Once the first member is here, `ready` waits this long for those whom it knows. */
const MEETING_MS = 3 * second;
/** Two newcomers may meet each other, and be ready, before a full room has refused them. */
const ADMISSION_MS = 15 * second;
const LEAVING_MS = 2 * second;

/** What the page holds: it turns the mesh's news into members and events. */
class OpenRoom implements Room {
  readonly link: string;
  readonly ready: Promise<void>;
  status: RoomStatus = "joining";
  readonly self: Changing<Member>;
  readonly members = new Map<MemberId, Changing<Member>>();
  readonly library: RoomLibrary;
  readonly #settings: RoomSettings;
  readonly #events = new Emitter<RoomEvents>(reportListenerError);
  readonly #messages: Messages;
  readonly #visitors = new WeakMap<Visitor, Changing<Member>>();
  readonly #pace = new TokenBucket({ minBurst: PARTS_PER_SECOND, maxBurst: PARTS_PER_SECOND });
  /** Settles when there is a mesh, or will be none. */
  readonly #started: Promise<void>;
  readonly #keepAlives = new Set<(id: MemberId) => boolean>();
  /** `self.state` as JSON. */
  #state: Uint8Array;
  #platform: RoomPlatform | undefined;
  #mesh: Mesh | undefined;
  /** Until `ready` has settled. */
  #joining: { resolve(): void; reject(error: RivuletError): void; metAt?: number } | undefined;
  #joinedAt = 0;
  #leaving: Promise<void> | undefined;
  /** While the last state is too young for another: the one that is to follow. */
  #statePause: { next?: Uint8Array } | undefined;

  constructor(settings: RoomSettings, platform: RoomPlatform | Promise<RoomPlatform>) {
    this.#settings = settings;
    this.#state = settings.state;
    this.link = settings.link;
    this.self = { id: "", key: "", state: readState(settings.state), direct: true, since: Date.now() };
    this.ready = new Promise((resolve, reject) => {
      this.#joining = { resolve, reject };
    });
    // A page need not wait for it, and gets its error as a `problem` too.
    this.ready.catch(() => undefined);
    this.#messages = new Messages(
      {
        pace: () => this.#waitForPace(),
        send: async (part, to) => {
          if (to !== undefined) return this.#mesh?.unicast.send(to, writeFrame(part));
          // Before the others are met, it is not on its way to anybody.
          await Promise.all([this.#mesh?.broadcast.send(writeFrame(part)), this.ready]);
          // On a slow network the end of a large message stays in buffers for longer than `leave` would wait.
          if (part.offset > 0 && part.offset + part.body.length === part.total)
            await this.#mesh?.confirm({ direct: true });
        },
      },
      this.#startTimer,
      (error) => this.#report(error),
    );
    this.library = new RoomLibrary({
      self: this.self,
      servers: settings.servers,
      setCard: (slot, body) => {
        this.#setCard(slot, body);
        // With the state as its last card, a member's whole shelf is there when it joins.
        this.setState({});
      },
      now: () => this.#now(),
      onChange: () => this.#events.emit("library", undefined),
      onProblem: (error) => this.#report(error),
    });
    this.#started = this.#start(platform).catch((cause) =>
      this.#fail(asRivuletError(cause, "unsupported-browser", `The room cannot be joined here: ${cause}`)),
    );
    this.#setCard(0, settings.state);
  }

  get rtcConfiguration(): RTCConfiguration {
    const { iceServers, iceTransportPolicy } = this.#settings.servers;
    return {
      iceServers: [...iceServers, ...(this.#platform?.assignedIceServers?.() ?? [])],
      iceTransportPolicy,
    };
  }

  readonly on: Room["on"] = (name, listener) => {
    checkListener(name, listener, ["join", "leave", "state", "status", "library", "problem"]);
    const off = this.#events.on(name, listener);
    let earlier = name === "join" ? [...this.members.values()] : [];
    // Not during this call, after which the listener can first remove itself.
    for (const member of earlier)
      Promise.resolve()
        .then(() => earlier.length > 0 && this.members.has(member.id) && listener(member as never))
        .catch(reportListenerError);
    return () => {
      earlier = [];
      off();
    };
  };

  readonly setState: Room["setState"] = (fields) => {
    const state = writeState(this.self.state, fields);
    this.#state = state;
    this.self.state = readState(state);
    if (this.#statePause) this.#statePause.next = state;
    else this.#sendState(state);
  };

  readonly topic: Room["topic"] = (name) => this.#messages.topic(name);

  readonly answer: Room["answer"] = (name, handler) => this.#messages.answer(name, handler);

  readonly ask: Room["ask"] = (to, name, value, options) =>
    this.#messages.ask({ to, name, value }, options) as Promise<never>;

  readonly keepAlive: Room["keepAlive"] = (isAlive) => {
    checkRules({ isAlive }, [["isAlive", (given) => typeof given === "function", "a function"]]);
    const check = (id: MemberId) => {
      try {
        return isAlive(id);
      } catch (error) {
        reportListenerError(error);
        return false;
      }
    };
    this.#keepAlives.add(check);
    return () => void this.#keepAlives.delete(check);
  };

  readonly leave = (): Promise<void> => {
    this.#leaving ??= this.#leave();
    return this.#leaving;
  };

  readonly #startTimer: StartTimer = (callback, delayMs) =>
    (this.#platform?.startTimer ?? startTimer)(callback, delayMs);

  #now(): number {
    return this.#platform?.now() ?? 0;
  }

  async #start(opening: RoomPlatform | Promise<RoomPlatform>): Promise<void> {
    const platform = await opening;
    this.#platform = platform;
    const { now, random, randomBytes, createKeys = createRoomKeys } = platform;
    const { secret, key, servers, maxMembers, admit } = this.#settings;
    this.#joinedAt = now();
    const [keys, identity] = await Promise.all([
      createKeys(secret, key),
      createIdentity(platform.hasher, randomBytes),
    ]);
    Object.assign(this.self, { id: keys.self.id, key: keys.self.print });
    const mesh = new Mesh({
      now,
      random,
      randomBytes,
      keys,
      joinedAt: this.#joinedAt,
      maxMembers,
      admit: admit && ((visitor, state) => this.#admit(visitor, state)),
      state: () => this.#state,
      isJoining: () => this.#joining !== undefined,
      isAlive: ({ id }) => [...this.#keepAlives].some((isAlive) => isAlive(id)),
      peer: identity.peer,
      startTimer: this.#startTimer,
      transport: platform.transport(servers),
      openTracker: (events) =>
        platform.tracker({ url: servers.signal, token: servers.token, ...identity, events }),
      onJoin: (visitor, cards) => this.#join(visitor, cards),
      onLeave: (visitor) => {
        this.members.delete(visitor.id);
        this.#messages.left(visitor.id);
        this.#events.emit("leave", this.#memberOf(visitor));
        this.library.left(visitor.id, now());
      },
      onCard: (author, card) => {
        if (card.slot > 0) return this.library.take(card);
        const [member, state] = [this.#memberOf(author), readState(card.body)];
        if (JSON.stringify(state) !== JSON.stringify(member.state))
          this.#events.emit("state", Object.assign(member, { state }));
      },
      onPart: ({ id }, part, isPrivate) =>
        this.#messages.receive(part, { from: id, private: isPrivate }, now()),
      onChange: () => this.#update(mesh),
      onProblem: (error) => this.#takeProblem(error),
      onRefusal: (error, askedAt) => this.#takeRefusal(error, askedAt),
    });
    this.#mesh = mesh;
    this.#pace.limit(PARTS_PER_SECOND, now());
    platform.watch?.({ onEnd: () => mesh.sayBye(), onWake: () => mesh.dialler.check() });
  }

  #memberOf(visitor: Visitor): Changing<Member> {
    const { id, keys, joinedAt } = visitor;
    const member = this.#visitors.get(visitor) ?? {
      id,
      key: keys.print,
      state: {},
      direct: false,
      since: Math.round(Date.now() - this.#now() + joinedAt),
    };
    this.#visitors.set(visitor, member);
    return member;
  }

  async #admit(visitor: Visitor, state: Uint8Array): Promise<boolean> {
    const { id, key, since } = this.#memberOf(visitor);
    const { admit } = this.#settings;
    try {
      // The hook may open a dialog, so `wait` is sent first.
      await new Promise<void>((resolve) => this.#startTimer(resolve, 0));
      return (await admit?.({ id, key, since, state: readState(state) })) === true;
    } catch (error) {
      reportListenerError(error);
      return false;
    }
  }

  #join(visitor: Visitor, cards: ReadonlyMap<number, Frame<"card">>): void {
    const member = this.#memberOf(visitor);
    member.state = readState((cards.get(0) as Frame<"card">).body);
    member.direct = this.#mesh?.roster.neighbours.has(visitor) ?? false;
    this.members.set(member.id, member);
    this.library.joined(member.id, cards.values(), visitor.joinedAt);
    this.#events.emit("join", member);
  }

  #update({ roster, dialler, admission, isWaiting }: Mesh): void {
    if (this.status === "left") return;
    if (admission.isReplaced) return this.#fail(replaced());
    const now = this.#now();
    for (const visitor of roster.present) {
      const member = this.#memberOf(visitor);
      if (member.direct === roster.neighbours.has(visitor)) continue;
      member.direct = !member.direct;
      this.#events.emit("state", member);
    }
    this.library.tick(now);
    this.#messages.inbox.expire(now);
    const joining = this.#joining;
    if (joining) {
      if (admission.isSurplus) return this.#fail(roomFull());
      if (roster.present.size > 0) joining.metAt ??= now;
      const hasMet =
        joining.metAt === undefined
          ? dialler.server === "up" && !dialler.isDialling && roster.routes.size === 0
          : roster.present.size >= roster.routes.size || now - joining.metAt > MEETING_MS;
      if (hasMet && !isWaiting) {
        this.#joining = undefined;
        joining.resolve();
        this.#startTimer(() => this.#messages.release(), 0);
      }
    }
    this.#setStatus(dialler.server === "down" ? "no-server" : this.#joining ? "joining" : "joined");
  }

  #setStatus(status: RoomStatus): void {
    if (status === this.status) return;
    this.status = status;
    this.#events.emit("status", status);
    if (status !== "no-server" || !this.#joining) return;
    const message = `The signaling server ${this.#settings.servers.signal} cannot be reached. Check its URL, and that it allows this page's origin. The room keeps retrying.`;
    this.#report(new RivuletError("connection-failed", message));
  }

  #takeProblem(error: RivuletError): void {
    const { cause } = error;
    if (isRecord(cause) && cause.code === "room-full") return this.#takeRefusal(roomFull(), this.#now());
    // With an error as its cause, it may be the page's token function that failed for once.
    const isRefusal =
      error.code === "signaling-refused" && !(cause instanceof Error) && this.#mesh?.dialler.server !== "up";
    if (isRefusal && this.#joining) this.#fail(error);
    else this.#report(error);
  }

  /** A refusal ends the room only for a member that was not in it yet when it asked. */
  #takeRefusal(error: RivuletError, askedAt: number): void {
    if (this.#joining || askedAt - this.#joinedAt < ADMISSION_MS) this.#fail(error);
    else this.#report(error);
  }

  #report(error: RivuletError): void {
    if (this.#leaving) return;
    if (this.#events.has("problem")) this.#events.emit("problem", { error });
    else warnInConsole(error);
  }

  #fail(error: RivuletError): void {
    this.#joining?.reject(error);
    this.#report(error);
    this.#messages.close();
    void this.leave();
  }

  #setCard(slot: number, body: Uint8Array): void {
    void this.#started.then(() => this.#mesh?.broadcast.setCard(slot, body));
  }

  #sendState(state: Uint8Array | undefined): void {
    this.#statePause = state && {};
    if (!state) return;
    this.#setCard(0, state);
    this.#startTimer(() => this.#sendState(this.#statePause?.next), STATE_INTERVAL_MS);
  }

  async #waitForPace(): Promise<void> {
    await this.#started;
    const waitMs = this.#pace.waitMs(1, this.#now());
    this.#pace.take(1, this.#now());
    if (waitMs > 0) await new Promise<void>((resolve) => this.#startTimer(resolve, waitMs));
  }

  async #leave(): Promise<void> {
    await this.#started;
    const { promise, resolve } = deferred();
    const stopTimer = this.#startTimer(resolve, LEAVING_MS);
    await Promise.race([promise, this.#messages.sent().then(() => this.#mesh?.confirm({ direct: false }))]);
    stopTimer();
    await this.#mesh?.unicast.sealed;
    this.#joining?.reject(roomLeft());
    this.#messages.close();
    this.#mesh?.close();
    this.members.clear();
    this.#setStatus("left");
    this.#events.clear();
    await this.#platform?.close?.();
  }
}

function readState(bytes: Uint8Array): MemberState {
  const state = readJson(bytes);
  return isRecord(state) ? state : {};
}
