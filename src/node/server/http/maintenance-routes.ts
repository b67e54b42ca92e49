/**
 * `_forcemerge` can return the space of deleted documents. Otherwise, it and `_cache/clear` only
 * count copies, because nodes manage their segments and caches.
 */
import { selectionParameters } from "../../../common/rest/index-expressions.js";
import { type ActiveCopy, expunge } from "../changes/expunge.js";
import { countOf, switchOf } from "../requests/options.js";
import type { Route, RouteDeps, RouteRequest, RouteResponse } from "./route.js";

const mergeSwitches = ["only_expunge_deletes", "flush", "primary_only", "wait_for_completion"];
const cacheSwitches = ["query", "fielddata", "request", "file"];

export const maintenanceRoutes: readonly Route[] = [
  {
    methods: ["POST"],
    paths: ["/_forcemerge", "/:index/_forcemerge"],
    permission: "write_documents",
    parameters: [...selectionParameters, ...mergeSwitches, "max_num_segments"],
    respond: forceMerge,
  },
  {
    methods: ["POST"],
    paths: ["/_cache/clear", "/:index/_cache/clear"],
    permission: "write_documents",
    parameters: [...selectionParameters, ...cacheSwitches, "fields", "index"],
    respond: async (request, deps) => {
      for (const name of cacheSwitches) switchOf(name, request.query[name]);
      return { text: JSON.stringify(responseOf(await copiesOf(request, deps, false), [])) };
    },
  },
];

async function forceMerge(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  const { index, query } = request;
  const [expunges = false, flushes = true, isPrimaryOnly = false, waits = true] = mergeSwitches.map(
    (name) => switchOf(name, query[name]),
  );
  const { max_num_segments: segments = "-1" } = query;
  if (segments !== "-1") countOf("max_num_segments", segments);
  const run = async (signal: AbortSignal): Promise<object> => {
    const copies = await copiesOf(request, deps, isPrimaryOnly);
    const rewritten = expunges || segments !== "-1" ? copies.active : [];
    return responseOf(copies, await expunge(deps, rewritten, signal));
  };
  // As in OpenSearch, the work continues if the client disconnects.
  if (waits) return { text: JSON.stringify(await run(deps.stopping)) };
  // A denial must be the response, not the result of a task.
  if (deps.names.limit !== undefined) await copiesOf(request, deps, isPrimaryOnly);
  const { id } = deps.tasks.start({
    action: "indices:admin/forcemerge",
    description:
      `Force-merge indices [${index}], maxSegments[${segments}], ` +
      `onlyExpungeDeletes[${expunges}], flush[${flushes}], primaryOnly[${isPrimaryOnly}]`,
    owner: deps.taskOwner,
    isDetached: true,
    status: () => ({}),
    run,
  });
  return { text: JSON.stringify({ task: id }) };
}

interface Copies {
  /** Includes unassigned copies. */
  readonly total: number;
  readonly active: readonly ActiveCopy[];
}

async function copiesOf(
  { index: expression, query }: RouteRequest,
  { names, view }: RouteDeps,
  isPrimaryOnly: boolean,
): Promise<Copies> {
  const active: ActiveCopy[] = [];
  let total = 0;
  for (const index of await names.select(expression || (query["index"] ?? "_all"), query)) {
    const copiesCount = isPrimaryOnly ? 1 : index.replicasCount + 1;
    for (let shard = 0; shard < index.shardsCount; shard += 1) {
      const primaryId = view.find(index.name)?.primaryOf(shard)?.nodeId;
      const nodeIds = new Set([primaryId ?? [], view.activeNodeIds(index.name, shard)].flat());
      total += copiesCount;
      for (const nodeId of [...nodeIds].slice(0, copiesCount))
        active.push({ index, shard, nodeId });
    }
  }
  return { total, active };
}

function responseOf({ total, active }: Copies, failures: readonly object[]): object {
  const failed = failures.length;
  const counts = { total, successful: active.length - failed, failed };
  return { _shards: failed === 0 ? counts : { ...counts, failures } };
}
