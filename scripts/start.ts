// `npm start`: installs and builds what is missing, then runs the demo. It imports no package, since they may be missing.
import { spawn } from "node:child_process";
import { root } from "./root.ts";
import { SetupError } from "./setup/download.ts";
import { ensureBuilt, ensureInstalled } from "./setup/ensure.ts";
import { ensureProgram } from "./setup/programs.ts";

try {
  process.exitCode = await start(process.argv.slice(2));
} catch (error) {
  // `code` is RivuletError's: a mistake on the command line, for which the message is all there is to say.
  if (!(error instanceof SetupError) && (error as { code?: string }).code !== "bad-option") throw error;
  console.error((error as Error).message);
  process.exitCode = error instanceof SetupError ? 1 : 2;
}

async function start(args: string[]) {
  ensureInstalled();
  const { readOptions, USAGE } = await import("../demo/server/options.ts");
  const options = readOptions(args);
  if (options.help) {
    process.stdout.write(USAGE);
    return 0;
  }
  // npm runs this in the clone's root, and leaves the user's folder in INIT_CWD.
  process.env.INIT_CWD ??= process.cwd();
  const { findSource } = await import("../demo/server/video/source.ts");
  const video = options.video ? await findSource(options.video, process.env.INIT_CWD) : undefined;
  ensureBuilt();
  if (options.viewers > 0) ensureProgram("chromium");
  // The server says what a video file lacks without it.
  if (video?.kind === "file") offerFfmpeg(() => {});
  else if (!video && (options.viewers === 0 || options.page === "live"))
    offerFfmpeg((why) => console.error(`${why} Until then, the live channel shows no clock.`));
  return runServer(args);
}

/** ffmpeg packages a video file, and draws the clock into the live channel. */
function offerFfmpeg(onMissing: (why: string) => void) {
  try {
    ensureProgram("ffmpeg");
  } catch (error) {
    if (!(error instanceof SetupError)) throw error;
    onMissing(error.message);
  }
}

/** Resolves with the server's exit code. */
function runServer(args: string[]): Promise<number> {
  const command = ["--conditions=rivulet-source", "demo/server/main.ts", ...args];
  const child = spawn(process.execPath, command, { cwd: root, stdio: "inherit" });
  // A terminal sends Ctrl-C to both processes: this one waits for the other to close what it opened.
  process.on("SIGINT", () => {});
  process.on("SIGTERM", () => child.kill("SIGTERM"));
  return new Promise((resolve, reject) => {
    child.on("error", reject);
    child.on("exit", (code) => resolve(code ?? 1));
  });
}
