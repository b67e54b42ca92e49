/** The options `include` and `exclude` of terms: a list, a regular expression or a partition. */
import { isJsonObject } from "../../../../common/base/canonical-json.js";
import { remainder } from "../../../../common/dates/zoned-time.js";
import { type Key, numberOfKey, textOfKey } from "../../fields/keys.js";
import { regexpPatternOf } from "../../patterns/regexp.js";
import { scalarOf } from "../../queries/syntax.js";
import { mixed, murmurOf } from "../core/hashes.js";
import type { Options } from "../core/options.js";
import { hasNumbers } from "../core/source.js";
import { perFormat, type ValueFormat } from "../core/value-format.js";

type TermFilter = (format: ValueFormat) => (key: Key) => boolean;

/** With this seed, the partitions have the same terms as in OpenSearch. */
const partitionSeed = 31;
const bits = new DataView(new ArrayBuffer(8));

/** @throws RequestError, and so does the result */
export function termFilterOf(options: Options): TermFilter {
  const [include, exclude] = [matcherOf(options, "include"), matcherOf(options, "exclude")];
  return perFormat((format) => {
    const [isIncluded, isExcluded] = [include?.(format), exclude?.(format)];
    return (key) => isIncluded?.(key) !== false && isExcluded?.(key) !== true;
  });
}

function matcherOf(options: Options, name: string): TermFilter | undefined {
  const given = options.json[name];
  if (isJsonObject(given) && name === "include") return partitionOf(options.inner(given));
  if (Array.isArray(given)) {
    const values = options.list(name).map((value) => scalarOf(name, value));
    return (format) => {
      const keys = new Set(values.map((value) => format.keyOf(value)));
      return (key) => keys.has(key);
    };
  }
  const pattern = options.text(name);
  if (pattern === undefined) return undefined;
  return ({ type }) => {
    if (type.kind !== "keyword") {
      throw options.invalid(
        `[${name}] can be a regular expression only for keywords; use an array`,
      );
    }
    const { matches } = regexpPatternOf(pattern, { budget: options.owner.counts });
    return (key) => matches(textOfKey(key));
  };
}

function partitionOf(options: Options): TermFilter {
  options.allow("partition", "num_partitions");
  const [partition, count] = [
    options.integer("partition", 0),
    options.integer("num_partitions", 1),
  ];
  if (partition === undefined || count === undefined || partition >= count) {
    throw options.invalid("[include] needs [num_partitions], and a lower [partition]");
  }
  return ({ type }) => {
    if (!hasNumbers(type)) {
      return (key) => remainder(murmurOf(key, partitionSeed), count) === partition;
    }
    return (key) => remainder(Number(mixed(integerOf(key)) % BigInt(count)), count) === partition;
  };
}

/** Does not depend on the type of the field, which can differ between indices. */
function integerOf(key: Key): bigint {
  const value = numberOfKey(key);
  if (typeof value === "bigint" || Number.isInteger(value)) return BigInt(value);
  bits.setFloat64(0, value);
  return bits.getBigInt64(0);
}
