/** The kinds in the order of a round: each round begins with another one, so that none profits from its place. */
export function inTurn<Kind>(kinds: readonly Kind[], round: number): Kind[] {
  const first = round % kinds.length;
  return [...kinds.slice(first), ...kinds.slice(0, first)];
}
