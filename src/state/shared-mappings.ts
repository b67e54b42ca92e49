/**
 * Keeps equal mappings once in memory. Thousands of indices can come from one template, and each
 * entry of the log contains the whole mapping. Sharing changes no value, so the hash of the state
 * stays the same.
 */

/** A shorter mapping needs less memory than the other fields of its index. */
const lengthMin = 256;
/** Bounds the memory that mappings of deleted indices can occupy here. */
const totalLengthMax = 8 * 1024 * 1024;
/** Bounds the comparisons for one mapping. */
const perLengthCountMax = 16;

interface Known {
  readonly text: string;
  readonly value: unknown;
}

/** Recent mappings by the length of their text. The least recently used come first. */
const recent = new Map<number, Known[]>();
let totalLength = 0;

/** Returns a recent value with the same `text`, or else `value`. */
export function sharedMapping<T>(text: string, value: T): T {
  const { length } = text;
  if (length < lengthMin) return value;
  const others = take(length);
  const at = others.findIndex((one) => one.text === text && typeof one.value === typeof value);
  const [known = { text, value }] = at < 0 ? [] : others.splice(at, 1);
  const kept = [...others, known].slice(-perLengthCountMax);
  recent.set(length, kept);
  totalLength += length * kept.length;
  for (const oldest of recent.keys()) {
    if (totalLength <= totalLengthMax) break;
    const rest = take(oldest);
    if (oldest !== length) continue;
    recent.set(length, rest.slice(-1));
    totalLength += length;
    break;
  }
  return known.value as T;
}

function take(length: number): Known[] {
  const found = recent.get(length) ?? [];
  recent.delete(length);
  totalLength -= length * found.length;
  return found;
}
