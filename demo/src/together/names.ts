import { lineOf } from "./fields.ts";

export const NAME_LENGTH = 40;
const STORED_AS = "rivulet-demo-name";
const MOODS = ["Calm", "Swift", "Merry", "Bold", "Quiet", "Keen", "Lucky", "Sunny", "Wise", "Brisk"];
const ANIMALS = ["Otter", "Heron", "Trout", "Newt", "Swan", "Crane", "Pike", "Frog", "Teal", "Mink"];

export function nameOf({ state }: { readonly state: { readonly name?: unknown } }): string {
  return lineOf(state.name, NAME_LENGTH) || "Guest";
}

export function initialsOf(name: string): string {
  const letters = name.split(" ").flatMap((word) => word.match(/[\p{L}\p{N}]/u) ?? []);
  return letters.slice(0, 2).join("").toUpperCase() || ([...name][0] ?? "");
}

/** The name that was typed on an earlier visit, or an invented one: no form stands before the room. */
export function firstName(): string {
  const invented = [MOODS, ANIMALS].map((words) => words[Math.floor(Math.random() * words.length)]).join(" ");
  try {
    return lineOf(localStorage.getItem(STORED_AS), NAME_LENGTH) || invented;
  } catch {
    return invented;
  }
}

export function rememberName(name: string): void {
  try {
    localStorage.setItem(STORED_AS, name);
  } catch {
    // Storage is blocked: the name lasts for this visit.
  }
}
