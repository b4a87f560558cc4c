/** A program that npm does not bring. */
export type ProgramName =
  | "chromium"
  | "chromium-headless-shell"
  | "chromium-87"
  | "chromium-69"
  | "firefox"
  | "webkit"
  | "xvfb"
  | "ffmpeg"
  | "emcc"
  | "redis-server"
  | "turnserver"
  | "nginx"
  | "nginx-rtmp"
  | "mediamtx"
  | "caddy"
  | "haproxy"
  | "promtool"
  | "systemd-analyze"
  | "docker-compose"
  | "kube-apiserver"
  | "etcd"
  | "openssl";

export const CHROMIUM_ARGS: readonly string[];
export function findProgram(name: ProgramName): string | undefined;
export function isExecutable(file: string): boolean;
export function program(name: ProgramName): string;
export function ensureProgram(name: ProgramName): string;
