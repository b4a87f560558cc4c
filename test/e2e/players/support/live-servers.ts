import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { program } from "../../../../scripts/setup/programs.ts";
import { freePort } from "../../../support/free-port.ts";
import { type ProxyCommand, ProxyProcess } from "../../../support/signaling/proxy-process.ts";
import { waitFor } from "../../../support/wait-for.ts";
import { exampleOf } from "./cdn-stage.ts";

export interface LiveServer {
  /** Of the playlist of the stream `live/show`. */
  readonly path: string;
  configure(folder: string, ports: { readonly http: number; readonly rtmp: number }): Promise<ProxyCommand>;
}

const MANUAL = "docs/live.md";

/** Its defaults, but for the ports. */
export const MEDIAMTX: LiveServer = {
  path: "/live/show/index.m3u8",
  async configure(folder, { http, rtmp }) {
    const [path, file] = [program("mediamtx"), join(folder, "mediamtx.yml")];
    const addresses = `rtmpAddress: 127.0.0.1:${rtmp}\nhlsAddress: 127.0.0.1:${http}\n`;
    // Versions before 1.18 refuse the setting, and conda-forge's builds do not say which they are.
    const hasSetting = (await readFile(path)).includes("hlsCDNSecret");
    const secret = hasSetting ? exampleOf("MediaMTX", "yaml", MANUAL) : "";
    await writeFile(file, `rtsp: no\nwebrtc: no\nsrt: no\n${addresses}${secret}paths:\n  all_others:\n`);
    return { path, args: [file] };
  },
};

/** The manual's configuration, and the CORS header that any page on another origin needs. */
export const NGINX_RTMP: LiveServer = {
  path: "/live/show.m3u8",
  async configure(folder, { http, rtmp }) {
    const path = program("nginx-rtmp");
    await mkdir(join(folder, "public/live"), { recursive: true });
    const text = exampleOf("3. Configure nginx", "nginx", MANUAL)
      .replace("/usr/lib/", join(dirname(path), "../lib/"))
      .replace("hls_path ", `hls_path ${folder}/`)
      .replace(":1935", `:${rtmp}`)
      .replace(":8080", `:${http}`)
      .replaceAll(
        /root public;|add_header Cache-Control no-store;/g,
        "$& add_header Access-Control-Allow-Origin *;",
      );
    return nginx(path, folder, text);
  },
};

/** The manual's nginx in front of MediaMTX. */
export function startMediamtxProxy(upstream: string): Promise<ProxyProcess> {
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(
    (one) => `${one}_temp_path tmp;`,
  );
  const configure = (folder: string, port: number) => {
    const server = exampleOf("MediaMTX", "nginx", MANUAL)
      .replace("8080", `127.0.0.1:${port}`)
      .replace("http://127.0.0.1:8888", upstream);
    const text = `daemon off; pid nginx.pid; events {} http { access_log off; ${temporary.join(" ")} ${server} }`;
    return nginx(program("nginx-rtmp"), folder, text);
  };
  return ProxyProcess.start({ protocol: "http", configure });
}

async function nginx(path: string, folder: string, text: string): Promise<ProxyCommand> {
  await mkdir(join(folder, "tmp"));
  // The manual runs it as an ordinary user. Under root, its worker would run as nobody and could not write the segments.
  await writeFile(join(folder, "nginx.conf"), (process.getuid?.() === 0 ? "user root;\n" : "") + text);
  return { path, args: ["-p", folder, "-c", "nginx.conf", "-e", "stderr"] };
}

/** Noise does not compress. 2 Mbit/s, with audio and a keyframe every 2 s. */
const ENCODING = `-f lavfi -i testsrc2=size=320x180:rate=25,noise=alls=60:allf=t -f lavfi -i sine -c:v libx264
  -preset ultrafast -pix_fmt yuv420p -g 50 -b:v 2M -maxrate 2M -bufsize 1M -c:a aac -b:a 96k`.split(/\s+/);

/**
 * Starts the server, and feeds it a clip in a loop until its owner, such as a test, ends. Resolves with the playlist's URL and
 * the server's folder once a player can start.
 */
export async function broadcast(
  owner: { after(stop: () => Promise<unknown>): unknown },
  { path, configure }: LiveServer,
  clipSeconds = 8,
): Promise<{ readonly playlist: string; readonly folder: string }> {
  const rtmp = await freePort();
  const server = await ProxyProcess.start({
    protocol: "http",
    configure: (folder, http) => configure(folder, { http, rtmp }),
  });
  let stopEncoder = async (): Promise<void> => {};
  owner.after(() => stopEncoder().then(() => server.stop()));
  const clip = join(server.folder, "clip.flv");
  await promisify(execFile)(program("ffmpeg"), ["-v", "error", ...ENCODING, "-t", `${clipSeconds}`, clip]);
  const target = `rtmp://127.0.0.1:${rtmp}/live/show`;
  const input = ["-re", "-stream_loop", "-1", "-i", clip];
  const encoder = spawn(program("ffmpeg"), [...input, "-c", "copy", "-f", "flv", target], {
    stdio: "ignore",
  });
  stopEncoder = async () => {
    const ended = once(encoder, "close");
    if (encoder.kill("SIGKILL")) await ended;
  };
  const url = server.url + path;
  const isReady = (text: string) => text.includes("#EXT-X-STREAM-INF") || text.split("#EXTINF").length > 3;
  await waitFor(() => fetch(url).then((response) => response.text()), { until: isReady, seconds: 60 });
  return { playlist: url, folder: server.folder };
}
