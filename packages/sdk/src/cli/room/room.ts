import { toHex } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { type NodePlatform, openNodePlatform } from "../../platform/node/peer-platform.ts";
import { badOption } from "../../platform/option-rules.ts";
import { keyFingerprint } from "../../platform/secure/keys.ts";
import type { Room } from "../../room/api.ts";
import { loadMemberKey } from "../../room/key-file.ts";
import { newRoomLink, readRoomLink } from "../../room/link.ts";
import { openRoom } from "../../room/room.ts";
import { type Call, type Command, describeOptions, onlyOne } from "../command.ts";
import { SERVER_REACHED, serverUnreachable } from "../connection-warnings.ts";
import { checkLinkIsFor, parsePage } from "../links.ts";
import { SWARM_ARGUMENTS, swarmOptions } from "../node-client.ts";
import { findSignal } from "../page-signal.ts";
import { printedCommand } from "../printed-command.ts";
import { stopOnSignal } from "../signals.ts";
import { CHAT_HELP, Chat } from "./chat.ts";
import { RoomFiles } from "./files.ts";
import { MAX_NAME_LENGTH, MemberNames, nameOf } from "./member-names.ts";
import { Screen } from "./screen.ts";

const ARGUMENTS = {
  "name TEXT": "your display name, guest by default; also RIVULET_NAME",
  "key FILE": "your identity, by which members recognise you on a later visit; created if it is missing",
  "out DIR": "the destination of downloads, the current folder by default; files are never overwritten",
  "page URL": "print a new room's invite URL on this page; without it, print a `rivulet room` command",
  ...SWARM_ARGUMENTS,
};

export const roomCommand: Command<typeof ARGUMENTS> = {
  summary: "chat and share files: rivulet room [LINK]",
  options: ARGUMENTS,
  usage: `Usage: rivulet room [LINK] [--name TEXT] [--key FILE] [--out DIR] [--page URL] [OPTIONS]

Joins a room to chat and share files. Without LINK, creates a room and prints its invite. Type or pipe in these lines:

${CHAT_HELP.join("\n")}

${describeOptions(ARGUMENTS)}

LINK is the invite URL, or the token after its #. Without --signal, the server is read from share.json next to the page.
RIVULET_LINK can hold the link, out of sight of other users.
`,
  run: visit,
};

async function visit({ values, positionals, terminal: { stdout, stderr } }: Call<typeof ARGUMENTS>) {
  const invite = onlyOne(positionals, "link") ?? (process.env.RIVULET_LINK || undefined);
  const link = chooseLink(invite, values.page);
  const { page } = readRoomLink(link);
  const name = parseName(values.name);
  const { uploadBytesPerSecond, ...options } = swarmOptions(values);
  const signal = await findSignal(values.signal, page);
  const key = values.key === undefined ? undefined : await loadMemberKey(values.key);
  const fingerprint = key && (await fingerprintOf(key));
  const platform = await openNodePlatform();
  const room: Room = openRoom(link, { ...options, signal, key, state: { name } }, () => platform);

  const screen = new Screen({ stdin: process.stdin, stdout, stderr });
  if (fingerprint) screen.notice(`Your key is ${fingerprint}. A host can admit you by it.`);
  if (invite === undefined) {
    screen.notice("Created a room. Invite others with:");
    screen.printLink(page === undefined ? printedCommand("room", link, { signal }) : link);
  }
  const quit = stopOnSignal();
  // The reader of a pipe has enough, as in `rivulet room LINK | head -1`; or the terminal's window is closed.
  stdout.once("error", quit.stop);
  process.once("SIGHUP", quit.stop);
  const names = new MemberNames(room);
  const settings = { ...options, signal, uploadBytesPerSecond, password: undefined };
  const files = new RoomFiles({ room, screen, names, platform, settings, folder: values.out ?? "." });
  const chat = new Chat({ room, screen, names, files, onQuit: quit.stop });
  reportProblems(room, { signal, platform }, (text) => quit.signal.aborted || screen.notice(text));
  try {
    return await converse({ room, screen, chat, files, quit });
  } finally {
    quit.stop();
    screen.close();
    await Promise.all([files.close(), room.leave()]);
  }
}

interface Conversation {
  readonly room: Room;
  readonly screen: Screen;
  readonly chat: Chat;
  readonly files: RoomFiles;
  readonly quit: ReturnType<typeof stopOnSignal>;
}

/** Enters lines until the input ends, the user quits, or the room refuses. Resolves with the exit code. */
async function converse({ room, screen, chat, files, quit }: Conversation): Promise<number> {
  const isTyped = process.stdin.isTTY === true;
  let exitCode = 0;
  const enter = (line: string) =>
    chat.enter(line).catch((error: unknown) => {
      if (!(error instanceof RivuletError)) throw error;
      if (quit.signal.aborted) return;
      screen.notice(error.message);
      if (!isTyped) exitCode = 1;
    });
  const joined = room.ready.then(() => {
    const alone = room.members.size === 0 ? ", alone so far" : "";
    screen.notice(`You are in the room as ${nameOf(room.self)}${alone}. /help lists the commands.`);
  });
  // A person keeps typing during a download, and can quit while the server is unreachable.
  const readTyped = async () => {
    for await (const line of screen.lines) void enter(line);
  };
  // Each line of a script relies on those before it.
  const readPiped = async () => {
    await joined;
    for await (const line of screen.lines) {
      await enter(line);
      if (quit.signal.aborted) return;
    }
    if (!quit.signal.aborted) await files.awaitOtherSeeders();
  };
  const reading = isTyped ? readTyped() : readPiped();
  return (await Promise.race([quit.stopped, reading, joined.then(() => reading)])) ? 0 : exitCode;
}

function chooseLink(link: string | undefined, page: string | undefined): string {
  if (link === undefined) return newRoomLink(parsePage(page));
  if (page !== undefined) throw badOption("--page is for a new room: pass either a link or --page.");
  checkLinkIsFor("room", link);
  return link;
}

/** `Member.key`, which the guest needs before the room is ready. */
async function fingerprintOf({ publicKey }: CryptoKeyPair): Promise<string> {
  const raw = new Uint8Array(await crypto.subtle.exportKey("raw", publicKey));
  return toHex(await keyFingerprint(raw));
}

/** The name of the user's account is not the default, since other members are untrusted. */
function parseName(given: string | undefined): string {
  const name = given ?? (process.env.RIVULET_NAME || "guest");
  if (name.length <= MAX_NAME_LENGTH) return name;
  throw badOption(`--name must have at most ${MAX_NAME_LENGTH} characters.`);
}

/** Says what goes wrong, with the reasons that Node.js knows and a page does not. */
function reportProblems(
  room: Room,
  { signal, platform }: { readonly signal: string; readonly platform: NodePlatform },
  notice: (text: string) => void,
): void {
  // An error that ends the room is printed at the exit, and by then `notice` is silent.
  const noticeSoon = (text: string) => setImmediate(notice, text);
  let isServerDown = false;
  room.on("status", (status) => {
    if (status === "no-server") noticeSoon(serverUnreachable(signal, platform));
    else if (isServerDown) noticeSoon(SERVER_REACHED);
    isServerDown = status === "no-server";
    if (status === "joined" && platform.relayFailure) noticeSoon(platform.relayFailure);
  });
  room.on("problem", ({ error }) => {
    // `/get` says that in its own words.
    if (error.code === "member-left") return;
    if (error.code !== "connection-failed") noticeSoon(error.message);
    else if (!isServerDown) noticeSoon(platform.relayFailure ?? error.message);
  });
}
