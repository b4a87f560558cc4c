import { shuffle } from "#sdk/base/random.ts";
import { second } from "#sdk/base/time.ts";
import { SimRoom } from "../room/world.ts";
import { percentile } from "../tool/percentile.ts";
import type { Scenario, ScenarioResult, ScenarioRun } from "../tool/scenario.ts";

const SENDERS = 10;
/** Each sender says something once a second. */
const ROUNDS = 30;
const LEAVING_ROUND = 10;
const TEXT = "x".repeat(2000);

/** Ten members send while a fifth of the room drops out silently. A tenth of all pairs cannot connect. */
export async function talkingRoom({ seed, peers, progress }: ScenarioRun): Promise<ScenarioResult> {
  const startedAt = performance.now();
  const world = new SimRoom({ seed });
  const indices = Array.from({ length: peers }, (_, index) => index);
  const pairs = indices.flatMap((one) => indices.slice(0, one).map((other) => [one, other] as const));
  world.cut(shuffle(pairs, world.random).slice(0, pairs.length / 10));
  progress(0, "members join");
  const staying = shuffle(await world.gather(peers), world.random);
  const leaving = staying.splice(0, peers / 5);
  const senders = staying.slice(0, SENDERS);
  const sentBy = (members: typeof staying) => members.reduce((sum, { sentBytes }) => sum + sentBytes, 0);
  const bytesBefore = sentBy(staying);
  let copies = 0;
  for (const member of staying)
    member.onFrame = ({ type }) => {
      if (type === "entry") copies++;
    };

  const leftAt = world.queue.now + LEAVING_ROUND * second;
  const load: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    progress(0.6 + (0.4 * round) / ROUNDS, "they talk");
    if (round === LEAVING_ROUND) for (const member of leaving) member.sleep();
    const before = sentBy(senders);
    for (const sender of senders) {
      void sender.say({ at: world.queue.now, text: TEXT });
      await world.run(second / senders.length);
    }
    load.push((sentBy(senders) - before) / senders.length);
  }
  const bytes = sentBy(staying) - bytesBefore;
  await world.run(15 * second);

  const heard = staying.flatMap(({ heard, id }) =>
    heard.map(({ value, at }) => ({ id, at, sentAt: (value as { at: number }).at })),
  );
  const distinct = new Set(heard.map(({ id, sentAt }) => `${id} ${sentAt}`)).size;
  const due = ROUNDS * senders.length * (staying.length - 1);
  const delays = (isAfter: boolean) =>
    heard.filter(({ sentAt }) => sentAt >= leftAt - second === isAfter).map(({ at, sentAt }) => at - sentAt);
  const seenToLeave = staying.flatMap(({ leaves }) =>
    leaving.map(
      ({ id }) => (leaves.filter((leave) => leave.id === id).at(-1)?.at ?? Number.POSITIVE_INFINITY) - leftAt,
    ),
  );
  const wrongLeaves = staying.flatMap(({ leaves }) =>
    leaves.filter(({ id }) => staying.some((one) => one.id === id)),
  );
  return {
    boundMs: (TEXT.length * second) / (senders[0]?.upBytesPerSecond ?? 1),
    metrics: [
      {
        name: "copies",
        value: copies / due,
        goal: "≤ 1.3",
        meaning: "of each message that reach a member who stays",
      },
      { name: "lost", value: due - distinct, goal: "= 0", meaning: `of ${due} deliveries` },
      {
        name: "repeated",
        value: heard.length - distinct,
        goal: "= 0",
        meaning: "messages that a page got twice",
      },
      {
        name: "lastLeaveSeconds",
        value: percentile([0, ...seenToLeave], 1) / second,
        goal: "≤ 20",
        meaning: "until all members have noticed all dropouts",
      },
      {
        name: "wrongLeaves",
        value: wrongLeaves.length,
        meaning: "times that a member who stays was seen to leave",
      },
      {
        name: "maxNeighbours",
        value: Math.max(...staying.map(({ ends }) => ends.size)),
        goal: "≤ 16",
        meaning: "connections of one member",
      },
      {
        name: "bytesOverPayload",
        value: bytes / (due * TEXT.length),
        meaning: "all frames, upkeep included ÷ the payload",
      },
    ],
    completions: [
      { name: "before", values: delays(false) },
      { name: "as a fifth vanishes, and after", values: delays(true) },
    ],
    load: [{ name: "one sender", values: load }],
    loadEveryMs: second,
    steps: world.queue.happened,
    stepMs: performance.now() - startedAt,
  };
}

export const room: Scenario = {
  name: "room",
  about: "ten members of a room talk while a fifth drops out",
  peers: 200,
  run: talkingRoom,
};
