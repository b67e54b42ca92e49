/** Lists the fields that documents have, but the mapping lacks. A field pattern also finds them. */
import type { UnmappedFields } from "../queries/targets.js";
import type { Part } from "./plan.js";

/** With more than `outsidePathsMax` paths outside the mapping, some have no stored columns. */
export function unmappedFieldsOf(parts: readonly Part[], outsidePathsMax: number): UnmappedFields {
  const [outside, others] = [new Set<string>(), new Set<string>()];
  const standIns = new Map<string, UnmappedFields["standIns"][number]>();
  for (const { fields } of parts) {
    const paths = fields.unmappedPaths();
    for (const path of paths.outside.slice(0, outsidePathsMax + 1)) outside.add(path);
    for (const path of paths.others) others.add(path);
    for (const rule of paths.standIns) standIns.set(rule.name, rule);
  }
  if (outside.size <= outsidePathsMax)
    return { names: [...outside, ...others], standIns: [], hasPath: () => false };
  return {
    names: [...others],
    standIns: [...standIns.values()],
    hasPath: (test) => parts.some(({ fields }) => fields.unmappedPaths().outside.some(test)),
  };
}
