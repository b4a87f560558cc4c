import { createHash, createHmac, randomBytes } from "node:crypto";
import { once } from "node:events";
import { connect, isIPv4, type Socket } from "node:net";

/** RFC 8489 and RFC 8656; TCP relays are RFC 6062's. */
const ALLOCATE = 0x0003;
const CREATE_PERMISSION = 0x0008;
const COOKIE = Buffer.from("2112a442", "hex");
const HEADER_BYTES = 20;
const ATTRIBUTE = {
  username: 0x0006,
  integrity: 0x0008,
  errorCode: 0x0009,
  peerAddress: 0x0012,
  realm: 0x0014,
  nonce: 0x0015,
  addressFamily: 0x0017,
  transport: 0x0019,
};
const PROTOCOL_NUMBER = { udp: 17, tcp: 6 };
const FAMILY = { 4: 1, 6: 2 };

type Attribute = readonly [type: number, value: Uint8Array];

/** A TURN server's response: 0 for success, or the error code. */
export type TurnAnswer = number;

/** Requests allocations and permissions from a TURN server, and sends nothing through them. */
export class TurnClient {
  readonly #socket: Socket;
  readonly #username: string;
  readonly #password: string;
  /** Never more than one is under way. */
  readonly #transaction = randomBytes(12);
  #login: readonly Attribute[] = [];
  #key: Buffer | undefined;

  private constructor(socket: Socket, username: string, password: string) {
    this.#socket = socket;
    this.#username = username;
    this.#password = password;
  }

  /** With a credential such as the signaling server makes. */
  static async connect(
    server: { readonly host: string; readonly port: number; readonly secret: string },
    user = "somebody",
  ): Promise<TurnClient> {
    const username = `${Math.floor(Date.now() / 1000) + 3600}:${user}`;
    const password = createHmac("sha1", server.secret).update(username).digest("base64");
    return TurnClient.connectAs(server, username, password);
  }

  static async connectAs(
    server: { readonly host: string; readonly port: number },
    username: string,
    password: string,
  ): Promise<TurnClient> {
    const socket = connect(server.port, server.host);
    await once(socket, "connect");
    return new TurnClient(socket, username, password);
  }

  /** One relay for each client: the server knows it by the connection. */
  async allocate(transport: "udp" | "tcp" = "udp", family: 4 | 6 = 4): Promise<TurnAnswer> {
    const wanted: Attribute[] = [[ATTRIBUTE.transport, Uint8Array.of(PROTOCOL_NUMBER[transport], 0, 0, 0)]];
    if (family === 6) wanted.push([ATTRIBUTE.addressFamily, Uint8Array.of(FAMILY[family], 0, 0, 0)]);
    const challenge = await this.#ask(ALLOCATE, wanted);
    this.#logIn(challenge);
    return errorOf(await this.#ask(ALLOCATE, wanted));
  }

  /** Whether the relay would exchange something with this address. */
  async permit(address: string): Promise<TurnAnswer> {
    return errorOf(await this.#ask(CREATE_PERMISSION, [[ATTRIBUTE.peerAddress, this.#masked(address)]]));
  }

  close(): void {
    this.#socket.destroy();
  }

  /** An address as no router on the way would rewrite it. */
  #masked(address: string): Uint8Array {
    const family = isIPv4(address) ? 4 : 6;
    const mask = Buffer.concat([COOKIE, this.#transaction]);
    const port = Uint8Array.of(0x21 ^ 0, 0x12 ^ 9);
    return Uint8Array.of(
      0,
      FAMILY[family],
      ...port,
      ...bytesOf(address).map((byte, at) => byte ^ (mask[at] ?? 0)),
    );
  }

  #logIn(challenge: ReadonlyMap<number, Buffer>): void {
    const [realm, nonce] = [challenge.get(ATTRIBUTE.realm), challenge.get(ATTRIBUTE.nonce)];
    if (!realm || !nonce) throw new Error("The TURN server asks for no credential.");
    this.#login = [
      [ATTRIBUTE.username, Buffer.from(this.#username)],
      [ATTRIBUTE.realm, realm],
      [ATTRIBUTE.nonce, nonce],
    ];
    this.#key = createHash("md5").update(`${this.#username}:${realm}:${this.#password}`).digest();
  }

  async #ask(method: number, attributes: readonly Attribute[]): Promise<ReadonlyMap<number, Buffer>> {
    const body = Buffer.concat([...attributes, ...this.#login].map(encoded));
    const header = Buffer.alloc(HEADER_BYTES);
    header.writeUInt16BE(method, 0);
    COOKIE.copy(header, 4);
    this.#transaction.copy(header, 8);
    const integrityBytes = this.#key ? 24 : 0;
    header.writeUInt16BE(body.length + integrityBytes, 2);
    this.#socket.write(header);
    this.#socket.write(body);
    if (this.#key) {
      const integrity = createHmac("sha1", this.#key).update(header).update(body).digest();
      this.#socket.write(encoded([ATTRIBUTE.integrity, integrity]));
    }
    return this.#answer();
  }

  async #answer(): Promise<ReadonlyMap<number, Buffer>> {
    let received: Buffer = Buffer.alloc(0);
    while (received.length < HEADER_BYTES || received.length < HEADER_BYTES + received.readUInt16BE(2)) {
      const [more] = await once(this.#socket, "data");
      received = Buffer.concat([received, more]);
    }
    return decoded(received.subarray(HEADER_BYTES));
  }
}

function encoded([type, value]: Attribute): Buffer {
  const bytes = Buffer.alloc(4 + Math.ceil(value.length / 4) * 4);
  bytes.writeUInt16BE(type, 0);
  bytes.writeUInt16BE(value.length, 2);
  bytes.set(value, 4);
  return bytes;
}

function decoded(body: Buffer): ReadonlyMap<number, Buffer> {
  const attributes = new Map<number, Buffer>();
  for (let at = 0; at + 4 <= body.length;) {
    const length = body.readUInt16BE(at + 2);
    attributes.set(body.readUInt16BE(at), body.subarray(at + 4, at + 4 + length));
    at += 4 + Math.ceil(length / 4) * 4;
  }
  return attributes;
}

function errorOf(answer: ReadonlyMap<number, Buffer>): TurnAnswer {
  const error = answer.get(ATTRIBUTE.errorCode);
  return error ? error.readUInt8(2) * 100 + error.readUInt8(3) : 0;
}

function bytesOf(address: string): number[] {
  if (isIPv4(address)) return address.split(".").map(Number);
  // A URL writes every address in one way: without IPv4 in it.
  const [head = "", tail = ""] = new URL(`http://[${address}]`).hostname.slice(1, -1).split("::");
  const [before, after] = [head, tail].map((part) => part.split(":").filter((group) => group !== ""));
  const zeros = Array.from({ length: 8 - (before?.length ?? 0) - (after?.length ?? 0) }, () => "0");
  const groups = [...(before ?? []), ...zeros, ...(after ?? [])].map((group) => Number.parseInt(group, 16));
  return groups.flatMap((group) => [group >> 8, group & 0xff]);
}
