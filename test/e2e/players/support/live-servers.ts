import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { chmod, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { program } from "../../../../scripts/setup/programs.mjs";
import { freePort } from "../../../support/free-port.ts";
import { type ProxyCommand, ProxyProcess } from "../../../support/signaling/proxy-process.ts";
import { waitFor } from "../../../support/wait-for.ts";

export interface LiveServer {
  /** Of the playlist of the stream `live/show`. */
  readonly path: string;
  configure(folder: string, ports: { readonly http: number; readonly rtmp: number }): Promise<ProxyCommand>;
}

/** Its defaults, but for the ports. */
export const MEDIAMTX: LiveServer = {
  path: "/live/show/index.m3u8",
  async configure(folder, { http, rtmp }) {
    const file = join(folder, "mediamtx.yml");
    const addresses = `rtmpAddress: 127.0.0.1:${rtmp}\nhlsAddress: 127.0.0.1:${http}\n`;
    await writeFile(file, `rtsp: no\nwebrtc: no\nsrt: no\n${addresses}paths:\n  all_others:\n`);
    return { path: program("mediamtx"), args: [file] };
  },
};

/** HLS with the module's defaults, and the CORS header that any page on another origin needs. */
export const NGINX_RTMP: LiveServer = {
  path: "/hls/show.m3u8",
  async configure(folder, { http, rtmp }) {
    const path = program("nginx-rtmp");
    const file = join(folder, "nginx.conf");
    const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(
      (one) => `${one}_temp_path tmp;`,
    );
    // Its worker runs as nobody.
    await chmod(folder, 0o755);
    await writeFile(
      file,
      `load_module ${join(dirname(path), "../lib/nginx/modules/ngx_rtmp_module.so")};
      daemon off; pid nginx.pid; events {}
      rtmp { access_log off; server { listen 127.0.0.1:${rtmp}; application live { live on; hls on; hls_path ${folder}/hls; } } }
      http { access_log off; ${temporary.join(" ")}
        types { application/vnd.apple.mpegurl m3u8; video/mp2t ts; }
        server { listen 127.0.0.1:${http}; location /hls { root ${folder}; add_header Access-Control-Allow-Origin *; } } }`,
    );
    return { path, args: ["-p", folder, "-e", "stderr", "-c", file] };
  },
};

/** Noise does not compress. 2 Mbit/s, with audio and a keyframe every 2 s. */
const ENCODING = `-f lavfi -i testsrc2=size=320x180:rate=25,noise=alls=60:allf=t -f lavfi -i sine -c:v libx264
  -preset ultrafast -pix_fmt yuv420p -g 50 -b:v 2M -maxrate 2M -bufsize 1M -c:a aac -b:a 96k`.split(/\s+/);

/**
 * Starts the server, and feeds it a clip in a loop until its owner, such as a test, ends. Resolves with the playlist's URL once
 * a player can start.
 */
export async function broadcast(
  owner: { after(stop: () => Promise<unknown>): unknown },
  { path, configure }: LiveServer,
  clipSeconds = 8,
): Promise<string> {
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
  return url;
}
