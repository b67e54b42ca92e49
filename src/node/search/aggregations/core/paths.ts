/** Paths such as `errors>latency.avg`, which name a number in a bucket. */
import { isScalar } from "../../fields/scalars.js";
import { preview } from "../../request-error.js";
import type { Children, MergeScope, Named, Result } from "./aggregation.js";
import { memberNameOf } from "./buckets.js";
import type { Options } from "./options.js";

export interface Path {
  readonly first: Named;
  /** Reads the number from the result of `first`. Returns NaN if there is none. */
  read(result: Result | undefined, scope: MergeScope): number;
}

/** @throws RequestError */
export function pathOf(text: string, children: Children, options: Options): Path {
  const all = [...children.aggregations, ...children.pipelines];
  const end = text.indexOf(">");
  const [name, key] = end < 0 ? nameAndKeyOf(text, all) : [text.slice(0, end)];
  const first = all.find((one) => one.name === name);
  if (first === undefined) {
    throw options.invalid(`No aggregation found for path [${preview(text)}]; name one inside it`);
  }
  const read = first.body.readerOf?.(key);
  if (read === undefined) {
    throw options.invalid(
      `the path [${preview(text)}] must lead through single buckets to one number, ` +
        "like [errors>latency.avg]",
    );
  }
  const rest = text.slice(end + 1);
  if (end < 0 || (rest === "_count" && first.body.readerOf?.("doc_count") !== undefined)) {
    return { first, read: (result) => numberOf(result && read(result)) };
  }
  const inner = pathOf(rest, first.children, options);
  return {
    first,
    read: (result, scope) => inner.read(result && resultIn(result, inner.first, scope), scope),
  };
}

export function resultIn(bucket: Result, named: Named, scope: MergeScope): Result | undefined {
  return bucket[memberNameOf(named.body.type, named.name, scope)] as Result | undefined;
}

function nameAndKeyOf(text: string, all: readonly Named[]): [name: string, key?: string] {
  const bracket = text.endsWith("]") ? text.indexOf("[") : -1;
  if (bracket >= 0) return [text.slice(0, bracket), text.slice(bracket + 1, -1)];
  if (all.some(({ name }) => name === text)) return [text];
  const name = all.find((one) => text.startsWith(`${one.name}.`))?.name ?? text;
  return [name, text.slice(name.length + 1)];
}

function numberOf(value: unknown): number {
  if (typeof value === "number") return value;
  return isScalar(value) ? Number(String(value)) : NaN;
}

/** For a result whose members are numbers. A path without a key means the first name. */
export function readerOfMembers(
  ...names: readonly [string, ...string[]]
): (key: string | undefined) => ((result: Result) => unknown) | undefined {
  return (key = names[0]) => (names.includes(key) ? (result) => result[key] : undefined);
}
