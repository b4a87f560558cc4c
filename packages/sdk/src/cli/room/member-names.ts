import { someOf } from "../../base/names.ts";
import { fold } from "../../base/text-search.ts";
import { badOption } from "../../platform/option-rules.ts";
import type { Member, MemberId, Room } from "../../room/api.ts";

export const MAX_NAME_LENGTH = 32;
/** So many who left get their number again when they come back. */
const MAX_REMEMBERED = 1024;

/**
 * Calls members `ann#2`: the name that they chose, and a number that this terminal gives them. A part of the id would not
 * do, since a member can try keys until it has the same digits as another.
 */
export class MemberNames {
  readonly #room: Pick<Room, "members">;
  readonly #numbers = new Map<MemberId, number>();
  #lastNumber = 0;

  constructor(room: Pick<Room, "members">) {
    this.#room = room;
  }

  of(member: Pick<Member, "id" | "state">): string {
    return `${nameOf(member)}#${this.#numberOf(member.id)}`;
  }

  ofId(id: MemberId): string {
    return this.of(this.#room.members.get(id) ?? { id, state: {} });
  }

  /**
   * Who is meant by `ann`, `ann#2` or `#2`, in any case. Accents count only where they tell members apart.
   * @throws RivuletError `bad-option` unless that is exactly one member.
   */
  find(text: string): Member {
    const [name = "", number] = text.split("#");
    const called = (key: (name: string) => string): Member[] =>
      [...this.#room.members.values()].filter(
        (member) =>
          (name === "" || key(name) === key(nameOf(member))) &&
          (number === undefined || number === `${this.#numberOf(member.id)}`),
      );
    const exact = called((given) => given.normalize().toLowerCase());
    const found = exact.length > 0 ? exact : called(fold);
    const [member, another] = found;
    if (!member) throw badOption(`Nobody here is called ${text}; /who lists them.`);
    if (another) throw badOption(`The name is ambiguous: ${someOf(found.map((one) => this.of(one)))}.`);
    return member;
  }

  #numberOf(id: MemberId): number {
    const number = this.#numbers.get(id) ?? ++this.#lastNumber;
    const { members } = this.#room;
    for (const old of this.#numbers.keys()) {
      if (this.#numbers.size <= members.size + MAX_REMEMBERED) break;
      if (!members.has(old)) this.#numbers.delete(old);
    }
    this.#numbers.set(id, number);
    return number;
  }
}

/** All but letters, digits and emoji, and the letters that look like a space. */
const NOT_IN_NAMES = /(?:[^\p{L}\p{M}\p{N}\p{Extended_Pictographic}.'-]|\p{Default_Ignorable_Code_Point})+/gu;

/** One word, so that it can be typed, and cannot pass for a number or for the rest of a line. */
export function nameOf({ state: { name } }: Pick<Member, "state">): string {
  const given = typeof name === "string" ? name.slice(0, MAX_NAME_LENGTH) : "";
  return given.replace(NOT_IN_NAMES, " ").trim().replaceAll(" ", "_") || "guest";
}
