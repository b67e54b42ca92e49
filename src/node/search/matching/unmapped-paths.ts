/** Lists the fields that documents have, but the mapping lacks. A field pattern also finds them. */
import { pathsOf } from "../blocks/segment-fields.js";
import type { Mapping } from "../fields/mapping.js";
import { isUnmapped } from "../queries/targets.js";
import type { Part } from "./plan.js";

const bytesPerPath = 40;

export function unmappedPathsOf(parts: readonly Part[], mapping: Mapping): string[] {
  const bytesOf = (paths: readonly string[]): number =>
    paths.reduce((sum, { length }) => sum + length + bytesPerPath, 0);
  const all = parts.flatMap((part) => {
    const load = (): string[] => unmappedPathsIn(part, mapping);
    return part.marked.segment.bytes.get(`unmapped ${mapping.digest}`, load, bytesOf);
  });
  return [...new Set(all)];
}

function unmappedPathsIn({ marked, checkTime }: Part, mapping: Mapping): string[] {
  const paths: string[] = [];
  for (const [path, samples] of pathsOf(marked.segment)) {
    checkTime();
    const hasValues = samples.some(([shape]) => shape !== "object");
    if (hasValues && isUnmapped(mapping.fieldAt(path))) paths.push(path);
  }
  return paths;
}
