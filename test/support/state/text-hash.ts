/** A fast 128-bit hash for tests. It joins four 32-bit FNV-1a hashes with different seeds. */

const fnvPrime = 0x01000193;

export function textHash(text: string): bigint {
  let [a, b, c, d] = [0x811c9dc5, 0x01000193, 0x9e3779b9, 0x85ebca6b]; // Arbitrary seeds.
  for (let i = 0; i < text.length; i += 1) {
    const codeUnit = text.charCodeAt(i);
    a = Math.imul(a ^ codeUnit, fnvPrime);
    b = Math.imul(b ^ codeUnit, fnvPrime);
    c = Math.imul(c ^ codeUnit, fnvPrime);
    d = Math.imul(d ^ codeUnit, fnvPrime);
  }
  return (toUint64(a, b) << 64n) | toUint64(c, d);
}

function toUint64(high: number, low: number): bigint {
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0);
}
