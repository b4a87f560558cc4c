/** A padded segment ends in its label, by which a page knows what any player has put into its buffer. */
export interface SegmentLabel {
  readonly title: string;
  readonly kbit: number;
  readonly number: number;
}

export const LABEL_BYTES = 80;

export function labelOf({ title, kbit, number }: SegmentLabel): string {
  return JSON.stringify({ title, kbit, number }).padEnd(LABEL_BYTES);
}

/** Undefined for an init segment. */
export function readLabel(segment: Uint8Array): SegmentLabel | undefined {
  const text = new TextDecoder().decode(segment.subarray(-LABEL_BYTES));
  return text.startsWith('{"title"') ? JSON.parse(text) : undefined;
}
