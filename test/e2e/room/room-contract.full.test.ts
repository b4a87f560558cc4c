import type { RoomOptions } from "#sdk/room/api.ts";
import { newRoomLink } from "#sdk/room/link.ts";
import { joinRoom } from "#sdk/room/node.ts";
import { startSignalingServer } from "#signaling/index.ts";
import { type RoomEnd, type RoomPair, roomContract } from "#test/contracts/room.ts";
import { Coturn } from "#test/support/coturn.ts";
import { launchFirefox } from "#test/support/firefox.ts";
import { isFull } from "#test/support/full.ts";
import { openRoomStage } from "#test/support/pages/room-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

type Kind = "Chromium" | "Firefox" | "Node";

/** `through`: what lies between the two. */
async function openPair(kinds: readonly [Kind, Kind], through?: "TURN" | "a neighbour"): Promise<RoomPair> {
  const stage = await openRoomStage();
  const closers = [stage.close];
  const close = async () => {
    for (const closer of closers.reverse()) await closer();
  };
  const link = newRoomLink();
  let options: RoomOptions = { signal: stage.signalUrl };

  const join = async (kind: Kind, name: string, otherName: string): Promise<RoomEnd> => {
    if (kind === "Node") {
      const room = joinRoom(link, { ...options, state: { name } as Record<string, unknown> });
      closers.push(room.leave);
      const scope = { room, other: "", seen: [] };
      room.on("join", ({ id, state }) => state.name === otherName && Object.assign(scope, { other: id }));
      return (step) => Promise.resolve(step(scope));
    }
    const firefox = kind === "Firefox" ? await launchFirefox() : undefined;
    if (firefox) closers.push(firefox.close);
    const { page, join } = await stage.open(
      firefox ? { context: firefox.browser.defaultBrowserContext() } : {},
    );
    await join(link, { ...options, state: { name } });
    await page.evaluate(`window.scope = { room, other: "", seen: [] };
      room.on("join", ({ id, state }) => { if (state.name === "${otherName}") scope.other = id; }); room.ready`);
    return (step) => page.evaluate(`(${step})(scope)`) as Promise<never>;
  };

  try {
    if (through === "TURN") {
      const coturn = await Coturn.start("the secret of this test's TURN server");
      closers.push(() => coturn.dispose());
      const server = await startSignalingServer({
        port: 0,
        logLevel: "error",
        turnUrls: [coturn.url()],
        turnSecret: coturn.secret,
        turnWithoutTokens: true,
      });
      closers.push(() => server.close());
      options = { signal: server.url, iceTransportPolicy: "relay" };
    }
    const direct = through !== "a neighbour";
    if (!direct) await join("Chromium", "neighbour", "");
    const one = await join(kinds[0], "one", "two");
    // From now on its offers and answers never come about.
    if (!direct)
      await one(() => {
        RTCPeerConnection.prototype.setLocalDescription = () => new Promise(() => {});
      });
    const two = await join(kinds[1], "two", "one");
    for (const end of [one, two]) await waitFor(() => end(({ other }) => other), { seconds: 60 });
    return { ends: [one, two], direct, close };
  } catch (error) {
    await close();
    throw error;
  }
}

if (isFull) roomContract("between Chromium and Firefox", () => openPair(["Chromium", "Firefox"]));
roomContract("between Node and Chromium", () => openPair(["Node", "Chromium"]));
if (isFull) roomContract("between two Nodes", () => openPair(["Node", "Node"]));
if (isFull) roomContract("through a TURN server", () => openPair(["Chromium", "Chromium"], "TURN"));
if (isFull) roomContract("through a neighbour", () => openPair(["Chromium", "Chromium"], "a neighbour"));
