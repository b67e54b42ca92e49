/** Responds to the calls with which masters store and read records, and compare copies. */
import { status } from "@grpc/grpc-js";

import type { CompareCopyRequest__Output } from "../../../common/generated/quidditch/data/CompareCopyRequest.js";
import type { CompareCopyResponse } from "../../../common/generated/quidditch/data/CompareCopyResponse.js";
import { CallError, invalid } from "../call-error.js";
import type { ShardRequests } from "../copies/shard-requests.js";
import type { RecordCalls } from "../network/calls.js";
import { commonPosition, type History } from "./history.js";
import { comparedBytesMax, namedIdsCountMax } from "./limits.js";
import { isConsistent, type ShardLog } from "./shard-log.js";
import type { StoredCopies } from "./stored-copies.js";
import type { StoredCopy } from "./stored-copy.js";

export function recordCallsOf(
  copies: StoredCopies,
  requests: ShardRequests<StoredCopy>,
): RecordCalls {
  return {
    StoreIndex: async (request) => {
      await requests.storeIndex(request);
      return { acknowledged: true };
    },
    DescribeIndex: async ({ index_uuid: uuid, include_record: includesRecord }) => ({
      stored_index: (includesRecord ? await copies.storedIndex(uuid) : undefined) ?? null,
      copies: copies.ofIndex(uuid).map(({ record }) => ({
        shard_id: record.shard,
        node_ids: [...(record.peerNodeIds ?? [])],
      })),
    }),
    CompareCopy: (request) => compareCopy(copies, request),
  };
}

async function compareCopy(
  copies: StoredCopies,
  { index_uuid: uuid, shard_id: shard, other_history: otherText }: CompareCopyRequest__Output,
): Promise<CompareCopyResponse> {
  const log = copies.find(uuid, shard)?.log;
  if (log === undefined) throw new CallError(status.NOT_FOUND, `shard ${uuid}:${shard} not found`);
  const other = otherText === "" ? undefined : parseHistory(otherText);
  // No entry may be trimmed or dropped while it is read.
  return log.exclusively(async () => {
    if (!isConsistent(log.progress)) return {};
    const history = JSON.stringify(log.progress);
    const ids = other && (await idsChangedOnlyIn(log, other));
    if (ids === undefined) return { history };
    return { history, changed_count: ids.length, changed_ids: ids.slice(0, namedIdsCountMax) };
  });
}

/** Returns undefined if a log no longer reaches back far enough, or if the difference is large. */
async function idsChangedOnlyIn(
  log: ShardLog,
  other: History,
): Promise<readonly string[] | undefined> {
  const { end } = log.progress;
  const position = end.position === 0 ? 0 : commonPosition(log.progress, other);
  if (position === undefined) return undefined;
  if (position === end.position) return [];
  return (await log.divergenceAfter(position, comparedBytesMax))?.ids;
}

function parseHistory(text: string): History {
  try {
    const { floor, end, runs } = JSON.parse(text) as History;
    const numbers = [floor.position, end.position, ...runs.map(({ first }) => first)];
    if (numbers.every((number) => Number.isSafeInteger(number))) return { floor, end, runs };
  } catch {
    // The error below also covers a text with another structure.
  }
  throw invalid(
    "other_history is not the history of a copy; take it from a response of CompareCopy",
  );
}
