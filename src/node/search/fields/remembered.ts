/** Keeps what each search would otherwise compute again for each field and segment. */
import type { Mapping } from "./mapping.js";

const namesCountMax = 500;
const nameLengthMax = 200;

export function rememberedByName<Value extends object>(
  compute: (mapping: Mapping, name: string) => Value,
): (mapping: Mapping, name: string) => Value {
  const byMapping = new WeakMap<Mapping, Map<string, Value>>();
  return (mapping, name) => {
    let known = byMapping.get(mapping);
    if (known === undefined || known.size >= namesCountMax)
      byMapping.set(mapping, (known = new Map<string, Value>()));
    let value = known.get(name);
    if (value === undefined) {
      value = compute(mapping, name);
      if (name.length <= nameLengthMax) known.set(name, value);
    }
    return value;
  };
}
