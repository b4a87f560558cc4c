// Liveness check for the server in this container: exits with 0 if it is alive. The image has no curl.
import { get as getPlain } from "node:http";
import { get as getSecure } from "node:https";

const { RIVULET_SIGNAL_PORT: port = "8787", RIVULET_SIGNAL_TLS_CERT: certificate } = process.env;
const timeoutMs = 4000;

// Like the server: strip the quotes that Docker leaves, and ignore Kubernetes service links.
const [, number = "8787"] = /^\W*(\d+)\W*$/.exec(port) ?? [];
const url = `${certificate ? "https" : "http"}://127.0.0.1:${number}/healthz`;
// The certificate is for the public host name, not for 127.0.0.1.
const options = { timeout: timeoutMs, rejectUnauthorized: false };

const request = (certificate ? getSecure : getPlain)(url, options, (response) => {
  response.resume();
  process.exitCode = response.statusCode === 200 ? 0 : 1;
});
request.on("timeout", () => request.destroy(new Error(`no answer within ${timeoutMs} ms`)));
request.on("error", (error) => {
  console.error(`${url}: ${error.message}`);
  process.exitCode = 1;
});
