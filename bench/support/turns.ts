/** The order of a round. It rotates, so that no kind benefits from its position. */
export function inTurn<Kind>(kinds: readonly Kind[], round: number): Kind[] {
  const first = round % kinds.length;
  return [...kinds.slice(first), ...kinds.slice(0, first)];
}
