import { setTimeout as sleep } from "node:timers/promises";
import { formatBytes } from "../base/bytes.ts";
import { RivuletError } from "../base/errors.ts";
import { counted } from "../base/names.ts";
import { second } from "../base/time.ts";
import { badOption } from "../platform/option-rules.ts";
import type { Token } from "../platform/tracker/connection.ts";
import { isVersionRefusal } from "../platform/tracker/connection.ts";
import { readShareCode, resemblesCode } from "../share/code/code-text.ts";
import { readShareLink } from "../share/format/link.ts";
import { FileSink } from "../share/terminal/file-sink.ts";
import { keepOwnerPermissions } from "../share/terminal/permissions.ts";
import { StreamSink } from "../share/terminal/stream-sink.ts";
import type { ShareSink } from "../share/transfer/ports.ts";
import { type ReceivingShare, receiveShare } from "../share/transfer/receive.ts";
import type { RunningShare } from "../share/transfer/share.ts";
import { type Call, type Command, describeOptions, onlyOne } from "./command.ts";
import { warnOfBadConnection, warnOfMissingSource } from "./connection-warnings.ts";
import { checkLinkIsFor, commandFor, parsePage } from "./links.ts";
import { SWARM_ARGUMENTS, swarmOptions } from "./node-client.ts";
import { type Output, problemEvent, reportStopped, withOutput } from "./output.ts";
import { findSignal } from "./page-signal.ts";
import { withPlatform } from "./peer-lifetime.ts";
import { printedCommand, secretOptions } from "./printed-command.ts";
import { linkOfCode } from "./share-codes.ts";
import { passwordFor } from "./share-prompts.ts";
import { EXIT_CODES, stopOnSignal } from "./signals.ts";
import { byteWriter, isBrokenPipe } from "./standard-streams.ts";

const ARGUMENTS = {
  "out DIR": "the destination; the current folder by default",
  stdout: "write a share of one file to standard output, verified and in order; messages go to stderr",
  "page URL": "the share page, for a code or a token, which do not name one",
  "password TEXT":
    "the share's password; also RIVULET_PASSWORD. In a terminal, the default is to prompt for it",
  seed: "keep seeding after the download, until Ctrl-C",
  json: "print events as JSON, one object per line",
  ...SWARM_ARGUMENTS,
};

export const getCommand: Command<typeof ARGUMENTS> = {
  summary: "download a share: rivulet get LINK",
  options: ARGUMENTS,
  usage: `Usage: rivulet get LINK [--out DIR] [--password TEXT] [--seed] [OPTIONS]
       rivulet get CODE (--signal URL | --page URL) [OPTIONS]
       rivulet get LINK --stdout [OPTIONS] | COMMAND

Downloads and verifies a share, from its sender and from other receivers. Run the same command again to resume a download
or to fetch only the missing files. Existing files in DIR are never overwritten.

${describeOptions(ARGUMENTS)}

LINK is the share URL, or the token after its #. CODE is a one-time code, such as 412-amber-tiger. Without --signal, the
server is read from share.json next to the page, or from the page's <rivulet-share>. RIVULET_LINK can hold the link or the
code, out of sight of other users.
`,
  run(call) {
    if (!call.values.stdout) return withOutput(call, get);
    const { stderr } = call.terminal;
    return withOutput(call, getToStdout, { stdout: stderr, stderr }).catch((error: unknown) => {
      // The error is reported as an event. A line of text would follow it on the same stream.
      if (call.values.json && error instanceof RivuletError) return error.code === "bad-option" ? 2 : 1;
      throw error;
    });
  },
};

type GetCall = Call<typeof ARGUMENTS>;

/** As shells report a program that SIGPIPE ended. */
const BROKEN_PIPE_EXIT_CODE = 141;

async function getToStdout(call: GetCall, output: Output): Promise<number> {
  const { values, terminal } = call;
  if (values.out !== undefined)
    throw badOption("--stdout and --out are mutually exclusive. Use only one of them.");
  if (values.seed) throw badOption("--stdout keeps nothing to seed. Use --seed with --out DIR.");
  // The progress bar would overwrite the file's last line.
  if ("isTTY" in terminal.stdout && terminal.stdout.isTTY) output.endProgress();
  try {
    const status = await get(call, output);
    // After a signal, the program must not wait for a reader that has stalled.
    if (terminal.stdout.writableLength > 0) process.exit(status);
    return status;
  } catch (error) {
    if (isBrokenPipe(error)) return BROKEN_PIPE_EXIT_CODE;
    throw error;
  }
}

/** By its link, or by a code, which may be several arguments. `command` finds it again, as a part of a sentence. */
async function findShare({ values, positionals }: GetCall, token: Token, output: Output) {
  const text = positionals.join(" ") || process.env.RIVULET_LINK;
  if (!text) throw badOption("Missing link or code: rivulet get LINK, or rivulet get CODE.");
  const page = parsePage(values.page);
  if (commandFor(text) === undefined && resemblesCode(text)) {
    const code = readShareCode(text);
    if (values.signal === undefined && page === undefined && !process.env.RIVULET_SIGNAL)
      throw badOption(
        "A code names no server. Pass the sender's --page URL or --signal URL, or set RIVULET_SIGNAL.",
      );
    const signal = await findSignal(values.signal, page);
    const url = await linkOfCode(code, { signal, token });
    // The sender chose the link's page, so that is not contacted.
    const link = readShareLink(url);
    // The code is used up, so only the link can resume the download.
    output.report({ type: "link", link: url, signal }, "The code was accepted. To download again or resume:");
    output.print(`  ${printedCommand("get", link.token, { signal, ...values })}`);
    const secrets = secretOptions(values);
    if (secrets.length > 0)
      output.print(`Add your ${secrets.join(" and ")} to it; credentials are not printed.`);
    return { link, signal, command: "the command above" };
  }
  onlyOne(positionals, "link");
  checkLinkIsFor("get", text);
  const link = readShareLink(text);
  const signal = await findSignal(values.signal, page ?? link.page);
  return { link, signal, command: "the same command" };
}

async function get(call: GetCall, output: Output): Promise<number> {
  const { values, terminal } = call;
  const options = swarmOptions(values);
  const { link, signal, command } = await findShare(call, options.token, output);
  const password = await passwordFor({ given: values.password, ask: link.needsPassword }, terminal);
  if (!values.stdout) keepOwnerPermissions();
  return withPlatform(async (platform, defer) => {
    const share = await receiveShare({
      token: link.token,
      openSink: async (id) =>
        values.stdout ? new StreamSink(byteWriter(terminal.stdout)) : FileSink.open(values.out ?? ".", id),
      inOrder: values.stdout === true,
      settings: { ...options, signal, password },
      platform,
      // Otherwise the connections would close before the sender knows that everything arrived.
      seed: true,
    });
    defer(() => share.stop());
    defer(warnOfBadConnection(share, { signal, platform, output }));
    defer(warnOfMissingSource(share, output));
    const { stopped, stop } = stopOnSignal();
    defer(stop);
    const ending = await Promise.race([share.done, reportReceiving(share, output), stopped]);
    output.endProgress();
    if (ending) {
      const { doneBytes, totalBytes } = share.progress;
      const received =
        share.files.length === 0 ? "" : ` ${formatBytes(doneBytes)} of ${formatBytes(totalBytes)} are there.`;
      const advice = values.stdout ? "The output is incomplete." : `Run ${command} to resume.`;
      output.report({ type: "stopped", doneBytes, totalBytes }, `Stopped.${received} ${advice}`);
      return EXIT_CODES[ending];
    }
    reportDone(share, values.out ?? ".", output);
    if (!values.seed) {
      await sleep(LINGER_MS);
      // The files are here as they were shared, but the sender has reported newer ones.
      return share.lost.length > 0 ? 1 : 0;
    }
    output.print("Seeding. Press Ctrl-C to stop.");
    await stopped;
    reportStopped(output, share.progress.uploadedBytes);
    return 0;
  });
}

/** By then peers know that this receiver is complete. A sender with --once waits for that. */
export const LINGER_MS = 400;

function reportDone({ sink, files, progress }: ReceivingShare<ShareSink>, folder: string, output: Output) {
  const { totalBytes } = progress;
  if (sink instanceof FileSink) {
    output.result({ type: "done", folder, files: sink.names(), totalBytes }, sink.names());
    output.print(`${counted(files.length, "file")}, ${formatBytes(totalBytes)}, all right, in ${folder}.`);
  } else {
    output.report({ type: "done", files: files.map(({ path }) => path), totalBytes });
    output.print(`${formatBytes(totalBytes)}, all right, written to standard output.`);
  }
}

/** How long to look for a peer before saying what is missing. */
const NO_PEERS_NOTICE_MS = 8 * second;

/** Reports files, progress and problems. Only ever rejects, when the share cannot continue. */
export function reportReceiving(
  share: Pick<RunningShare, "files" | "progress" | "on">,
  output: Pick<Output, "report" | "print" | "showProgress">,
): Promise<never> {
  const waiting = setInterval(() => {
    // Without the signaling server nobody can be found, and `warnOfBadConnection` reports that.
    if (share.progress.tracker !== "up") return;
    clearInterval(waiting);
    if (share.files.length === 0)
      output.print("No peer with these files is online. Waiting for the sender; press Ctrl-C to stop.");
  }, NO_PEERS_NOTICE_MS).unref();
  share.on("files", ({ files }) => {
    clearInterval(waiting);
    const { totalBytes } = share.progress;
    output.report(
      { type: "files", files, totalBytes },
      `Receiving ${counted(files.length, "file")}, ${formatBytes(totalBytes)}.`,
    );
  });
  output.showProgress(share.progress);
  share.on("progress", output.showProgress);
  return new Promise((_, reject) => {
    share.on("problem", ({ error }) => {
      clearInterval(waiting);
      const isAlone = share.progress.peers.length === 0;
      if (error.code === "password-wrong") {
        // A connected peer, or a list of files, shows that the password is right and the other side's is wrong.
        if (isAlone && share.files.length === 0) reject(error);
        else output.report(problemEvent(error), otherPassword(isAlone));
        return;
      }
      // Waiting would not help.
      if (isAlone && share.progress.state !== "seeding" && isVersionRefusal(error)) return reject(error);
      // The error that ends the share is reported when `done` rejects.
      if (share.progress.state !== "failed") output.report(problemEvent(error), error.message);
    });
  });
}

/** When nobody is connected, the list of files may be from an earlier visit, and this visit's password may still be wrong. */
function otherPassword(isAlone: boolean): string {
  const what = "Rejected a peer with a different password.";
  return isAlone ? `${what} If yours is wrong, press Ctrl-C and try again.` : what;
}
