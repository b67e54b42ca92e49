/** A fast 128-bit hash, only for tests: four FNV-1a hashes with different initial values. */

const prime = 0x01000193;

export function textHash(text: string): bigint {
  let [a, b, c, d] = [0x811c9dc5, 0x01000193, 0x9e3779b9, 0x85ebca6b];
  for (let i = 0; i < text.length; i += 1) {
    const unit = text.charCodeAt(i);
    a = Math.imul(a ^ unit, prime);
    b = Math.imul(b ^ unit, prime);
    c = Math.imul(c ^ unit, prime);
    d = Math.imul(d ^ unit, prime);
  }
  return (lanes(a, b) << 64n) | lanes(c, d);
}

function lanes(high: number, low: number): bigint {
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0);
}
