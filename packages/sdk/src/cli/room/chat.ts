import { RivuletError } from "../../base/errors.ts";
import { meantName } from "../../base/names.ts";
import { badOption } from "../../platform/option-rules.ts";
import type { Member, Room, Topic } from "../../room/api.ts";
import type { RoomFiles } from "./files.ts";
import { type MemberNames, nameOf } from "./member-names.ts";
import type { Screen } from "./screen.ts";

export const CHAT_HELP = [
  "  TEXT              send a message to everyone; write //TEXT for a leading slash",
  "  /msg NAME TEXT    send a private message to ann, ann#2 or #2",
  "  /who              list the members",
  "  /send PATH        share a file or folder",
  "  /files [WORDS]    list or search the shared files",
  "  /get NUMBER       download a share and seed it; also /get WORDS",
  "  /help             list these commands",
  "  /quit             leave; also Ctrl-C and Ctrl-D",
];

/** About one screen. A member may send megabytes. */
const MAX_TEXT_LENGTH = 4000;

interface ChatParts {
  readonly room: Room;
  readonly screen: Pick<Screen, "print" | "notice">;
  readonly names: MemberNames;
  readonly files: RoomFiles;
  readonly onQuit: () => void;
}

/** Shows what members do and say, and does what the user types. */
export class Chat {
  readonly #parts: ChatParts;
  readonly #topic: Topic;
  readonly #commands = new Map<string, (rest: string) => void | Promise<void>>([
    ["msg", (rest) => this.#sayToOne(rest)],
    ["who", () => this.#listMembers()],
    ["send", (rest) => this.#parts.files.send(rest)],
    ["files", (rest) => this.#parts.files.list(rest)],
    ["get", (rest) => this.#parts.files.get(rest)],
    ["help", () => this.#help()],
    ["quit", () => this.#parts.onQuit()],
  ]);

  constructor(parts: ChatParts) {
    const { room, screen, names } = parts;
    this.#parts = parts;
    this.#topic = room.topic("chat");
    this.#topic.on("message", (value, about) => {
      const text = textOf(value);
      if (text) screen.print(`<${names.ofId(about.from)}${about.private ? " to you" : ""}> ${text}`);
    });
    const shown = new WeakMap<Member, string>();
    room.on("join", (member) => {
      shown.set(member, names.of(member));
      screen.notice(`${names.of(member)} is here.`);
    });
    room.on("state", (member) => {
      const name = names.of(member);
      if (name !== shown.get(member)) screen.notice(`${shown.get(member)} is now ${name}.`);
      shown.set(member, name);
    });
    room.on("leave", (member) => screen.notice(`${names.of(member)} left.`));
  }

  /**
   * Resolves when the line's work is done.
   * @throws RivuletError with a sentence for the user; the chat continues.
   */
  async enter(line: string): Promise<void> {
    if (line.trim() === "") return;
    const [, name, rest = ""] = /^\/(?!\/)(\S*)(.*)$/s.exec(line) ?? [];
    if (name === undefined) return this.#sayToAll(line.replace(/^\//, ""));
    const command = this.#commands.get(name);
    if (command) return command(rest.trim());
    const meant = meantName(name, [...this.#commands.keys()]);
    const hint = meant === undefined ? "/help lists them." : `Did you mean /${meant}?`;
    throw badOption(`Unknown command /${name}. ${hint}`);
  }

  async #sayToAll(text: string): Promise<void> {
    const { room } = this.#parts;
    const message = messageOf(text);
    await room.ready;
    if (room.members.size === 0)
      throw new RivuletError("member-left", "Nobody else is here, so that was not sent.");
    await this.#topic.send(message);
  }

  async #sayToOne(rest: string): Promise<void> {
    const [, name, text] = /^(\S+)\s+(.+)$/s.exec(rest) ?? [];
    if (!name || !text) throw badOption("Usage: /msg NAME TEXT.");
    await this.#topic.send(messageOf(text), { to: this.#parts.names.find(name).id });
  }

  #listMembers(): void {
    const { room, screen, names } = this.#parts;
    screen.print(`  ${nameOf(room.self)} (you)`);
    for (const member of room.members.values())
      screen.print(`  ${names.of(member)}${member.direct ? "" : " (relayed)"}`);
  }

  #help(): void {
    for (const line of CHAT_HELP) this.#parts.screen.print(line);
  }
}

function messageOf(text: string): { readonly text: string } {
  if (text.length <= MAX_TEXT_LENGTH) return { text };
  throw new RivuletError(
    "message-too-large",
    `A message has at most ${MAX_TEXT_LENGTH} characters. Put it into a file, and /send that.`,
  );
}

/** On one line; undefined for a value that is no chat message. */
function textOf(value: unknown): string | undefined {
  const text = (value as { readonly text?: unknown } | null | undefined)?.text;
  if (typeof text !== "string") return undefined;
  const start = text.slice(0, MAX_TEXT_LENGTH).replace(/\r?\n/g, " ↵ ").replaceAll("\t", " ");
  return text.length > MAX_TEXT_LENGTH ? `${start}… (truncated)` : start;
}
