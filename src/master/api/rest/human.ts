/**
 * Implements the query parameter `human`, which adds readable sizes and durations to a response.
 * For example, it inserts `size` before `size_in_bytes`.
 */
import { isJsonObject } from "../../../common/base/canonical-json.js";
import { objectOf } from "../../../common/base/large-json.js";
import { LazyJson, withoutRuns, type Member, type Step } from "../../../common/rest/lazy-json.js";
import { durationText, sizeText } from "../../../common/rest/units.js";

export function withReadable(value: unknown): unknown {
  if (value instanceof LazyJson) return new LazyJson(value.brackets, readableSteps(value));
  if (Array.isArray(value)) return value.map(withReadable);
  if (!isJsonObject(value)) return value;
  return objectOf(Object.entries(value).flatMap(readableMembers));
}

function* readableSteps({ brackets, members }: LazyJson): Generator<Step, undefined> {
  for (const step of withoutRuns(members)) {
    if (step === undefined) yield undefined;
    else if (brackets === "[]") yield ["", withReadable(step[1])];
    else yield* readableMembers(step);
  }
}

/**
 * Returns a JSON property, preceded by its readable form if it has one. OpenSearch adds no readable
 * forms below `cluster_state_stats`.
 */
function readableMembers([name, value]: Member): readonly Member[] {
  if (name === "cluster_state_stats") return [[name, value]];
  const readable = typeof value === "number" ? readableMember(name, value) : undefined;
  const member: Member = [name, withReadable(value)];
  return readable === undefined ? [member] : [readable, member];
}

/** Irregular names of readable forms. Undefined means that the property has no such form. */
const exceptions: ReadonlyMap<string, string | undefined> = new Map([
  ["fixed_bit_set_memory_in_bytes", "fixed_bit_set"],
  ["io_time_in_millis", undefined],
]);

function readableMember(name: string, value: number): Member | undefined {
  // For this field, OpenSearch puts the readable form under the name with `_in_bytes`.
  if (name === "total_indexing_buffer") return [`${name}_in_bytes`, sizeText(value)];
  const [, baseName, unit] = /^(.+?)(?:_in)?_(bytes|millis|nanos)$/.exec(name) ?? [];
  if (baseName === undefined || (unit === "nanos" && !name.endsWith("_in_nanos"))) return undefined;
  const readableName = exceptions.has(name) ? exceptions.get(name) : baseName;
  if (readableName === undefined) return undefined;
  if (unit === "bytes") return [readableName, sizeText(value)];
  const isTime = baseName === "start_time" || baseName === "stop_time";
  if (isTime) return [readableName, new Date(value).toISOString()];
  return [readableName, durationText(unit === "nanos" ? value / 1e6 : value)];
}
