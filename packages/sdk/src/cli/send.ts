import { createReadStream } from "node:fs";
import { tmpdir } from "node:os";
import { basename } from "node:path";
import { formatBytes } from "../base/bytes.ts";
import { counted } from "../base/names.ts";
import { badOption } from "../platform/option-rules.ts";
import { isSafePath } from "../share/format/file-list.ts";
import { type FileSource, openFileSource } from "../share/terminal/file-source.ts";
import { openSpooledSource } from "../share/terminal/spooled-source.ts";
import { withToken } from "../share/transfer/link-url.ts";
import { type SendingShare, sendShare } from "../share/transfer/send.ts";
import type { ShareProgress } from "../share/transfer/share.ts";
import { type Call, type Command, describeOptions } from "./command.ts";
import { warnOfBadConnection } from "./connection-warnings.ts";
import { parsePage } from "./links.ts";
import { SWARM_ARGUMENTS, swarmOptions } from "./node-client.ts";
import { type Output, problemEvent, reportStopped, withOutput } from "./output.ts";
import { findSignal } from "./page-signal.ts";
import { withPlatform } from "./peer-lifetime.ts";
import { printedCommand } from "./printed-command.ts";
import { openCode, showCodes } from "./share-codes.ts";
import { passwordFor } from "./share-prompts.ts";
import { stopOnSignal } from "./signals.ts";
import { pipeAt, standardInput } from "./standard-streams.ts";

const ARGUMENTS = {
  "page URL": "print a share URL on this page; without it, print a `rivulet get` command",
  code: "also print a one-time code to read aloud: a number and two words",
  "password TEXT": "require this password in addition to the link; also RIVULET_PASSWORD",
  "ask-password": "prompt for the password, without echo",
  once: "exit when one receiver has everything; the exit code is 1 if a file could not be sent",
  hidden: "include dotfiles",
  "name NAME": "the file name for standard input or a pipe; stdin by default",
  json: "print events as JSON, one object per line, starting with the link",
  ...SWARM_ARGUMENTS,
};

export const sendCommand: Command<typeof ARGUMENTS> = {
  summary: "share files by link: rivulet send FILE...",
  options: ARGUMENTS,
  usage: `Usage: rivulet send FILE... [--page URL] [--code] [--password TEXT | --ask-password] [--once] [OPTIONS]
       COMMAND | rivulet send - [--name NAME] [OPTIONS]

Shares files and folders, prints their link, and seeds until Ctrl-C. Receivers also download from each other. The transfer
starts while the files are still being hashed. Standard input (-) or a pipe is buffered in TMPDIR and shared as one file.

${describeOptions(ARGUMENTS)}

Without --signal, the server is read from share.json next to the page, {"signal":"wss://..."}, or from the page's
<rivulet-share>. Dotfiles, unreadable files and symbolic links that point outside their folder are skipped.
`,
  run: (call) => withOutput(call, send),
};

async function send({ values, positionals: paths, terminal }: Call<typeof ARGUMENTS>, output: Output) {
  if (paths.length === 0) throw badOption("Missing file or folder: rivulet send FILE...");
  const input = chooseInput(paths, values.name);
  const isStdinData = input?.path === "-";
  const page = parsePage(values.page);
  const options = swarmOptions(values);
  const signal = await findSignal(values.signal, page);
  const password = await passwordFor(
    { given: values.password, ask: values["ask-password"] === true, isStdinData },
    terminal,
  );
  const source =
    input === undefined
      ? await openFileSource(paths, { hidden: values.hidden === true })
      : await readInput(input, output);
  return withPlatform(async (platform, defer) => {
    defer(() => source.close());
    const share = await sendShare({ source, settings: { ...options, signal, password }, platform });
    defer(() => share.stop());
    const link = page === undefined ? share.token : withToken(page, share.token);
    const newCode = () => openCode(link, { signal, token: options.token });
    // Before the link is printed: a server without codes ends the command.
    const code = values.code ? await newCode() : undefined;
    output.result({ type: "link", link, signal }, [
      page === undefined ? printedCommand("get", share.token, { signal }) : link,
    ]);
    const renew = code && !isStdinData && process.stdin.isTTY ? newCode : undefined;
    if (code) defer(showCodes(code, { page, signal, output, renew }));
    const leftOut = leftOutSentence(source);
    if (leftOut) output.report({ type: "skipped", ...source.skipped }, leftOut);
    defer(warnOfBadConnection(share, { signal, platform, output }));
    const { stopped, stop } = stopOnSignal();
    defer(stop);
    defer(reportSending(share, output, () => values.once && stop()));
    const hashed = share.done.then(() => {
      output.endProgress();
      output.print("All of it is hashed.");
      return stopped;
    });
    const ending = await Promise.race([stopped, hashed]);
    reportStopped(output, share.progress.uploadedBytes);
    return !ending && source.leftOut.length + share.lost.length > 0 ? 1 : 0;
  });
}

/** A pipe, or `-` for standard input, and the name under which it is shared. */
interface Input {
  readonly path: string;
  readonly name: string;
}

/**
 * Undefined when files are shared.
 * @throws RivuletError `bad-option`.
 */
function chooseInput(paths: readonly string[], name: string | undefined): Input | undefined {
  const path = paths.map(pipeAt).find((pipe) => pipe !== undefined);
  if (path === undefined) {
    if (name === undefined) return undefined;
    throw badOption("--name is for standard input: rivulet send - --name NAME < FILE.");
  }
  if (paths.length > 1 && path !== "-") throw badOption(`"${path}" is a pipe. Send it by itself.`);
  if (paths.length > 1) throw badOption("Send - (standard input) by itself. For a file named -, pass ./-.");
  if (name === undefined) return { path, name: /^-$|\/fd\/\d+$/.test(path) ? "stdin" : basename(path) };
  if (isSafePath(name) && !name.includes("/")) return { path, name };
  throw badOption(
    `--name must be a file name without a folder, such as photos.tar, not ${JSON.stringify(name)}.`,
  );
}

function readInput({ path, name }: Input, output: Output): Promise<FileSource> {
  const isStdin = path === "-";
  output.print(
    isStdin && process.stdin.isTTY
      ? "Type what to send, and end it with Ctrl-D."
      : `Reading ${isStdin ? "standard input" : path}. The link follows at its end.`,
  );
  // Opened only when it is read: an earlier error would have no listener.
  const pipe = { [Symbol.asyncIterator]: () => createReadStream(path)[Symbol.asyncIterator]() };
  return openSpooledSource(isStdin ? standardInput() : pipe, { name, folder: tmpdir() });
}

/** More are counted; `--json` has them all. */
const NAMED_SKIPS = 10;

/** Undefined when nothing was left out. */
export function leftOutSentence({ skipped: { dotfiles, links } }: FileSource): string | undefined {
  const sentence = (paths: readonly string[], noun: string, which: string): string[] => {
    const names = paths.slice(0, NAMED_SKIPS).map((path) => `"${path}"`);
    if (paths.length > NAMED_SKIPS) names.push(`and ${paths.length - NAMED_SKIPS} more`);
    return paths.length === 0
      ? []
      : [`Skipped ${counted(paths.length, noun)} ${which}: ${names.join(", ")}.`];
  };
  const sentences = [
    ...sentence(dotfiles, "dotfile", "(`rivulet send --hidden` includes them)"),
    ...sentence(links, "symbolic link", "(broken, circular, or to outside the folder)"),
  ];
  return sentences.join(" ") || undefined;
}

/** A receiver stays connected for several times as long after it has everything. */
const CHECK_INTERVAL_MS = 100;

/** Whether the last receiver has left without everything. It may also have come since `before`. */
function hasReceiverLeft(before: ShareProgress, { state, peers, uploadedBytes }: ShareProgress): boolean {
  if (peers.length > 0 || state === "stopped" || state === "failed") return false;
  if (before.peers.length === 0) return uploadedBytes > before.uploadedBytes;
  return before.peers.some(({ complete }) => complete < 1);
}

/** Reports files, progress, problems and each receiver that has everything. Returns a function that ends this. */
function reportSending(share: SendingShare, output: Output, onReceived: () => void): () => void {
  const { totalBytes } = share.progress;
  output.report(
    { type: "files", files: share.files, totalBytes },
    `Sending ${counted(share.files.length, "file")}, ${formatBytes(totalBytes)}. Press Ctrl-C to stop.`,
  );
  const completeReceivers = new Set<string>();
  let last = share.progress;
  const checkReceivers = (progress: ShareProgress) => {
    const { peers, uploadedBytes } = progress;
    if (hasReceiverLeft(last, progress))
      output.print("The receiver left before it had everything. The link still works; press Ctrl-C to stop.");
    last = progress;
    for (const { id, complete } of peers) {
      if (complete < 1 || completeReceivers.has(id)) continue;
      completeReceivers.add(id);
      const except = share.lost.length > 0 ? ` except ${counted(share.lost.length, "changed file")}` : "";
      output.report(
        { type: "received", receivers: completeReceivers.size, uploadedBytes },
        `${counted(completeReceivers.size, "receiver")} ${completeReceivers.size === 1 ? "has" : "have"} everything${except}; ${formatBytes(uploadedBytes)} sent.`,
      );
      onReceived();
    }
  };
  // A small share is hashed before the listener is there.
  output.showProgress(share.progress);
  share.on("progress", output.showProgress);
  share.on("progress", checkReceivers);
  // No event is emitted when a receiver has the list of only empty files, and it may be gone before the next one.
  const checking = setInterval(() => checkReceivers(share.progress), CHECK_INTERVAL_MS);
  share.on("problem", ({ error }) => output.report(problemEvent(error), error.message));
  return () => clearInterval(checking);
}
