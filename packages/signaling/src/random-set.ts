import type { Random } from "@rivulet/sdk/protocol";

/**
 * A set from which items are drawn at random, however many it has. An item keeps its own position, because a `Map` from
 * items to positions would take more memory than the rest of a member. An item that is in several such sets has a
 * field for each.
 */
export class RandomSet<Item extends Record<Field, number>, Field extends string = "position"> {
  readonly #items: Item[] = [];
  readonly #field: Field;

  constructor(field = "position" as Field) {
    this.#field = field;
  }

  get size(): number {
    return this.#items.length;
  }

  /** In no particular order. */
  get items(): readonly Item[] {
    return this.#items;
  }

  has(item: Item): boolean {
    return this.#items[item[this.#field]] === item;
  }

  add(item: Item): void {
    if (!this.has(item)) this.#putAt(item, this.#items.length);
  }

  /** The last item takes the place of the deleted one. Returns false when the item was not in the set. */
  delete(item: Item): boolean {
    if (!this.has(item)) return false;
    const last = this.#items.pop();
    if (last !== undefined && last !== item) this.#putAt(last, item[this.#field]);
    return true;
  }

  /**
   * One draw of a series in which each item comes once: a step of a Fisher–Yates shuffle in place, which allocates
   * nothing. `already` is the number of earlier draws in the series, and less than the size.
   */
  draw(already: number, random: Random): Item {
    const position = already + random.below(this.#items.length - already);
    const drawn = this.#items[position];
    const other = this.#items[already];
    if (!drawn || !other) throw new RangeError(`There are only ${this.#items.length} items to draw.`);
    this.#putAt(drawn, already);
    this.#putAt(other, position);
    return drawn;
  }

  #putAt(item: Item, position: number): void {
    this.#items[position] = item;
    (item as Record<Field, number>)[this.#field] = position;
  }
}

/**
 * The numbers below `size` in random order, each drawn when it is asked for: a Fisher–Yates shuffle that remembers
 * only what it moved. Unlike `draw` it can run over several sets as if they were one, and leaves their order as it is.
 */
export function* randomOrder(size: number, random: Random): Generator<number> {
  const moved = new Map<number, number>();
  for (let left = size; left > 0; left--) {
    const at = random.below(left);
    yield moved.get(at) ?? at;
    moved.set(at, moved.get(left - 1) ?? left - 1);
  }
}
