/** Encodes all copies of an index in steps, because one index can have tens of thousands. */
import type { Steps } from "../../../common/base/steps.js";
import { messages } from "../../../common/net/protocol/load.js";
import type { IndexRecord } from "../../../common/model/model.js";
import { toIndexRouting } from "./convert.js";

/** About 1 ms of encoding. */
const copiesPerStepCount = 256;

/** Returns an IndexRoutingTable. A decoder merges concatenated messages and their maps. */
export function* routingTableSteps(record: IndexRecord): Steps<Buffer> {
  const { IndexRoutingTable } = messages;
  if (!hasLongRouting(record)) return IndexRoutingTable.serialize(toIndexRouting(record));
  const shardsCount = shardsPerStep(record);
  const parts = [IndexRoutingTable.serialize({ index_name: record.name })];
  for (let from = 0; from < record.shards.length; from += shardsCount) {
    const part = { ...record, shards: record.shards.slice(from, from + shardsCount) };
    parts.push(IndexRoutingTable.serialize({ shards: toIndexRouting(part).shards ?? {} }));
    yield;
  }
  return Buffer.concat(parts);
}

export function hasLongRouting(record: IndexRecord): boolean {
  return record.shards.length > shardsPerStep(record);
}

function shardsPerStep({ settings }: IndexRecord): number {
  return Math.ceil(copiesPerStepCount / (settings.numberOfReplicas + 1));
}
