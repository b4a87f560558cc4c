/** A generated file. */
export interface FileShape {
  readonly path: string;
  readonly sizeBytes: number;
}

/** Bytes [from, to) of the file at a path. */
export interface Sample {
  readonly path: string;
  readonly from: number;
  readonly to: number;
}

/** A share's throughput after the warm-up, bytes per second; times in ms. */
export function warmRate(arrival: {
  readonly warmAt: number;
  readonly warmBytes: number;
  readonly doneAt: number;
  readonly totalBytes: number;
}): number {
  const { warmAt, warmBytes, doneAt, totalBytes } = arrival;
  return doneAt > warmAt ? ((totalBytes - warmBytes) * 1000) / (doneAt - warmAt) : 0;
}

/** Sample ranges in the files, evenly spread over all their bytes, the first and the last among them. */
export function samplesOf(files: readonly FileShape[], count: number, longest: number): Sample[] {
  const total = files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  const offsets = Array.from({ length: count }, (_, at) =>
    Math.floor((at * (total - 1)) / Math.max(1, count - 1)),
  );
  const samples: Sample[] = [];
  let start = 0;
  for (const { path, sizeBytes } of files) {
    while (offsets[0] !== undefined && offsets[0] < start + sizeBytes) {
      const from = Math.max(0, Math.min(Number(offsets.shift()) - start, sizeBytes - longest));
      samples.push({ path, from, to: Math.min(sizeBytes, from + longest) });
    }
    start += sizeBytes;
  }
  return samples;
}

/** How many files, by path and size, are in only one of the two lists. */
export function treeDifferences(wanted: readonly FileShape[], got: readonly FileShape[]): number {
  const name = ({ path, sizeBytes }: FileShape) => `${sizeBytes} ${path}`;
  const there = new Set(got.map(name));
  const expected = new Set(wanted.map(name));
  const missing = wanted.filter((file) => !there.has(name(file))).length;
  const unknown = got.filter((file) => !expected.has(name(file))).length;
  // A duplicate counts as a difference.
  return missing + unknown + got.length - there.size;
}
