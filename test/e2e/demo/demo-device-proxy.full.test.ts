import assert from "node:assert/strict";
import { once } from "node:events";
import { after, before, describe, it } from "node:test";
import { WebSocket } from "ws";
import type { Site } from "#demo/server/site.ts";
import { RUN_PATH } from "#demo/src/device/messages.ts";
import { BOTH_WORK, testDevice } from "../../demo/support/device-page.ts";
import { startSmallSite } from "../../demo/support/small-site.ts";
import { makeCertificate } from "../../support/certificate.ts";
import { launchChromium, WITHOUT_GPU } from "../../support/chromium.ts";
import { endSoon } from "../../support/end-soon.ts";
import { nginxCommand } from "../../support/signaling/nginx-proxy.ts";
import { ProxyProcess } from "../../support/signaling/proxy-process.ts";
import { exampleOf } from "../players/support/cdn-stage.ts";

let site: Site;
before(async () => {
  site = await startSmallSite();
});
after(() => site.close().then(endSoon));

describe("the demo's address for a proxy", () => {
  it("says yes twice behind the manual's nginx, with another host name and port", async (t) => {
    const location = exampleOf("Through a proxy or a tunnel", "nginx", "docs/browsers.md").replace(
      "http://127.0.0.1:8480",
      site.deviceUrl,
    );
    const proxy = await ProxyProcess.start({
      protocol: "https",
      configure(folder, port) {
        const { certPath, keyPath } = makeCertificate(folder);
        const tls = `listen 127.0.0.1:${port} ssl; ssl_certificate ${certPath}; ssl_certificate_key ${keyPath};`;
        // Under root, nginx's worker may not write temporary files into the folder.
        return nginxCommand(folder, `server { ${tls} proxy_max_temp_file_size 0; ${location} }`);
      },
    });
    t.after(() => proxy.stop());
    const args = [
      ...WITHOUT_GPU,
      "--ignore-certificate-errors",
      "--host-resolver-rules=MAP tv.example 127.0.0.1",
    ];
    const { browser, close } = await launchChromium({ args });
    t.after(close);
    const page = await browser.newPage();
    const url = proxy.url.replace("127.0.0.1", "tv.example");
    assert.match(await testDevice(page, url), BOTH_WORK);
    assert.equal((await page.goto(`${url}/video.html`))?.status(), 404);
  });

  it("starts a test only for a page of the host that the proxy names", async () => {
    const admits = async (origin: string, headers: Record<string, string>) => {
      const socket = new WebSocket(site.deviceUrl.replace("http", "ws") + RUN_PATH, { origin, headers });
      const isOpen = await once(socket, "open").then(
        () => true,
        () => false,
      );
      socket.terminate();
      return isOpen;
    };
    for (const name of ["Host", "X-Forwarded-Host"]) {
      const headers = { [name]: "tv.example:8443" };
      assert.equal(await admits("https://tv.example:8443", headers), true, name);
      for (const origin of ["https://other.example:8443", "https://tv.example", "null"])
        assert.equal(await admits(origin, headers), false, `${name}, ${origin}`);
    }
  });
});
