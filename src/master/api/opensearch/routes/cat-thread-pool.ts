/** `/_cat/thread_pool`: OpenSearch's thread pools for each registered node, without statistics. */
import { globOf } from "../../../../common/base/glob.js";
import { left, Quantity, right, tableRoute } from "../responses/cat-table.js";
import { namesIn } from "../requests/metric-selection.js";
import { listedNodes, type ListedNode, portOf } from "../responses/node-list.js";
import type { ApiRoute } from "../../rest/route.js";
import { hasWaitTime, threadPools, type ThreadPool } from "../responses/thread-pools.js";

interface PoolRow {
  readonly node: ListedNode;
  readonly name: string;
  readonly pool: ThreadPool;
}

export const catThreadPool: ApiRoute = tableRoute<PoolRow>({
  paths: ["/_cat/thread_pool", "/_cat/thread_pool/:thread_pool_patterns"],
  summary: "Thread pools of registered nodes. Statistics are 0, because no node reports them",
  columns: [
    left("node_name nn: node name", ({ node }) => node.id),
    left("node_id id: ID of the node", ({ node }) => node.id),
    left("ephemeral_node_id eid: ID of the process", ({ node }) => node.record?.processUuid ?? "-"),
    left("pid p: process ID", () => 0),
    left("host h: host name", ({ node }) => node.host),
    left("ip i: address", ({ node }) => node.host),
    left("port po: port of the node", ({ node }) => portOf(node)),
    left("name n: name of the pool", ({ name }) => name),
    left("type t: type of the pool", ({ pool }) => pool.type),
    right("active a: busy threads", () => 0),
    right("pool_size psz: threads", () => 0),
    right("queue q: waiting tasks", () => 0),
    right("queue_size qs: maximum number of waiting tasks", ({ pool }) => pool.queue_size),
    right("rejected r: rejected tasks", () => 0),
    right("largest l: highest number of busy threads", () => 0),
    right("completed c: completed tasks", () => 0),
    right("total_wait_time twt: total time of tasks in the queue", ({ pool }) => {
      return hasWaitTime(pool) ? new Quantity("ms", 0) : -1;
    }),
    right("core cr: minimum number of threads", ({ pool }) => pool.core),
    right("max mx: maximum number of threads", ({ pool }) => pool.max),
    right("size sz: fixed number of threads", ({ pool }) => pool.size),
    right("keep_alive ka: time after which an idle thread ends", ({ pool }) => pool.keep_alive),
  ],
  defaultColumns: ["node_name", "name", "active", "queue", "rejected"],
  find: ({ view, query, part }, deps) => {
    const { thread_pool_patterns: requested = "*" } = query;
    const matchers = namesIn(part("thread_pool_patterns") || requested).map(globOf);
    const pools = Object.entries(threadPools).filter(([name]) => {
      return matchers.some((matches) => matches(name));
    });
    const nodes = listedNodes(view, deps).filter(({ record }) => record !== undefined);
    return function* (): Generator<PoolRow, undefined> {
      for (const node of nodes) for (const [name, pool] of pools) yield { node, name, pool };
    };
  },
});
