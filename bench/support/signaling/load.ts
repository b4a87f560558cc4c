// A load generator: runs its parent's IPC commands, one at a time.
import { openCrowd } from "./crowd.ts";
import type { Command, LoadResponse, Results } from "./load-commands.ts";
import type { LoadPeer } from "./load-peer.ts";
import { loop, quiet } from "./loops.ts";
import { Tally } from "./tally.ts";

const tally = new Tally();
let peers: LoadPeer[] = [];

async function perform(command: Command): Promise<Results[keyof Results]> {
  switch (command.type) {
    case "open":
      peers = [...peers, ...(await openCrowd(command.crowd, tally))];
      return { opened: peers.length };
    case "loop":
      return await loop(peers, tally, command);
    case "announce-once":
      for (const peer of peers) {
        peer.write(peer.floodFrame());
        // A single burst would fill the server's buffers with what is measured.
        if (peer.waiting > 0) await new Promise((resolve) => setTimeout(resolve, 1));
      }
      await quiet(tally);
      return { relayed: tally.relayed };
    default:
      return command satisfies never;
  }
}

process.on("message", async (command: Command) => {
  let response: LoadResponse;
  try {
    response = { type: "result", result: await perform(command) };
  } catch (error) {
    response = { type: "failure", message: error instanceof Error ? error.message : String(error) };
  }
  process.send?.(response);
});

// Its parent may be killed before it can end what it started.
process.once("disconnect", () => process.exit(1));
