/**
 * Tells when the copies of a restarted node are in use again, so that the next node may restart.
 * After that moment, the result never changes, also if the masters are down.
 */
import type { AssembledNode } from "../../library/assembly.js";
import type { ShardName } from "../../library/routing/shard-calls.js";

type Node = Pick<AssembledNode, "view"> & {
  readonly handle: Pick<AssembledNode["handle"], "nodeId">;
  readonly barrier: Pick<AssembledNode["barrier"], "onThisNode">;
  readonly copies: { all(): readonly { readonly record: CopyName }[] };
};

type CopyName = Omit<ShardName, "waitMs">;

export class ReturnedCopies {
  readonly #node: Node;
  #areBack = false;

  constructor(node: Node) {
    this.#node = node;
  }

  /** Returns undefined if all are back. Must not be called before the registration. */
  async whyNotBack(): Promise<string | undefined> {
    if (this.#areBack) return undefined;
    const { view, barrier, copies, handle } = this.#node;
    await barrier.onThisNode();
    if (view.nodes.get(handle.nodeId)?.isHealthy !== true) {
      return "the masters do not list this node as healthy yet";
    }
    const { record } = copies.all().find((copy) => this.#isAwaited(copy.record)) ?? {};
    if (record !== undefined) {
      return `the copy of [${record.indexName}][${record.shard}] on this node is not started; see quidditch-admin shard explain`;
    }
    this.#areBack = true;
    return undefined;
  }

  /** Without an active copy elsewhere, no other restart can harm the shard, and none can fill it. */
  #isAwaited({ indexName, indexUuid, shard }: CopyName): boolean {
    const { view, handle } = this.#node;
    const index = view.indices.get(indexName);
    if (index?.uuid !== indexUuid || index.state === "closed") return false;
    const nodeIds = view.activeNodeIds(indexName, shard);
    const lacksCopy = nodeIds.length > 0 && nodeIds.length <= index.replicasCount;
    return lacksCopy && !nodeIds.includes(handle.nodeId);
  }
}
