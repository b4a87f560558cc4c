import type { IndexedSegment, SegmentIndex } from "#sdk/platform/store/segment-index.ts";

/** One visitor's segment index. */
export function memorySegmentIndex(): SegmentIndex & { readonly segments: Map<string, IndexedSegment> } {
  const segments = new Map<string, IndexedSegment>();
  return {
    segments,
    get: async (key) => segments.get(key),
    ofTitle: async (title) => [...segments.values()].filter((segment) => segment.title === title),
    put: async (segment) => void segments.set(segment.key, segment),
    delete: async (key) => void segments.delete(key),
  };
}
