import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { after, before, describe, it, type TestContext } from "node:test";
import type { RoomOptions, RoomStatus } from "#sdk/room/api.ts";
import { launchChromium } from "../../support/chromium.ts";
import { Coturn } from "../../support/coturn.ts";
import { openRoomStage, type RoomPage, type RoomStage } from "../../support/pages/room-stage.ts";
import { Relay } from "../../support/relay.ts";
import { CliProcess } from "../../support/signaling/cli-process.ts";
import { waitFor } from "../../support/wait-for.ts";
import { cutPair, isConnected, markConnections } from "./support/room-pairs.ts";
import { allConnected, assertHeard, enter, PATIENT, type Visitor } from "./support/room-visit.ts";

function seesLeave(watcher: Visitor, { id }: Visitor): Promise<unknown> {
  return waitFor(watcher.record, {
    ...PATIENT,
    until: ({ leaves }) => leaves.includes(id),
    otherwise: "No leave",
  });
}

function reports(visitor: Visitor, status: RoomStatus): Promise<unknown> {
  return waitFor(visitor.record, {
    ...PATIENT,
    until: ({ statuses }) => statuses.at(-1) === status,
    otherwise: `Not ${status}`,
  });
}

/** For a member whose only way to others is the TURN server, reached over TCP at this port. */
function throughTurn({ secret }: Coturn, port: number): Partial<RoomOptions> {
  const username = String(Math.floor(Date.now() / 1000) + 3600);
  const credential = createHmac("sha1", secret).update(username).digest("base64");
  return {
    iceServers: [{ urls: `turn:127.0.0.1:${port}?transport=tcp`, username, credential }],
    iceTransportPolicy: "relay",
  };
}

// These mostly wait for the room's timeouts, so they run side by side.
describe("a room in trouble", { concurrency: true }, () => {
  let stage: RoomStage;
  before(async () => {
    stage = await openRoomStage();
  });
  after(() => stage?.close());

  /** A page in a browser of its own; `signal` goes to all processes of that browser. */
  async function openDevice(t: TestContext): Promise<{ page: RoomPage; signal(name: NodeJS.Signals): void }> {
    const { browser, close } = await launchChromium();
    // Puppeteer makes a browser the leader of a process group.
    const pid = browser.process()?.pid;
    assert.ok(pid);
    let isStopped = false;
    const signal = (name: NodeJS.Signals) => {
      isStopped = name === "SIGSTOP";
      process.kill(-pid, name);
    };
    t.after(() => {
      if (isStopped) signal("SIGCONT");
      return close();
    });
    return { page: await stage.open({ context: browser.defaultBrowserContext() }), signal };
  }

  it("a member that slept until it was seen to leave is back by itself, and hears once what it missed", async (t) => {
    const device = await openDevice(t);
    const sleeper = await enter(device.page);
    const ann = await enter(await stage.open(), sleeper.link);
    await allConnected(sleeper, ann);
    await ann.say("before");
    await assertHeard(sleeper, ann, ["before"]);

    device.signal("SIGSTOP");
    await ann.say("while it is silent");
    await seesLeave(ann, sleeper);
    await ann.say("while it is gone");
    device.signal("SIGCONT");

    await allConnected(sleeper, ann);
    await ann.say("after");
    await sleeper.say("awake");
    await assertHeard(sleeper, ann, ["before", "while it is silent", "while it is gone", "after"]);
    await assertHeard(ann, sleeper, ["awake"]);
    assert.deepEqual((await ann.record()).leaves, [sleeper.id]);
  });

  it("a member that lost its network is back by itself, and both sides hear once what was said meanwhile", async (t) => {
    const coturn = await Coturn.start("the secret of this test", { addresses: ["127.0.0.1"] });
    t.after(() => coturn.dispose());
    const toTurn = await Relay.open(coturn.port);
    const toServer = await Relay.open(Number(new URL(stage.signalUrl).port));
    t.after(() => Promise.all([toTurn.cut(), toServer.cut()]));
    const home = await enter(await stage.open(), undefined, throughTurn(coturn, coturn.port));
    const phone = await enter(await stage.open(), home.link, {
      ...throughTurn(coturn, toTurn.port),
      signal: `ws://127.0.0.1:${toServer.port}`,
    });
    const bothSay = (text: string) => Promise.all([home.say(text), phone.say(text)]);
    const bothHeard = (...texts: string[]) =>
      Promise.all([assertHeard(home, phone, texts), assertHeard(phone, home, texts)]);
    await allConnected(home, phone);
    await bothSay("before");
    await bothHeard("before");

    await Promise.all([toTurn.cut(), toServer.cut()]);
    await bothSay("while it is silent");
    await Promise.all([seesLeave(home, phone), seesLeave(phone, home)]);
    await bothSay("while it is gone");
    await bothHeard("before");
    await Promise.all([toTurn.mend(), toServer.mend()]);

    await allConnected(home, phone);
    await bothSay("after");
    await bothHeard("before", "while it is silent", "while it is gone", "after");
  });

  it("without the server messages still arrive and a disconnected pair reconnects; a newcomer gets in after the restart", async (t) => {
    let server = await CliProcess.start();
    t.after(() => server.kill());
    const visit = async (link?: string) => {
      const page = await stage.open();
      await markConnections(page);
      return enter(page, link, { signal: server.url });
    };
    const ann = await visit();
    const [ben, cay] = [await visit(ann.link), await visit(ann.link)];
    await allConnected(ann, ben, cay);

    await server.kill();
    for (const each of [ann, ben, cay]) await reports(each, "no-server");
    await ann.say("no server");
    for (const each of [ben, cay]) await assertHeard(each, ann, ["no server"]);
    await cutPair(ann, ben);
    await ann.say("cut");
    await waitFor(() => isConnected(ann, ben), PATIENT);
    await allConnected(ann, ben, cay);

    const newcomer = await visit(ann.link);
    await reports(newcomer, "no-server");
    server = await CliProcess.start("--port", new URL(server.url).port);
    await allConnected(ann, ben, cay, newcomer);
    await ann.say("welcome");
    await assertHeard(newcomer, ann, ["welcome"]);
    for (const each of [ben, cay]) await assertHeard(each, ann, ["no server", "cut", "welcome"]);
    for (const each of [ann, ben, cay]) {
      await reports(each, "joined");
      assert.deepEqual((await each.record()).leaves, []);
    }
  });
});
