/** Creates the input of `reconcileShard` from the state, a node's report, and earlier requests. */
import { ownValue } from "../../../common/base/own-value.js";
import { diskStage } from "../../placement/rules/capacity.js";
import { type IndexAndShard, shardKey } from "../../placement/view/cluster-view.js";
import type { Change } from "../../state/changes.js";
import { hasCapability, primaryOf, type ShardRecord } from "../../../common/model/model.js";
import { AbandonedCopies } from "./abandoned-copies.js";
import type { CreateCopyRequest } from "./data-node.js";
import { deletedCopiesOn } from "../restore/deleted-copies.js";
import type { HeldShards } from "../health/held-shards.js";
import type { NodeTracker } from "../health/node-tracker.js";
import type { Session } from "../session.js";
import type { NodeContext } from "./keep-or-delete.js";
import { isSilentSince } from "../health/liveness.js";

export class NodeContexts {
  readonly #abandoned = new AbandonedCopies();
  readonly #session: Pick<Session, "view" | "clock" | "trackers">;
  /**
   * Allocation IDs of copies that this or an earlier leader may have requested a node to create.
   */
  readonly #maybeRequested: Set<string>;
  /**
   * By index UUID, the state version at which this leader first saw the tombstone (the record of a
   * deleted index). A report that was requested earlier cannot confirm that the files are gone.
   */
  readonly #deletionVersions = new Map<string, number>();

  constructor(session: Pick<Session, "view" | "clock" | "trackers">, maybeRequested: Set<string>) {
    this.#session = session;
    this.#maybeRequested = maybeRequested;
    const { state } = session.view;
    for (const uuid of state.tombstones.keys()) this.#deletionVersions.set(uuid, state.version);
  }

  note(change: Change, version: number): void {
    if (change.kind === "shard") this.#noteShard(change.before, change.after);
    if (change.kind === "tombstone") this.#noteTombstone(change, version);
    if (change.kind !== "index" || change.after !== undefined) return;
    for (const shard of change.before?.shards ?? []) this.#noteShard(shard, undefined);
  }

  /** Records that the copy may exist, and must be called before a request to create it is sent. */
  noteRequested({ allocationId, source }: CreateCopyRequest): void {
    const isFirst = source !== "stale" && !this.#maybeRequested.has(allocationId);
    if (isFirst) this.#abandoned.noteFirstRequest(allocationId);
    this.#maybeRequested.add(allocationId);
  }

  deletedSince(indexUuid: string): number {
    return this.#deletionVersions.get(indexUuid) ?? Infinity;
  }

  of(tracker: NodeTracker, held: HeldShards): NodeContext {
    const { view, clock } = this.#session;
    const nowMs = clock.monotonicMs();
    const { state } = view;
    const { deleted } = view.load(tracker.nodeId);
    return {
      state,
      node: state.nodes.get(tracker.nodeId) ?? tracker.record,
      held,
      tombstonesOf: (indexName) =>
        [...(deleted.get(indexName) ?? [])]
          .map((uuid) => state.tombstones.get(uuid))
          .filter((tombstone) => tombstone !== undefined),
      maybeRequested: (allocationId) => this.#maybeRequested.has(allocationId),
      showsFilesOf: ({ indexUuid, indexName, holders }) =>
        this.deletedSince(indexUuid) < tracker.registeredAtVersion &&
        !ownValue(holders, tracker.nodeId)?.some((number) =>
          tracker.deleted.has(shardKey(indexName, number)),
        ),
      isIdle: (allocationId) => tracker.growth.isIdle(allocationId, nowMs),
      wasAbandoned: (allocationId) => this.#abandoned.has(allocationId),
      hasUnreadRecord: (indexUuid) => tracker.unreadRecords.has(indexUuid),
      isFullOfDeleted: () => this.#isFullOfDeleted(tracker),
      isConfirmed: (place) => this.#isConfirmed(place),
      isSilentSinceLoss: (place) => isSilentSince(tracker.liveness, view.lastLossMs(place)),
      hasSpaceFor: ({ sizeBytes }) => this.#hasSpace(tracker, sizeBytes),
    };
  }

  #isConfirmed({ index, shard }: IndexAndShard): boolean {
    const primary = primaryOf(shard);
    const tracker = this.#session.trackers.get(primary?.nodeId ?? "");
    if (tracker?.held === undefined) return false;
    // Other nodes get no updates to acknowledge.
    if (!hasCapability(tracker.record, "peer_recovery")) return true;
    const entries = tracker.held.of(shardKey(index.name, shard.number));
    const entry = entries.find(({ allocationId }) => allocationId === primary?.allocationId);
    return entry?.failure === "" && entry.shardVersion >= shard.version;
  }

  #hasSpace({ record, held, disk }: NodeTracker, bytes: number): boolean {
    const { maxShards } = record.attributes;
    if (maxShards > 0 && (held?.count ?? 0) >= maxShards) return false;
    if (disk === undefined) return true;
    const { settings } = this.#session.view.state;
    return diskStage({ ...disk, usedBytes: disk.usedBytes + bytes }, settings) === "roomy";
  }

  /**
   * True if the node has copies of deleted indices, and these plus its assigned copies exceed
   * `maxShards`.
   */
  #isFullOfDeleted({ nodeId, record, held }: NodeTracker): boolean {
    const { maxShards } = record.attributes;
    const { view } = this.#session;
    const load = view.load(nodeId);
    if (held === undefined || maxShards === 0) return false;
    if (load.held.size + held.count <= maxShards) return false;
    const count = deletedCopiesOn(view, nodeId, held).length;
    return count > 0 && load.held.size + count > maxShards;
  }

  #noteTombstone(
    { indexUuid, after }: Extract<Change, { kind: "tombstone" }>,
    version: number,
  ): void {
    if (after === undefined) this.#deletionVersions.delete(indexUuid);
    else if (!this.#deletionVersions.has(indexUuid)) this.#deletionVersions.set(indexUuid, version);
  }

  /** Removes copies from `#maybeRequested` when they are no longer initializing. */
  #noteShard(before: ShardRecord | undefined, after: ShardRecord | undefined): void {
    for (const copy of before?.copies ?? []) {
      if (copy.state !== "INITIALIZING") continue;
      const { allocationId } = copy;
      const isStillInitializing = after?.copies.some(
        (other) => other.state === "INITIALIZING" && other.allocationId === allocationId,
      );
      if (isStillInitializing === true) continue;
      this.#maybeRequested.delete(allocationId);
      this.#abandoned.noteEnd(allocationId, after);
    }
    const isForced = after?.copies.some(
      (copy) => copy.state === "INITIALIZING" && copy.source === "stale",
    );
    if (isForced === true) this.#abandoned.clear();
  }
}
