import { describe, test } from "node:test";
import { type Title, writeTitles } from "#test/support/abr/padded-title.ts";
import { PLAYER_IDS, PLAYERS } from "#test/support/abr/players.ts";
import { compareWithPlain } from "./support/abr-comparison.ts";

const title: Title = { name: "short", kbits: [100, 300], unusedKbit: 8000, segments: 16 };

// abr.full.test.ts has the other situations.
describe("beside a peer, a player shares and chooses as it does alone, below a rendition that its link cannot carry", {
  concurrency: true,
}, () => {
  const folder = writeTitles([title]);
  for (const player of PLAYER_IDS)
    test(PLAYERS[player].name, () =>
      compareWithPlain(folder, player, {
        title,
        kbit: 5 * 300,
        held: [{ title, kbit: 300 }],
        options: { bufferSeconds: 12 },
        change: (viewing) => viewing.setBuffer(64),
        settling: 1,
        compared: 3,
      }),
    );
});
