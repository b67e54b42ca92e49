/** Describes the aggregations of a response in lines. The recording has only their digests. */
import { hash } from "node:crypto";
import { isJsonNumber } from "../../../../src/common/base/exact-number.js";
import { LocalIndex } from "../../../support/node/local-index.js";
import { caseOf, types } from "./cases.js";

export const recordedSeeds: readonly number[] = [1, 2, 3, 4, 5];
export const recordingUrl: URL = new URL("./digests.txt", import.meta.url);

/** Integers keep all their digits, and other numbers nine. */
export function linesOf(value: unknown, path = ""): string[] {
  if (isJsonNumber(value)) {
    const number = Number(String(value));
    if (/^-?\d+$/.test(String(value))) return [`${path} ${String(value)}`];
    return [`${path} ${Number.isInteger(number) ? number : Number(number.toPrecision(9))}`];
  }
  if (typeof value !== "object" || value === null) return [`${path} ${JSON.stringify(value)}`];
  const members = Object.entries(value).filter(([name]) => name !== "_index");
  // OpenSearch adds an empty `meta` to a filter that it has simplified.
  if (members.length === 0 && path.endsWith("/meta")) return [];
  return [path, ...members.flatMap(([name, one]) => linesOf(one, `${path}/${name}`))].sort();
}

export function digestOf(lines: readonly string[]): string {
  return hash("sha256", lines.join("\n")).slice(0, 6);
}

export async function ownLinesOf(seed: number, shardsCount: number): Promise<string[][]> {
  const { sources, searches } = caseOf(seed);
  const index = new LocalIndex(shardsCount, types).load(sources);
  try {
    const all: string[][] = [];
    for (const body of searches) all.push(linesOf(await index.aggregate(body, { typed_keys: "" })));
    return all;
  } finally {
    index.remove();
  }
}
