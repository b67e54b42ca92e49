/** A shard that is removed when the running test ends. */
import { expect, onTestFinished } from "vitest";
import type { IndexRules } from "../../../../src/node/search/fields/index-rules.js";
import { LocalShard } from "../../../support/node/local-shard.js";

export function openShard(rules: Partial<IndexRules> = {}, storeFormat = 2): LocalShard {
  const shard = new LocalShard(rules, storeFormat);
  onTestFinished(() => {
    shard.remove();
  });
  return shard;
}

/** Writes one document for each value of the field `a`. Its position is its ID. */
export function withValues(shard: LocalShard, values: readonly unknown[]): LocalShard {
  for (const [at, a] of values.entries()) expect(shard.write(String(at), { a })).toBe("written");
  return shard;
}

/** Returns rules that map the field `a`. */
export function declaring(a: object): Pick<IndexRules, "mapping"> {
  return { mapping: { properties: { a } } };
}
