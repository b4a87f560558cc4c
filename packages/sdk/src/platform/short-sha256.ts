const BLOCK_BYTES = 64;

/**
 * SHA-256 (FIPS 180-4) of up to 55 bytes, which fit in one block. It makes a peer id where there is no Web Crypto, in a fraction
 * of the script size of `syncSha256`.
 */
export function shortSha256(bytes: Uint8Array): Uint8Array {
  const primes: number[] = [];
  for (let n = 2; primes.length < 64; n++) if (primes.every((prime) => n % prime)) primes.push(n);
  const initial = primes.slice(0, 8).map((prime) => fractionOf(Math.sqrt(prime)));

  const block = new Uint8Array(BLOCK_BYTES);
  block.set([...bytes, 0x80]);
  const view = new DataView(block.buffer);
  view.setUint32(BLOCK_BYTES - 4, 8 * bytes.length);

  const words: number[] = [];
  const word = (at: number) => words[at] ?? 0;
  let state = initial;
  for (const [t, prime] of primes.entries()) {
    const [x, y] = [word(t - 15), word(t - 2)];
    const scheduled =
      word(t - 16) + (mix(x, 7, 18) ^ (x >>> 3)) + word(t - 7) + (mix(y, 17, 19) ^ (y >>> 10));
    words[t] = t < 16 ? view.getInt32(4 * t) : scheduled | 0;
    const [a = 0, b = 0, c = 0, d = 0, e = 0, f = 0, g = 0, h = 0] = state;
    const t1 = h + mix(e, 6, 11, 25) + ((e & f) ^ (~e & g)) + fractionOf(Math.cbrt(prime)) + word(t);
    const t2 = mix(a, 2, 13, 22) + ((a & b) ^ (a & c) ^ (b & c));
    state = [(t1 + t2) | 0, a, b, c, (d + t1) | 0, e, f, g];
  }
  for (const [at, value] of state.entries()) view.setInt32(4 * at, value + (initial[at] ?? 0));
  return block.slice(0, 32);
}

/** The first 32 bits after the point. */
function fractionOf(root: number): number {
  return ((root % 1) * 2 ** 32) | 0;
}

/** The XOR of a word's right rotations. */
function mix(word: number, ...rotations: number[]): number {
  return rotations.reduce((mixed, bits) => mixed ^ ((word >>> bits) | (word << (32 - bits))), 0);
}
