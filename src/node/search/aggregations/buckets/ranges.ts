/** `range`, `date_range` and `ip_range`: a bucket for each range, which excludes its end. */
import { objectSteps } from "../../../../common/base/large-json.js";
import { addressOfKey, afterAllKeys, type Key, keyOfNumber } from "../../fields/keys.js";
import { type KeyRange, keysOfNetwork, numberOfKey } from "../../fields/keys.js";
import { preview } from "../../request-error.js";
import type { Aggregation, Children, Context, Result, ShardScope } from "../core/aggregation.js";
import { type Bucket, bucketOf, compareValues, isLeaf, mergeBucket } from "../core/buckets.js";
import { type Groups, groupsOf } from "../core/groups.js";
import { doubleJson, doubleText } from "../core/number-format.js";
import type { Options } from "../core/options.js";
import { dates, numbers, sourceKeys, sourceOf, type SourceUse } from "../core/source.js";
import { perFormat, type ValueFormat } from "../core/value-format.js";
import { rangesCountMax } from "../limits.js";

interface RangeKind {
  readonly use: SourceUse;
  readonly keys: readonly string[];
  readonly rangeOf: (given: Options, format: ValueFormat) => KeyRange;
}

const commonKeys = [...sourceKeys, "ranges", "keyed"];
const rangeKeys = ["key", "from", "to"];
const addressBytes = 16;

export function range(options: Options, context: Context): Aggregation {
  return rangesOf(options.allow(...commonKeys), context, {
    use: numbers,
    keys: rangeKeys,
    rangeOf: (given, format) =>
      boundsOf(given, (bound) =>
        typeof bound === "number" ? keyOfNumber(bound) : format.keyOf(bound),
      ),
  });
}

export function dateRange(options: Options, context: Context): Aggregation {
  return rangesOf(options.allow(...commonKeys, "time_zone"), context, {
    use: dates,
    keys: rangeKeys,
    // Java clients send a time as a double, such as 1.7E12.
    rangeOf: (given, format) =>
      boundsOf(given, (bound) =>
        format.keyOf(typeof bound === "string" ? bound : Math.trunc(Number(String(bound)))),
      ),
  });
}

export function ipRange(options: Options, context: Context): Aggregation {
  return rangesOf(options.allow(...commonKeys), context, {
    use: { kinds: ["ip"] },
    keys: [...rangeKeys, "mask"],
    rangeOf: (given, format) =>
      given.has("mask") ? networkOf(given) : boundsOf(given, (bound) => format.keyOf(bound)),
  });
}

function boundsOf(given: Options, keyOf: ValueFormat["keyOf"]): KeyRange {
  const [from, to] = [given.scalar("from"), given.scalar("to")];
  return {
    from: from === undefined || from === "-Infinity" ? "" : keyOf(from),
    to: to === undefined || to === "Infinity" ? afterAllKeys : keyOf(to),
  };
}

/** Returns whole addresses, because the response shows them. */
function networkOf(given: Options): KeyRange {
  const mask = given.text("mask") ?? "";
  const keys = keysOfNetwork(mask);
  if (keys === undefined) {
    throw given.invalid(`[mask] must be a network such as [10.0.0.0/8], not [${preview(mask)}]`);
  }
  const last = keys.to.slice(0, -1).replace(/\xff+$/, "");
  const after = last.slice(0, -1) + String.fromCharCode(last.charCodeAt(last.length - 1) + 1);
  return {
    from: /^\0*$/.test(keys.from) ? "" : keys.from.padEnd(addressBytes, "\0"),
    to: last === "" ? afterAllKeys : after.padEnd(addressBytes, "\0"),
  };
}

function rangesOf(options: Options, context: Context, kind: RangeKind): Aggregation<Bucket[]> {
  const source = sourceOf(options, context.needs.sources, kind.use);
  const all = options.list("ranges").map((one) => options.inner(one).allow(...kind.keys));
  if (all.length === 0 || all.length > rangesCountMax) {
    throw options.invalid(`[ranges] must have from 1 to ${rangesCountMax} ranges`);
  }
  const isKeyed = options.flag("keyed") === true;
  const children = context.children();
  const keysOf = perFormat((format) =>
    all.map((given, at) => ({ given, at, ...kind.rangeOf(given, format) })),
  );
  return {
    type: options.owner.type,
    evaluate(documents, scope) {
      const field = scope.fieldOf(source);
      // The bounds can have the date format of another index.
      if (!field.format.type.isMapped && source.missing === undefined) return [];
      scope.budget.addBuckets(all.length);
      const groups = groupsOf(documents, field, scope);
      return keysOf(field.format).map((keys) =>
        scope.budget.releasing(() => bucketIn(groups, keys, children, scope)),
      );
    },
    *merge(summaries, scope) {
      const format = scope.formatOf(source);
      scope.budget.addBuckets(all.length);
      const results: [string, Result][] = [];
      for (const { given, at, from, to } of keysOf(format).toSorted(compareRanges)) {
        const [start, end] = [describe("from", from, format), describe("to", to, format)];
        const key = given.text("key") ?? given.text("mask") ?? `${start.text}-${end.text}`;
        scope.budget.addResult(key.length);
        const result = { ...(!isKeyed && { key }), ...start.members, ...end.members };
        const buckets = summaries.map((summary): Bucket => summary[at] ?? [0]);
        results.push([key, yield* mergeBucket(result, children, buckets, scope)]);
      }
      return { buckets: isKeyed ? yield* objectSteps(results) : results.map(([, one]) => one) };
    },
  };
}

function compareRanges(one: KeyRange, other: KeyRange): number {
  return compareValues(one.from, other.from) || compareValues(one.to, other.to);
}

function bucketIn(groups: Groups, keys: KeyRange, children: Children, scope: ShardScope): Bucket {
  const found = groups
    .map((one) => ({ one, span: [one.countBefore(keys.from), one.countBefore(keys.to)] as const }))
    .filter(({ span: [start, end] }) => start < end);
  if (isLeaf(children)) return [found.reduce((sum, { one, span }) => sum + one.countIn(span), 0)];
  const documents = found.flatMap(({ one, span }) => one.split([span]));
  return bucketOf(children, documents, scope);
}

function describe(name: string, key: Key, format: ValueFormat): { text: string; members: Result } {
  if (key === "" || key === afterAllKeys) return { text: "*", members: {} };
  if (format.type.kind === "ip") {
    return { text: addressOfKey(key), members: { [name]: addressOfKey(key) } };
  }
  const value = Number(numberOfKey(key));
  const members: Result = { [name]: doubleJson(value) };
  const text = format.print?.(value);
  if (text !== undefined) members[`${name}_as_string`] = text;
  return { text: text ?? doubleText(value), members };
}
