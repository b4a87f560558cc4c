/**
 * Unit tests share processes. A test file that imports this has one to itself: it changes what all of a
 * process share and cannot put it back, or measures it.
 */
export {};
