/** Looks up an untrusted key. Returns undefined for inherited properties such as `constructor`. */
export function ownValue<V>(record: Readonly<Record<string, V>>, name: string): V | undefined {
  return Object.hasOwn(record, name) ? record[name] : undefined;
}
