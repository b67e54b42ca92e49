/** Scores by BM25, with the constants of OpenSearch. The counts include marked documents. */
import type { Column } from "../blocks/value-column.js";
import { flatStartOf } from "../fields/indexers.js";
import { type Key, keysWithStart } from "../fields/keys.js";
import type { ColumnName } from "../fields/rule.js";
import type { Peers } from "../queries/leaves.js";
import type { Part } from "./plan.js";

const saturation = 1.2;
const lengthShare = 0.75;

export interface Statistics {
  /** The limit of the score for ever more occurrences. */
  readonly weight: number;
  readonly averageLength: number;
}

/** @param groups The weights of the groups add up. The most frequent key of a group counts. */
export function statisticsOf(
  parts: readonly Part[],
  name: ColumnName,
  groups: readonly (readonly Key[])[],
  peers?: Peers,
): Statistics {
  const counts = new Map(groups.flat().map((key) => [key, 0]));
  let [documentsCount, keysCount] = [0, 0];
  for (const { fields, checkTime } of parts) {
    checkTime();
    const column = fields.column(name);
    if (column === undefined) continue;
    documentsCount += column.head.documentsCount;
    keysCount +=
      name.kind === "flat" ? flatKeysCountOf(column, groups[0]?.[0] ?? "") : column.head.keysCount;
    for (const [key, count] of counts)
      counts.set(key, count + (column.keys.find(key)?.number ?? 0));
  }
  let rarity = 0;
  for (const keys of groups) {
    let count = Math.max(...keys.map((key) => counts.get(key) ?? 0));
    if (peers !== undefined)
      count = Math.min(blendedCountOf(parts, peers, keys, count), documentsCount);
    if (count > 0) rarity += Math.log(1 + (documentsCount - count + 0.5) / (count + 0.5));
  }
  return { weight: (saturation + 1) * rarity, averageLength: keysCount / documentsCount || 1 };
}

/** Returns the highest count in the columns. A column with a lower one gets a small penalty. */
function blendedCountOf(
  parts: readonly Part[],
  peers: Peers,
  keys: readonly Key[],
  ownCount: number,
): number {
  const higher = new Set<number>();
  let countMax = Infinity;
  for (const name of peers) {
    let [count, keysCount] = [0, 0];
    for (const { fields, checkTime } of parts) {
      checkTime();
      const column = fields.column(name);
      count += Math.max(...keys.map((key) => column?.keys.find(key)?.number ?? 0));
      keysCount += column?.head.keysCount ?? 0;
    }
    if (count > ownCount) higher.add(count);
    if (count > 0) countMax = Math.min(countMax, keysCount);
  }
  return Math.min(Math.max(ownCount, ...higher) + higher.size, countMax);
}

/** OpenSearch has two fields for a `flat_object`: its values with a path, and those without one. */
function flatKeysCountOf({ head, keys, bytes }: Column, key: Key): number {
  const noPath = flatStartOf("");
  const load = (): number => {
    const [start, end] = keys.ordinalsOf(keysWithStart(noPath));
    let sum = 0;
    for (let ordinal = start; ordinal < end; ordinal++) sum += keys.entryAt(ordinal).number;
    return sum;
  };
  const count = bytes.get(`${head.values[0]} without a path`, load, () => 0);
  return key.startsWith(noPath) ? count : head.keysCount - count;
}

/** `count` is the number of occurrences in a document with `length` words. */
export function scoreOf(
  { weight, averageLength }: Statistics,
  count: number,
  length: number,
): number {
  const damping = saturation * (1 - lengthShare + (lengthShare * length) / averageLength);
  return (weight * count) / (count + damping);
}
