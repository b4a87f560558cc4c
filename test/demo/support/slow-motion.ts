/**
 * A script for a viewer who is to get segments from a peer. A segment waits for peers only as long as the buffer allows, and
 * at this rate a busy machine's delays do not use the buffer up.
 */
export const SLOW_MOTION = `addEventListener("loadedmetadata", ({ target }) => (target.playbackRate = 1 / 16), true);`;
