/** Opens and closes a point in time on the primary of each shard of some indices. */
import { assertDefined } from "../../../common/base/assert.js";
import { forEachLimited } from "../../../common/host/for-each-limited.js";
import { RestError } from "../../../common/rest/errors.js";
import { searchedShardsCountMax } from "../limits.js";
import type { PointName } from "../points/commands.js";
import type { SearchedIndex } from "../requests/index-names.js";
import { type SearchDeps, type SearchedShard, shardsOf } from "../requests/searches.js";
import { sendCommand } from "../requests/shard-requests.js";

export interface PointShard extends SearchedShard {
  readonly point: PointName;
}

export interface PointOptions {
  readonly owner: string;
  readonly keepAliveMs: number;
}

/**
 * Each point has all writes that were acknowledged before this call, and none that can be lost.
 *
 * @throws RestError unless all shards have a point
 */
export async function openPoints(
  deps: SearchDeps,
  indices: readonly SearchedIndex[],
  { owner, keepAliveMs }: PointOptions,
): Promise<PointShard[]> {
  const opened: PointShard[] = [];
  const errors: RestError[] = [];
  await forEachLimited(shardsOf(indices).entries(), searchedShardsCountMax, async ([at, shard]) => {
    if (errors.length > 0) return;
    const reply = await sendCommand(deps, shard, { is: "open", owner, keepAliveMs });
    if (reply instanceof RestError) errors.push(reply);
    else {
      const id = assertDefined(reply.ids?.[0], "a new point has an ID");
      opened[at] = { ...shard, point: { id, owner } };
    }
  });
  if (errors[0] === undefined) return opened;
  await closePoints(deps, Object.values(opened));
  throw errors[0];
}

/** Returns the number of closed points. Points on unreachable nodes expire. */
export async function closePoints(
  deps: SearchDeps,
  shards: readonly PointShard[],
): Promise<number> {
  let count = 0;
  await forEachLimited(shards, searchedShardsCountMax, async (shard) => {
    const reply = await sendCommand(deps, shard, { is: "close", ...shard.point });
    if (!(reply instanceof RestError)) count++;
  });
  return count;
}
