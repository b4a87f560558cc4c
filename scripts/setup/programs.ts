// Programs that npm does not bring: found where they are, installed where that is possible. Without packages, as download.ts.
import { spawnSync } from "node:child_process";
import { accessSync, constants, statSync } from "node:fs";
import { delimiter, join } from "node:path";
import { canInstall, installPackages, unpackedFolder, unpackPackages } from "./debian.ts";
import { download, SetupError } from "./download.ts";

interface Program {
  /** The environment variable that can say where the program is. */
  readonly env: string;
  /** Looked for on PATH. */
  readonly names: readonly string[];
  readonly elsewhere: readonly string[];
  readonly versionFlag: string;
  readonly debianPackage?: string;
  /** Debian packages that are unpacked into the project's cache, because installing `debianPackage` would start a service. */
  readonly unpack?: readonly string[];
  /** From conda-forge into that cache, for what Debian lacks. */
  readonly condaPackage?: string;
  /** Debian packages that it needs beside that. */
  readonly libraries?: readonly string[];
  /** A slower program that does the same. */
  readonly instead?: "chromium";
}

const PROGRAMS = {
  chromium: {
    env: "CHROME_PATH",
    names: ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable"],
    elsewhere: ["/Applications/Google Chrome.app/Contents/MacOS/Google Chrome"],
    debianPackage: "chromium",
    versionFlag: "--version",
  },
  // Chromium without windows and what belongs to them: a page opens in half the processor time.
  "chromium-headless-shell": {
    env: "CHROME_HEADLESS_SHELL_PATH",
    names: ["chrome-headless-shell"],
    // Debian's command on PATH is a script; killing it would leave the browser running.
    elsewhere: ["/usr/lib/chromium/chromium-headless-shell"],
    debianPackage: "chromium-headless-shell",
    versionFlag: "--version",
    instead: "chromium",
  },
  // Old releases of Qt WebEngine are old releases of Chromium. The program is a Python that can load one.
  "chromium-87": {
    env: "CHROMIUM_87_PYTHON",
    names: [],
    elsewhere: ["/usr/bin/python3"],
    debianPackage: "python3-pyqt5.qtwebengine",
    versionFlag: "-cimport PyQt5.QtWebEngineWidgets",
  },
  "chromium-69": {
    env: "CHROMIUM_69_PYTHON",
    names: [],
    elsewhere: [join(unpackedFolder("chromium-69"), "usr/bin/python")],
    condaPackage: "pyqtwebengine=5.12",
    libraries: ["libpci3"],
    versionFlag: "-cimport PyQt5.QtWebEngineWidgets",
  },
  firefox: {
    env: "FIREFOX_PATH",
    names: ["firefox-esr", "firefox"],
    elsewhere: ["/Applications/Firefox.app/Contents/MacOS/firefox"],
    debianPackage: "firefox-esr",
    versionFlag: "--version",
  },
  certutil: {
    env: "CERTUTIL_PATH",
    names: ["certutil"],
    elsewhere: [],
    debianPackage: "libnss3-tools",
    versionFlag: "--build-flags",
  },
  webkit: {
    env: "WEBKIT_DRIVER_PATH",
    names: ["WebKitWebDriver"],
    elsewhere: [],
    // The second one decodes H.264 and AAC.
    debianPackage: "webkit2gtk-driver gstreamer1.0-libav",
    versionFlag: "--help",
  },
  xvfb: {
    env: "XVFB_PATH",
    names: ["Xvfb"],
    elsewhere: [],
    debianPackage: "xvfb",
    versionFlag: "-help",
  },
  ffmpeg: {
    env: "FFMPEG_PATH",
    names: ["ffmpeg"],
    elsewhere: [],
    debianPackage: "ffmpeg",
    versionFlag: "-version",
  },
  emcc: {
    env: "EMCC_PATH",
    names: ["emcc"],
    elsewhere: [],
    debianPackage: "emscripten",
    versionFlag: "--version",
  },
  "redis-server": {
    env: "REDIS_SERVER_PATH",
    names: ["redis-server"],
    elsewhere: [],
    debianPackage: "redis-server",
    unpack: ["redis-server", "redis-tools"],
    versionFlag: "--version",
  },
  turnserver: {
    env: "TURNSERVER_PATH",
    names: ["turnserver"],
    elsewhere: [],
    debianPackage: "coturn",
    unpack: ["coturn"],
    versionFlag: "--version",
  },
  nginx: {
    env: "NGINX_PATH",
    names: ["nginx"],
    // Debian keeps it where only root looks.
    elsewhere: ["/usr/sbin/nginx"],
    debianPackage: "nginx",
    unpack: ["nginx"],
    versionFlag: "-v",
  },
  // The module fits only the nginx of its own release, so one on PATH does not count.
  "nginx-rtmp": {
    env: "NGINX_RTMP_PATH",
    names: [],
    elsewhere: [join(unpackedFolder("nginx-rtmp"), "usr/sbin/nginx")],
    debianPackage: "nginx libnginx-mod-rtmp",
    unpack: ["libnginx-mod-rtmp", "nginx"],
    versionFlag: "-v",
  },
  mediamtx: {
    env: "MEDIAMTX_PATH",
    names: ["mediamtx"],
    elsewhere: [],
    condaPackage: "mediamtx",
    versionFlag: "--version",
  },
  caddy: {
    env: "CADDY_PATH",
    names: ["caddy"],
    elsewhere: [],
    debianPackage: "caddy",
    unpack: ["caddy"],
    versionFlag: "version",
  },
  haproxy: {
    env: "HAPROXY_PATH",
    names: ["haproxy"],
    // Debian keeps it where only root looks.
    elsewhere: ["/usr/sbin/haproxy"],
    debianPackage: "haproxy",
    unpack: ["haproxy"],
    versionFlag: "-v",
  },
  promtool: {
    env: "PROMTOOL_PATH",
    names: ["promtool"],
    elsewhere: [],
    debianPackage: "prometheus",
    // Newer releases of Debian have promtool in a package of its own.
    unpack: ["prometheus", "promtool"],
    versionFlag: "--version",
  },
  "systemd-analyze": {
    env: "SYSTEMD_ANALYZE_PATH",
    names: ["systemd-analyze"],
    elsewhere: [],
    debianPackage: "systemd",
    versionFlag: "--version",
  },
  "docker-compose": {
    env: "DOCKER_COMPOSE_PATH",
    names: ["docker-compose"],
    // The plugin behind `docker compose` also runs by itself.
    elsewhere: ["/usr/libexec/docker/cli-plugins/docker-compose"],
    debianPackage: "docker-compose",
    versionFlag: "version",
  },
  "kube-apiserver": {
    env: "KUBE_APISERVER_PATH",
    names: ["kube-apiserver"],
    elsewhere: [],
    condaPackage: "kubernetes-server",
    versionFlag: "--version",
  },
  etcd: {
    env: "ETCD_PATH",
    names: ["etcd"],
    elsewhere: [],
    condaPackage: "etcd",
    versionFlag: "--version",
  },
  openssl: {
    env: "OPENSSL_PATH",
    names: ["openssl"],
    elsewhere: [],
    debianPackage: "openssl",
    versionFlag: "version",
  },
} satisfies Record<string, Program>;

/** A program that npm does not bring. */
export type ProgramName = keyof typeof PROGRAMS;

/** Switches off what Chromium does besides showing pages. */
export const CHROMIUM_ARGS = [
  // Containers run as root, where Chromium's sandbox cannot.
  ...(process.getuid?.() === 0 ? ["--no-sandbox"] : []),
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
  "--disable-extensions",
  // Two pages behind the address bar of each window, which take longer to start than the window's own, and a process that
  // waits for a page of another site.
  "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,SpareRendererForSitePerProcess",
];

/** The path of the program, or of its substitute; undefined when neither is installed. */
export function findProgram(name: ProgramName): string | undefined {
  const { instead }: Program = PROGRAMS[name];
  return findItself(name) ?? (instead && findProgram(instead));
}

function findItself(name: ProgramName) {
  const { env, names, elsewhere, versionFlag }: Program = PROGRAMS[name];
  const configured = process.env[env];
  if (configured) {
    if (isExecutable(configured)) return configured;
    throw new SetupError(`${env} is "${configured}", which is not a program. Correct it or unset it.`);
  }
  const folders = (process.env.PATH ?? "").split(delimiter).filter((folder) => folder !== "");
  const unpacked = ["usr/bin", "usr/sbin"].map((folder) => join(unpackedFolder(name), folder));
  const filesIn = (list: string[]) => names.flatMap((file) => list.map((folder) => join(folder, file)));
  const candidates = [...filesIn(folders), ...elsewhere, ...filesIn(unpacked)];
  return candidates.find((file) => isExecutable(file) && runs(file, versionFlag));
}

/**
 * The path of a program that a test or a bench drives. This call is all it takes to need one: `npm test` looks for it in each
 * test file and in what that imports, installs what is missing, and leaves out the tests whose program it cannot install.
 */
export function program(name: ProgramName) {
  const path = findProgram(name);
  if (path === undefined) throw new SetupError(adviceFor(name));
  return path;
}

/** How to install a missing program, in one line. */
function adviceFor(name: ProgramName) {
  const { env, debianPackage, condaPackage }: Program = PROGRAMS[name];
  const how = condaPackage
    ? `micromamba install -c conda-forge ${condaPackage}`
    : `Debian: apt-get install ${debianPackage}`;
  return `There is no ${name}. Install it (${how}), or say where it is with ${env}=….`;
}

/** Finds a program, or installs it where that is possible; names it in its variable for the programs started from here. */
export function ensureProgram(name: ProgramName) {
  const { env }: Program = PROGRAMS[name];
  const found = findItself(name) ?? installOrFallBack(name);
  process.env[env] = found;
  return found;
}

/** Where a program cannot be installed, without root or a network, its substitute is used. */
function installOrFallBack(name: ProgramName) {
  try {
    return install(name);
  } catch (error) {
    const other = findProgram(name);
    if (!other || !(error instanceof SetupError)) throw error;
    return other;
  }
}

function install(name: ProgramName) {
  const { debianPackage = "", condaPackage, unpack, libraries }: Program = PROGRAMS[name];
  const advice = adviceFor(name);
  if (libraries && canInstall()) installPackages(libraries, advice);
  if (condaPackage) installFromConda(condaPackage, join(unpackedFolder(name), "usr"), advice);
  else if (!canInstall()) throw new SetupError(advice);
  else if (unpack) unpackPackages(unpack, unpackedFolder(name), advice);
  else installPackages(debianPackage.split(" "), advice);
  const installed = findItself(name);
  if (!installed) throw new SetupError(`${name} was installed but does not run. ${advice}`);
  return installed;
}

function installFromConda(name: string, folder: string, advice: string) {
  if (!runs("micromamba", "--version")) throw new SetupError(advice);
  console.error(`Installing ${name} (micromamba) …`);
  const args = ["create", "-y", "-q", "-p", folder, "-c", "conda-forge", name];
  if (!download("micromamba", args, { advice, refusal: /does not exist/ })) throw new SetupError(advice);
}

export function isExecutable(file: string) {
  try {
    accessSync(file, constants.X_OK);
    return statSync(file).isFile();
  } catch {
    return false;
  }
}

/** Ubuntu's chromium-browser is a script that only says to install a snap. */
function runs(file: string, versionFlag: string) {
  return spawnSync(file, [versionFlag], { timeout: 20_000, stdio: "ignore" }).status === 0;
}
