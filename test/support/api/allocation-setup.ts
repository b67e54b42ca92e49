/**
 * Commits nodes, indices and shard copies to a `FakeControlPlane` (the cluster state without Raft).
 * For API tests. A `slot` is the number of a copy within its shard. The initial primary has slot 0.
 */
import { assertDefined } from "../../../src/common/base/assert.js";
import type { Assignment } from "../../../src/master/state/commands/shard-assign.js";
import type { Command } from "../../../src/master/state/commands.js";
import type { NodeVerdict } from "../../../src/master/state/commands/nodes.js";
import type {
  IndexSettings,
  ShardCopy,
  ShardRecord,
  ShardRef,
} from "../../../src/common/model/model.js";
import { indexCreate, nodeRegister } from "../state/commands.js";
import type { PartialAssignment } from "../state/state-fixture.js";
import type { FakeControlPlane } from "../fake-control-plane.js";

/** The epoch is the leader's Raft term. Shard commands with epoch 0 are valid in any term. */
const anyEpoch = 0;
/** Node verdicts require the current epoch, which is 1 in a new `FakeControlPlane`. */
const initialEpoch = 1;

/** Each method that takes the `name` of an index acts on shard 0 of that index. */
export class AllocationSetup {
  readonly #controlPlane: FakeControlPlane;
  #allocationIdsCount = 0;

  constructor(controlPlane: FakeControlPlane) {
    this.#controlPlane = controlPlane;
  }

  /** Fails if the state machine rejects a command. */
  commit(...commands: readonly Command[]): void {
    for (const command of commands) this.#controlPlane.accept(command);
  }

  /** Registers data nodes, each on a separate host. */
  registerNodes(...nodeIds: readonly string[]): void {
    const registeredCount = this.#controlPlane.state.nodes.size;
    for (const [position, nodeId] of nodeIds.entries()) {
      const bindAddr = `10.0.0.${String(registeredCount + position + 1)}`;
      this.commit(nodeRegister(nodeId, { bindAddr }));
    }
  }

  /** Creates an index, and starts the copies of shard 0. The primary is on the first node. */
  createStartedIndex(
    name: string,
    nodeIds: readonly string[],
    settings: Partial<IndexSettings> = {},
  ): void {
    this.commit(indexCreate(name, { numberOfReplicas: nodeIds.length - 1, ...settings }));
    for (const [slot, nodeId] of nodeIds.entries()) {
      this.assign(name, slot, nodeId);
      this.start(name, slot);
    }
  }

  startPrimary(name: string, nodeId = "n1"): void {
    this.assign(name, 0, nodeId);
    this.start(name, 0);
  }

  assign(name: string, slot: number, nodeId: string): void {
    const source = slot === 0 ? "empty" : "peer"; // A replica recovers from the primary.
    this.#commitAssignment(name, {
      action: "assign",
      slot,
      nodeId,
      allocationId: this.#newAllocationId(),
      source,
    });
  }

  /** Reports the copy in `slot` as started, as a data node does after a recovery. */
  start(name: string, slot: number): void {
    const { primaryTerm } = this.shard(name);
    const { allocationId } = this.copy(name, slot);
    const item = { ...this.#refOf(name), allocationId, primaryTerm };
    this.commit({ kind: "shard.started", items: [item] });
  }

  moveCopy(name: string, fromNode: string, toNode: string): void {
    const targetSlot = this.startMove(name, fromNode, toNode);
    this.start(name, targetSlot); // Completes the move.
  }

  /** Starts a move, and returns the slot of the target copy. */
  startMove(name: string, fromNode: string, toNode: string): number {
    const { slot } = assertDefined(
      this.shard(name).copies.find((copy) => copy.nodeId === fromNode),
      "a copy on the node",
    );
    const allocationId = this.#newAllocationId();
    this.#commitAssignment(name, { action: "relocate", slot, nodeId: toNode, allocationId });
    const target = this.shard(name).copies.find((copy) => copy.allocationId === allocationId);
    return assertDefined(target, "the target copy of the move").slot;
  }

  fail(name: string, slot: number): void {
    const { allocationId } = this.copy(name, slot);
    const failure = { reason: "allocation_failed", detail: "disk broke" } as const;
    const item = { ...this.#refOf(name), allocationId, ...failure };
    this.commit({ kind: "shard.failed", epoch: anyEpoch, items: [item] });
  }

  /** Marks a node as offline after missed heartbeats, unless `verdict` gives another status. */
  loseNode(
    nodeId: string,
    verdict: Pick<NodeVerdict, "status" | "reason"> = { status: "offline", reason: "silent" },
  ): void {
    const { incarnation } = assertDefined(this.#controlPlane.state.nodes.get(nodeId), "a node");
    this.commit({ kind: "node.verdict", epoch: initialEpoch, nodeId, incarnation, ...verdict });
  }

  shard(name: string): ShardRecord {
    const index = this.#controlPlane.state.indices.get(name);
    return assertDefined(index?.shards[0], `a shard of ${name}`);
  }

  copy(name: string, slot: number): ShardCopy {
    const found = this.shard(name).copies.find((copy) => copy.slot === slot);
    return assertDefined(found, `slot ${String(slot)} of ${name}`);
  }

  /** Describes each copy as `role state nodeId`. */
  copiesOf(name: string): string[] {
    return this.shard(name).copies.map(({ role, state, nodeId }) => `${role} ${state} ${nodeId}`);
  }

  #commitAssignment(name: string, partial: PartialAssignment): void {
    const expectedShardVersion = this.shard(name).version;
    const assignment: Assignment = { ...this.#refOf(name), expectedShardVersion, ...partial };
    this.commit({
      kind: "shard.assign",
      epoch: anyEpoch,
      reason: "test",
      plan: "",
      origin: "test",
      assignments: [assignment],
    });
  }

  #refOf(name: string): ShardRef {
    const index = assertDefined(this.#controlPlane.state.indices.get(name), name);
    return { indexName: name, indexUuid: index.uuid, shard: 0 };
  }

  #newAllocationId(): string {
    this.#allocationIdsCount += 1;
    return `a${String(this.#allocationIdsCount)}`;
  }
}
