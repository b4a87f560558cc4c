import assert from "node:assert/strict";
import { test } from "node:test";
import { assertLightApp, openAppStage, plainBytes } from "#test/e2e/players/support/app-stage.ts";
import { exampleOf, PEERS_MODULE } from "#test/e2e/players/support/cdn-stage.ts";
import { freePort } from "#test/support/free-port.ts";
import { projectWith, release, typeIn } from "#test/support/project.ts";
import { assertMainJob, fileApp, openFileStage } from "./support/file-app.ts";
import { keepRunning } from "./support/running.ts";

const PACKAGES = ["next@16", "react@19", "react-dom@19", "hls.js@1"];
const PLAYER = exampleOf("React", "jsx", "docs/apps.md");
const PLAIN_PLAYER = PLAYER.replace("rivuletHls(rivulet)", "").replace(/^.*rivulet.*\n/gim, "");

const FILE_PAGE = `"use client";
    import { useEffect } from "react";
    import { create, offer } from "../app.js";
    if (typeof window === "undefined") create();
    export default function Page() {
      useEffect(() => {
        const rivulet = create();
        offer(rivulet);
        return () => void rivulet.destroy();
      }, []);
      return <p>Rendered</p>;
    }`;

const videoPage = (player: string) => `import { VideoPlayer } from "../../${player}";
  export default () => <VideoPlayer src="https://cdn.example/video/master.m3u8" />;`;

test("an app that Next.js renders on the server", async (t) => {
  const [fileStage, videoStage] = [await openFileStage(t), await openAppStage(t)];
  const folder = await projectWith(t, [(await release()).sdk, ...PACKAGES], {
    "app.js": fileApp(fileStage),
    "peers.js": videoStage.local(PEERS_MODULE),
    "VideoPlayer.jsx": `"use client";\n${PLAYER}`,
    "PlainPlayer.jsx": `"use client";\n${PLAIN_PLAYER}`,
    "app/layout.js": "export default ({ children }) => <html><body>{children}</body></html>;",
    "app/page.js": FILE_PAGE,
    "app/watch/page.js": videoStage.local(videoPage("VideoPlayer.jsx")),
    "app/plain/page.js": videoStage.local(videoPage("PlainPlayer.jsx")),
  });
  assert.doesNotMatch(await typeIn(folder, "npx next build"), /\[rivulet\]|warning/i);
  assert.equal(fileStage.origin.log.requests("/rivulet.json").length, 0);
  const port = await freePort();
  await keepRunning(t, folder, `npx next start -H 127.0.0.1 -p ${port}`, /Ready/);
  const url = `http://127.0.0.1:${port}`;

  await t.test("fetches from peers and shares files", (step) => assertMainJob(step, fileStage, `${url}/`));

  await t.test(
    "loads the React component's engine only for a peer, and runs it in a worker",
    async (step) => {
      await assertLightApp(step, videoStage, `${url}/watch`, await plainBytes(videoStage, `${url}/plain`));
    },
  );
});
