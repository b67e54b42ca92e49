/**
 * Reads the history of shard copies, such as their moves, for the API. The state numbers the
 * records consecutively (`seq`), keeps a limited number of them, and overwrites the oldest.
 */
import { type ClusterState, moveKey, type MoveRecord } from "../../../common/model/model.js";
import { limits as stateLimits } from "../../../common/model/limits.js";
import { limits } from "../limits.js";

export interface ShardMoves {
  /** Newest first. */
  readonly moves: readonly MoveRecord[];
  /** Reason why older records are missing, or `no` if the list is complete. */
  readonly truncated: "no" | "overwritten" | "limit";
}

export interface MovePage {
  /** Oldest first. */
  readonly moves: readonly MoveRecord[];
  /** True if requested records that precede this page may have been overwritten. */
  readonly truncated: boolean;
  /** Cursor of the next page, or 0 if there are no more records now. */
  readonly nextCursor: number;
}

export function movesOfShard(
  state: ClusterState,
  ref: { readonly indexName: string; readonly shard: number },
  countMax: number,
): ShardMoves | undefined {
  const shard = state.indices.get(ref.indexName)?.shards[ref.shard];
  if (shard === undefined) return undefined;
  const moves: MoveRecord[] = [];
  const pageSize = Math.min(countMax, limits.movesPerPageCountMax);
  let seq = shard.lastMoveSeq;
  while (seq > 0) {
    if (moves.length >= pageSize) return { moves, truncated: "limit" };
    const move = moveOf(state, seq);
    if (move === undefined) return { moves, truncated: "overwritten" };
    moves.push(move);
    seq = move.previous;
  }
  return { moves, truncated: "no" };
}

/**
 * Returns the records that are newer than a state version, up to `countMax` per page. For the first
 * page, `cursor` is 0.
 */
export function movesSince(
  state: ClusterState,
  version: number,
  countMax: number,
  cursor = 0,
): MovePage {
  const oldest = Math.max(1, state.lastMoveSeq - stateLimits.moveRecordsCountMax + 1);
  const first = cursor > 0 ? cursor : firstSeqAfter(state, version, oldest);
  const pageSize = Math.min(countMax, limits.movesPerPageCountMax);
  const moves: MoveRecord[] = [];
  let seq = Math.max(first, oldest);
  for (; seq <= state.lastMoveSeq && moves.length < pageSize; seq += 1) {
    const move = moveOf(state, seq);
    if (move !== undefined) moves.push(move);
  }
  const truncated = cursor > 0 ? cursor < oldest : mayBeOverwritten(state, version, oldest);
  return { moves, truncated, nextCursor: seq <= state.lastMoveSeq ? seq : 0 };
}

/**
 * Finds the first move after `version` by binary search, because versions grow with the sequence
 * numbers.
 */
function firstSeqAfter(state: ClusterState, version: number, oldest: number): number {
  let low = oldest;
  let high = state.lastMoveSeq + 1;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    const move = moveOf(state, middle);
    if (move !== undefined && move.version > version) high = middle;
    else low = middle + 1;
  }
  return low;
}

function mayBeOverwritten(state: ClusterState, version: number, oldest: number): boolean {
  if (oldest === 1) return false;
  const move = moveOf(state, oldest);
  return move === undefined || move.version > version;
}

function moveOf(state: ClusterState, seq: number): MoveRecord | undefined {
  const move = state.moves.get(moveKey(seq));
  return move?.seq === seq ? move : undefined;
}
