import assert from "node:assert/strict";
import type { MemberId, RoomOptions } from "#sdk/room/api.ts";
import type { RoomPage } from "../../../support/pages/room-stage.ts";
import { waitFor } from "../../../support/wait-for.ts";

/** Long enough for the room's own timeouts on a busy machine. */
export const PATIENT = { seconds: 90 };

export interface Visitor extends RoomPage {
  readonly link: string;
  readonly id: MemberId;
  readonly key: string;
}

/** Has a page join this room, or a new one. */
export async function enter(page: RoomPage, link?: string, options?: Partial<RoomOptions>): Promise<Visitor> {
  return { ...page, ...(await page.join(link, options)) };
}

/** Waits until each has exactly the others as members, by the ids and keys they joined with, and directly. */
export async function allConnected(...visitors: Visitor[]): Promise<void> {
  for (const visitor of visitors) {
    const others = visitors.filter((other) => other !== visitor);
    await waitFor(visitor.members, {
      ...PATIENT,
      until: (members) =>
        members.length === others.length &&
        others.every((other) =>
          members.some(({ id, key, direct }) => direct && id === other.id && key === other.key),
        ),
      otherwise: `Not connected to ${others.map(({ id }) => id)}`,
    });
  }
}

/** Waits for the last of the values; then they must be all that came from the speaker, in order. */
export async function assertHeard(
  listener: RoomPage,
  speaker: Pick<Visitor, "id">,
  values: readonly string[],
): Promise<void> {
  const heard = await waitFor(
    async () =>
      (await listener.record()).messages.filter(({ from }) => from === speaker.id).map(({ value }) => value),
    {
      ...PATIENT,
      until: (heard) => heard.includes(values.at(-1)),
      otherwise: `Not heard "${values.at(-1)}"`,
    },
  );
  assert.deepEqual(heard, values);
}
