/** More downloads than this rarely end during another one. */
const MAX_PERIODS = 16;

/** The time in which any download was running. Those of a page's players share the link, so each alone would show only a part of it. */
export class BusyTime {
  /** Disjoint, and in order. */
  readonly #periods: [start: number, end: number][] = [];

  /** A download of `ms` has ended. Returns the part of that time in which no earlier one ran. */
  add(ms: number, end: number): number {
    const periods = this.#periods;
    const start = end - ms;
    let [from, ownMs] = [start, ms];
    for (const [since, until] of periods.splice(0).slice(-MAX_PERIODS))
      if (until <= start) periods.push([since, until]);
      else [from, ownMs] = [Math.min(from, since), ownMs - (until - Math.max(since, start))];
    periods.push([from, end]);
    return Math.max(0, ownMs);
  }
}
