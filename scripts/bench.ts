// npm run bench -- NAME [ARGS]: runs bench/NAME.ts. Without a known NAME it lists the programs.
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./root.ts";
import { SetupError } from "./setup/download.ts";
import { ensureBuilt, ensureInstalled, ensureTestPackages } from "./setup/ensure.ts";
import { ensureProgram } from "./setup/programs.ts";

const folder = join(root, "bench");
const names = existsSync(folder)
  ? readdirSync(folder)
      .filter((file) => file.endsWith(".ts"))
      .map((file) => file.slice(0, -".ts".length))
      .sort()
  : [];

const [name = "", ...args] = process.argv.slice(2);
if (names.includes(name)) process.exitCode = args.includes("--help") ? help() : bench();
else {
  if (name !== "") console.error(`There is no benchmark bench/${name}.ts.`);
  console.log(`npm run bench -- NAME, where NAME is one of:\n${names.map(describe).join("\n")}`);
  process.exitCode = 2;
}

function bench() {
  try {
    ensureInstalled();
    ensureBuilt();
    if (!["abr", "audience", "manifest"].includes(name)) ensureProgram("chromium");
    if (name === "audience" || name === "capacity") ensureProgram("redis-server");
    if (["poison", "room", "share", "signaling"].includes(name)) ensureTestPackages("third-party");
    if (["large-file", "poison"].includes(name)) ensureProgram("ffmpeg");
    if (["abr", "native-hls", "players"].includes(name)) ensureProgram("chromium-headless-shell");
    if (name === "live-servers")
      for (const needed of ["chromium-headless-shell", "ffmpeg", "mediamtx", "nginx-rtmp"] as const)
        ensureProgram(needed);
    // Elsewhere the bench says that it cannot run, which matters more than a missing program.
    if (["internet", "sites"].includes(name) && process.platform === "linux" && process.getuid?.() === 0)
      for (const needed of ["chromium-headless-shell", "ffmpeg", "nginx", "openssl"] as const)
        ensureProgram(needed);
    if (name === "internet" && args.includes("weak")) ensureProgram("chromium-87");
    if (name === "internet" && args.some((arg) => arg.includes("first-visit")) && !args.includes("chromium"))
      for (const needed of ["firefox", "certutil"] as const) ensureProgram(needed);
    if (name === "internet" && mayRunP2pMediaLoader()) ensureTestPackages("third-party");
    if (name === "nat" && process.platform === "linux" && process.getuid?.() === 0)
      for (const needed of ["chromium-headless-shell", "firefox", "turnserver"] as const)
        ensureProgram(needed);
  } catch (error) {
    if (!(error instanceof SetupError)) throw error;
    console.error(error.message);
    return 1;
  }
  return run();
}

function help() {
  const method = join(folder, "help", `${name}.txt`);
  if (existsSync(method)) console.log(readFileSync(method, "utf8"));
  // These print their options themselves.
  if (!readFileSync(join(folder, `${name}.ts`), "utf8").includes("readArguments(")) return 0;
  ensureInstalled();
  return run();
}

function run() {
  const options = ["--conditions=rivulet-source"];
  const program = join(folder, `${name}.ts`);
  const { status } = spawnSync(process.execPath, [...options, program, ...args], {
    cwd: root,
    stdio: "inherit",
  });
  return status ?? 1;
}

function mayRunP2pMediaLoader() {
  return args.some((argument) => /p2pml|evening|full-origin|traces|visitor/.test(argument));
}

function describe(file: string) {
  const comment = /^(?:\s*\/\*\*?\s*\*?|\s*\/\/)\s*(\S.*?)(?:\s*\*\/)?$/m.exec(
    readFileSync(join(folder, `${file}.ts`), "utf8"),
  );
  return `  ${file.padEnd(20)} ${comment?.[1] ?? ""}`.trimEnd();
}
