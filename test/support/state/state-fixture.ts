/**
 * A cluster state to which unit tests apply commands directly, without Raft. The invariants are
 * checked after each command. In parameters, `name` is the name of an index, `shard` is a shard
 * number, and `slot` is the number of a copy within its shard.
 */
import { expect } from "vitest";
import { assertDefined } from "../../../src/common/base/assert.js";
import type { ErrorCode } from "../../../src/common/base/errors.js";
import {
  apply,
  type Command,
  decodeCommand,
  encodeCommand,
} from "../../../src/master/state/commands.js";
import type { Applied, ApplyContext } from "../../../src/master/state/draft.js";
import type { StateDelta } from "../../../src/master/state/changes.js";
import type { Assignment } from "../../../src/master/state/commands/shard-assign.js";
import type { CommandResult, ItemResult, Rejection } from "../../../src/master/state/outcome.js";
import {
  type ClusterState,
  type Backend,
  backendField,
  type IndexRecord,
  initialState,
  isActive,
  primaryOf,
  type ShardCopy,
  type ShardRecord,
  type ShardRef,
} from "../../../src/common/model/model.js";
import { hashState, type StateHash, updateHash } from "../../../src/master/state/encoding/hash.js";
import {
  heldIn,
  type HeldShard,
  Holdings,
} from "../../../src/master/state/nodes/shards-by-node.js";
import { checkDelta, checkState, shardsIn } from "./invariants.js";
import { itemDelta } from "../../../src/master/state/encoding/items.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import { indexCreate, nodeRegister } from "./commands.js";
import { textHash } from "./text-hash.js";
import { firstSourceOf } from "../../../src/common/model/restore-origin.js";

type DistributiveOmit<T, K extends PropertyKey> = T extends unknown ? Omit<T, K> : never;
/** An allocation decision for one copy, without the fields that `assignCommand` fills in. */
export type PartialAssignment = DistributiveOmit<
  Assignment,
  keyof ShardRef | "expectedShardVersion"
>;

export class StateFixture {
  state: ClusterState = initialState();
  /** Term of the leader. Increase it to simulate a new leader. */
  epoch = 1;
  /** Consensus backend: Raft or the Kubernetes API. */
  backend: Backend = "raft";
  nowMs = 1_000;
  /** If false, checks only changed records, and skips `#checkCodecAndDerivedData`. Faster. */
  isThorough = true;
  #hash: StateHash = hashState(initialState(), textHash);
  #shardsByNode = Holdings.of(initialState());
  #lastIdNumber = 0; // Shared by allocation IDs and UUIDs.
  #lastValidState: ClusterState | undefined;
  /** Allocation ID of every primary that has been active, by `indexUuid/shard/term`. */
  readonly #primaryIdByTerm = new Map<string, string>();

  /** Returns a cluster with the registered data nodes n1, n2, … */
  static withNodes(count: number): StateFixture {
    const cluster = new StateFixture();
    for (let n = 1; n <= count; n += 1) cluster.ok(nodeRegister(`n${String(n)}`));
    return cluster;
  }

  static from(state: ClusterState, previous?: StateFixture): StateFixture {
    const cluster = new StateFixture();
    // Continues the counter of `previous`, so that no ID or UUID is issued twice.
    if (previous !== undefined) cluster.#lastIdNumber = previous.#lastIdNumber;
    cluster.state = state;
    cluster.#hash = hashState(state, textHash);
    cluster.#shardsByNode = Holdings.of(state);
    return cluster;
  }

  /** Keeps the IDs of this cluster apart from those of another one. */
  skipIds(count: number): void {
    this.#lastIdNumber += count;
  }

  /** Enables all features, as after a completed rolling upgrade of the masters. */
  upgrade(): void {
    this.state = { ...this.state, featureVersion: featureVersionMax };
    this.#hash = hashState(this.state, textHash);
  }

  /** Applies a command, which may be rejected, and checks the invariants. */
  apply(command: Command): Applied {
    this.nowMs += 10;
    const before = this.state;
    const context = this.#nextContext();
    const heldBy = (nodeId: string): readonly HeldShard[] => this.#shardsByNode.heldBy(nodeId);
    const applied = apply(before, command, context, heldBy);
    this.#shardsByNode.follow(applied.changes);
    const delta = { before, after: applied.state, changes: applied.changes };
    if (this.isThorough) this.#checkCodecAndDerivedData(command, { applied, delta, context });
    const alreadyChecked = this.isThorough ? undefined : this.#lastValidState;
    expect([...checkState(applied.state, alreadyChecked), ...checkDelta(delta)]).toEqual([]);
    if (!applied.result.ok) expect(applied.state).toBe(before);
    this.state = applied.state;
    this.#checkOnePrimaryPerTerm(alreadyChecked);
    this.#lastValidState = applied.state;
    return applied;
  }

  /** Applies a command that must succeed. If it is a batch, each of its items must succeed. */
  ok(command: Command): CommandResult & { readonly ok: true } {
    const { result } = this.apply(command);
    if (!result.ok) throw new Error(`rejected: ${result.message}`);
    expect(result.items.filter((item) => !item.ok)).toEqual([]);
    return result;
  }

  /** Applies a command that must be accepted and change nothing. */
  unchanged(command: Command): void {
    const before = this.state;
    const { state, result, changes } = this.apply(command);
    expect(result.ok).toBe(true);
    expect(state).toBe(before);
    expect(changes).toEqual([]);
  }

  /** Applies a command and expects the error `code`, for the command or for its first item. */
  rejects(command: Command, code: ErrorCode): Rejection {
    const before = this.state;
    const { state, result, changes } = this.apply(command);
    expect(state).toBe(before);
    expect(changes).toEqual([]);
    const outcome: CommandResult | ItemResult | undefined = result.ok ? result.items[0] : result;
    if (outcome === undefined || outcome.ok) throw new Error("expected a rejection");
    expect(outcome.code).toBe(code);
    return outcome;
  }

  /** Creates an index and starts all copies: the primaries on n1, the replicas on n2, n3, … */
  startedIndex(name: string, replicas: number, shards = 1): void {
    this.ok(indexCreate(name, { numberOfShards: shards, numberOfReplicas: replicas }));
    for (let shard = 0; shard < shards; shard += 1) {
      for (let slot = 0; slot <= replicas; slot += 1) {
        this.assign(name, slot, `n${String(slot + 1)}`, shard);
        this.start(name, slot, shard);
      }
    }
  }

  /** Assigns the copy in `slot` to a node, and returns its new allocation ID. */
  assign(name: string, slot: number, nodeId: string, shard = 0): string {
    const allocationId = this.freshId();
    const isPrimary = this.copy(name, slot, shard).role === "primary";
    const source = isPrimary ? firstSourceOf(this.index(name)) : "peer";
    const assignment: PartialAssignment = { action: "assign", slot, nodeId, allocationId, source };
    this.ok(this.assignCommand(name, assignment, shard));
    return allocationId;
  }

  /** Reports an initializing copy as started, in the current primary term. */
  start(name: string, slot: number, shard = 0): void {
    this.ok(this.startCommand(name, slot, shard));
  }

  /** Builds the command of {@link start}. Does not apply it. */
  startCommand(name: string, slot: number, shard = 0): Command {
    const { allocationId } = this.copy(name, slot, shard);
    const { primaryTerm } = this.shard(name, shard);
    const item = { ...this.ref(name, shard), allocationId, primaryTerm };
    return { kind: "shard.started", items: [item] };
  }

  /** Builds a `shard.assign` command for the current version of a shard. Does not apply it. */
  assignCommand(
    name: string,
    decision: PartialAssignment,
    shard = 0,
  ): Command & { kind: "shard.assign" } {
    const assignment: Assignment = {
      ...this.ref(name, shard),
      expectedShardVersion: this.shard(name, shard).version,
      ...decision,
    };
    return {
      kind: "shard.assign",
      epoch: this.epoch,
      reason: "test",
      plan: "", // Not part of an allocation plan.
      origin: "operator",
      assignments: [assignment],
    };
  }

  ref(name: string, shard = 0): ShardRef {
    return { indexName: name, indexUuid: this.index(name).uuid, shard };
  }

  index(name: string): IndexRecord {
    return assertDefined(this.state.indices.get(name), `index ${name}`);
  }

  shard(name: string, shard = 0): ShardRecord {
    return assertDefined(this.index(name).shards[shard], `shard ${String(shard)}`);
  }

  copy(name: string, slot: number, shard = 0): ShardCopy {
    const found = this.shard(name, shard).copies.find((copy) => copy.slot === slot);
    return assertDefined(found, `slot ${String(slot)}`);
  }

  /** Describes each copy, sorted by slot: `0 primary STARTED n1`. */
  copies(name: string, shard = 0): string[] {
    return this.shard(name, shard).copies.map((copy) => {
      const reason = copy.state === "UNASSIGNED" ? ` ${copy.reason}` : "";
      return `${String(copy.slot)} ${copy.role} ${copy.state} ${copy.nodeId}${reason}`.trim();
    });
  }

  /** Returns a new allocation ID. */
  freshId(): string {
    this.#lastIdNumber += 1;
    return `a${String(this.#lastIdNumber)}`;
  }

  #nextContext(): ApplyContext {
    this.#lastIdNumber += 1;
    const uuidLength = 22;
    const uuid = `u${String(this.#lastIdNumber)}`.padEnd(uuidLength, "_");
    return { nowMs: this.nowMs, uuid, epoch: this.epoch, ...backendField(this.backend) };
  }

  /**
   * Checks that the command has the same effect after encoding and decoding. Also checks that the
   * incrementally updated `#hash` and `#shardsByNode` equal those computed from the whole state.
   */
  #checkCodecAndDerivedData(
    command: Command,
    { applied, delta, context }: { applied: Applied; delta: StateDelta; context: ApplyContext },
  ): void {
    const decoded = decodeCommand(encodeCommand(command));
    expect(decoded).toEqual(command);
    const replayed = apply(delta.before, assertDefined(decoded, "decoded"), context);
    expect(replayed.result).toEqual(applied.result);
    expect(hashState(replayed.state, textHash)).toBe(hashState(applied.state, textHash));
    for (const nodeId of applied.state.nodes.keys()) {
      expect(this.#shardsByNode.heldBy(nodeId)).toEqual(heldIn(applied.state)(nodeId));
    }
    this.#hash = updateHash(this.#hash, itemDelta(delta), textHash);
    expect(this.#hash).toBe(hashState(applied.state, textHash));
  }

  /** Compares with all earlier states. Skips the shards that are the same in `alreadyChecked`. */
  #checkOnePrimaryPerTerm(alreadyChecked: ClusterState | undefined): void {
    for (const index of this.state.indices.values()) {
      const checkedShards = shardsIn(alreadyChecked, index);
      for (const shard of index.shards) {
        if (shard === checkedShards[shard.number]) continue;
        const primary = primaryOf(shard);
        if (primary === undefined || !isActive(primary)) continue;
        const key = `${index.uuid}/${String(shard.number)}/${String(shard.primaryTerm)}`;
        const firstId = this.#primaryIdByTerm.get(key) ?? primary.allocationId;
        // The `if` avoids the cost of `expect` in the usual case.
        if (primary.allocationId !== firstId) expect(primary.allocationId).toBe(firstId);
        this.#primaryIdByTerm.set(key, firstId);
      }
    }
  }
}
