/**
 * Handles the calls CreateShard, UpdateShard, StoreIndex and DeleteShard, which masters send to a
 * data node. Requests can arrive twice or late: a repeated request has no further
 * effect, and an old request is rejected or ignored. The fence (fence.ts) stores the epoch of the
 * newest leader, and rejects the requests of earlier leaders. Requests for the same shard run one
 * at a time.
 */
import { status } from "@grpc/grpc-js";

import type { Clock } from "../../../common/base/clock.js";
import type { CreateShardRequest__Output } from "../../../common/generated/quidditch/data/CreateShardRequest.js";
import type { DeleteShardRequest__Output } from "../../../common/generated/quidditch/data/DeleteShardRequest.js";
import type { LeaderIdentity__Output } from "../../../common/generated/quidditch/data/LeaderIdentity.js";
import type { ShardOrder__Output } from "../../../common/generated/quidditch/data/ShardOrder.js";
import type { StoreIndexRequest__Output } from "../../../common/generated/quidditch/data/StoreIndexRequest.js";
import type { UpdateShardRequest__Output } from "../../../common/generated/quidditch/data/UpdateShardRequest.js";
import { CallError, invalid } from "../call-error.js";
import { deletedIdsCountMax } from "../limits.js";
import type { WireShardName } from "../network/calls.js";
import type { CopyRegistry, FoundDocuments } from "./copy-registry.js";
import type { Fence, FenceRecord } from "./fence.js";
import type { StoredIndex } from "./index-file.js";
import { foundDocumentsIn, recordOf } from "./ordered-copy.js";
import { ShardRequestTurns } from "./shard-request-turns.js";
import type { Authority, ControlledCopy, Peer, ShardRecord } from "./controlled-copy.js";
import type { Recoveries } from "./recoveries.js";

export interface ShardRequestDeps<Copy extends ControlledCopy> {
  /** A request for another process of the same node is rejected. */
  readonly processUuid: string;
  readonly registry: CopyRegistry<Copy>;
  readonly fence: Fence;
  readonly recoveries: Pick<Recoveries<Copy>, "recover">;
  readonly clock: Clock;
  /** Throws if the disk has no space for a new copy. */
  readonly mustFitCopy?: (record: ShardRecord) => void;
  /** Awaited at each named step. */
  readonly passStep?: (step: "create-ordered" | "create-done" | "delete-ordered") => Promise<void>;
  /** Called for each CreateShard of the current leader, before any file changes. */
  readonly onCreating?: (request: CreateShardRequest__Output) => void;
  /** Called after UpdateShard, which can change the peers in the authority of the copy. */
  readonly onUpdated?: (copy: Copy, request: UpdateShardRequest__Output) => void;
}

/** Position of a CreateShard request among the requests for its shard. */
interface Creation {
  readonly epoch: number;
  readonly shardVersion: number;
}

export class ShardRequests<Copy extends ControlledCopy> {
  readonly #deps: ShardRequestDeps<Copy>;
  readonly #registry: CopyRegistry<Copy>;
  readonly #maxShards: number;
  readonly #turns = new ShardRequestTurns();
  /** Not stored on disk, because a restarted node rejects all requests for its previous process. */
  readonly #newestCreations = new WeakMap<Copy, Creation>();
  /** Epoch of each deletion by allocation ID, the oldest first. A restore can use an ID again. */
  readonly #deletions = new Map<string, number>();
  #creatingCount = 0;
  #lastCreatedMs: number;

  constructor(deps: ShardRequestDeps<Copy>, maxShards: number) {
    this.#deps = deps;
    this.#registry = deps.registry;
    this.#maxShards = maxShards;
    this.#lastCreatedMs = creationMs(
      0,
      deps.registry.all().map((copy) => copy.record),
    );
  }

  /** Creates a copy: empty, from its primary, from a snapshot, or from the files in its folder. */
  create(request: CreateShardRequest__Output): Promise<void> {
    return this.#runRequest(request, async (order) => {
      this.#admitCreation(request, order);
      await this.#deps.passStep?.("create-ordered");
      const nowMs = Math.floor(this.#deps.clock.wallMs());
      this.#lastCreatedMs = Math.max(nowMs, this.#lastCreatedMs + 1);
      const record = recordOf(request, order, this.#lastCreatedMs);
      const found = foundDocumentsIn(request);
      const index = request.stored_index ?? undefined;
      const present = this.#registry.find(order.index_uuid, request.shard_id);
      const creation = { epoch: order.epoch, shardVersion: request.shard_version ?? 0 };
      if (present?.record.allocationId === order.allocation_id) {
        await this.#handleRepeat(present, record);
      } else if (present === undefined) {
        await this.#createCopy(record, found, index);
      } else {
        mustNotBeOlder(present, record);
        if (this.#isLate(present, creation)) throw lateCreation(present, record);
        try {
          if (found === "stale") await reopen(present, record);
          else if (present.removed) await this.#recreate(present, record, found);
          else
            await this.#supersede(present, record, isResumable(present, record) ? "peer" : found);
        } finally {
          if (present.removed) this.#noteDeletion(present, order);
        }
      }
      const copy = this.#registry.find(order.index_uuid, request.shard_id);
      if (copy !== undefined && !this.#isLate(copy, creation)) {
        copy.confirmedEpoch = order.epoch;
        this.#newestCreations.set(copy, creation);
      }
      await storeIfGiven(copy, index);
      await this.#deps.passStep?.("create-done");
    });
  }

  /** Sets the role and the term of a copy, and the replicas of a primary. */
  update(request: UpdateShardRequest__Output): Promise<void> {
    return this.#runRequest(request, async (order) => {
      const copy = this.#requireCopy(request, order);
      if (request.shard_version < copy.record.shardVersion) return;
      mustNotBeOlder(copy, { primaryTerm: order.primary_term });
      await applyUpdate(copy, request, order);
      if (!copy.writeBlocked) copy.confirmedEpoch = order.epoch;
      this.#deps.onUpdated?.(copy, request);
    });
  }

  /** Stores a newer record of the index. An index that was restored can have another name. */
  storeIndex(request: StoreIndexRequest__Output): Promise<void> {
    return this.#runRequest(request, async (order) => {
      const { index_name: indexName, stored_index: index } = request;
      if (indexName === "" || index === null) throw invalid("the order lacks the index");
      const copy = this.#requireCopy(request, order);
      if (index.version <= (copy.indexFile?.version ?? Infinity)) return;
      if (indexName !== copy.record.indexName) await copy.change({ indexName });
      await copy.indexFile?.write(index);
    });
  }

  /** Succeeds if the copy does not exist. */
  remove(request: DeleteShardRequest__Output): Promise<void> {
    return this.#runRequest(request, async (order) => {
      const copy = this.#registry.find(order.index_uuid, request.shard_id);
      if (copy === undefined) return;
      // A request without an allocation ID deletes the copy of this shard, whichever ID it has.
      if (order.allocation_id !== "" && order.allocation_id !== copy.record.allocationId) return;
      await this.#deps.passStep?.("delete-ordered");
      await this.#registry.delete(copy);
      this.#noteDeletion(copy, order);
    });
  }

  /**
   * Must be called before the node reports its state to a leader. For a new leader, it waits until
   * running requests have ended, and then makes the fence reject the requests of earlier leaders.
   * So no request of an earlier leader can take effect after the report. A leader with an old
   * epoch, or from another cluster, changes nothing.
   */
  async observeLeader(leader: FenceRecord): Promise<void> {
    const { fence } = this.#deps;
    if (!fence.isNewer(leader)) return;
    await this.#turns.runAlone(async () => {
      if (fence.isNewer(leader)) await fence.admit(leader);
    });
  }

  /** Throws unless the sender of a call that changes no copy passes the fence. */
  async admit(sender: LeaderIdentity__Output): Promise<void> {
    const { fence } = this.#deps;
    const leader = this.#senderOf(sender);
    if (!fence.isCurrent(leader)) await this.#turns.runAlone(() => fence.admit(leader));
  }

  /** Runs a step while no request for the copy runs. */
  inTurn({ record }: Copy, step: () => Promise<void>): Promise<void> {
    return this.#turns.run(turnKey(record.indexUuid, record.shard), step);
  }

  idle(): Promise<void> {
    return this.#turns.idle();
  }

  async #runRequest(
    request: { readonly order: ShardOrder__Output | null; readonly shard_id: number },
    act: (order: ShardOrder__Output) => Promise<void>,
  ): Promise<void> {
    const { order } = request;
    if (order === null) throw invalid("the request lacks its order (cluster, epoch and index)");
    if (order.index_uuid === "") throw invalid("the order lacks the index UUID");
    const { fence } = this.#deps;
    const leader = this.#senderOf(order);
    // The first request of a leader writes its epoch to disk, while no other request may run.
    if (!fence.isCurrent(leader)) await this.#turns.runAlone(() => fence.admit(leader));
    await this.#turns.run(turnKey(order.index_uuid, request.shard_id), async () => {
      await fence.admit(leader);
      await act(order);
    });
  }

  #senderOf(order: LeaderIdentity__Output): FenceRecord {
    const { processUuid } = this.#deps;
    const named = order.process_uuid ?? processUuid;
    if (named === processUuid) return { clusterUuid: order.cluster_uuid, epoch: order.epoch };
    const text = `this is process ${processUuid}, but the order is for process ${named} of this node`;
    throw new CallError(status.FAILED_PRECONDITION, text);
  }

  #admitCreation(request: CreateShardRequest__Output, order: ShardOrder__Output): void {
    mustBeComplete(request, order);
    if (this.#deletions.get(order.allocation_id) === order.epoch) {
      const text = `the order for copy ${order.allocation_id} is late: that copy was deleted`;
      throw new CallError(status.ABORTED, text);
    }
    this.#deps.onCreating?.(request);
  }

  #noteDeletion({ record }: Copy, { epoch }: ShardOrder__Output): void {
    this.#deletions.set(record.allocationId, epoch);
    const [oldest = ""] = this.#deletions.keys();
    if (this.#deletions.size > deletedIdsCountMax) this.#deletions.delete(oldest);
  }

  #requireCopy(request: WireShardName, order: ShardOrder__Output): Copy {
    const copy = this.#registry.find(order.index_uuid, request.shard_id);
    if (copy?.record.allocationId === order.allocation_id) return copy;
    const text = `copy ${order.allocation_id} of ${request.index_name}:${request.shard_id} not found`;
    throw new CallError(status.NOT_FOUND, text);
  }

  /** Compares only the requests of one leader. The fence rejects those of earlier leaders. */
  #isLate(copy: Copy, { epoch, shardVersion }: Creation): boolean {
    const newest = this.#newestCreations.get(copy);
    return newest?.epoch === epoch && shardVersion < newest.shardVersion;
  }

  async #createCopy(
    record: ShardRecord,
    found: FoundDocuments,
    index?: StoredIndex,
  ): Promise<void> {
    if (this.#maxShards > 0 && this.#registry.size + this.#creatingCount >= this.#maxShards) {
      const text = `max shards limit reached (${this.#maxShards})`;
      throw new CallError(status.RESOURCE_EXHAUSTED, text);
    }
    if (found !== "stale") this.#deps.mustFitCopy?.(record);
    this.#creatingCount += 1;
    try {
      this.#recoverIfNeeded(await this.#registry.create(record, found, index));
    } finally {
      this.#creatingCount -= 1;
    }
  }

  /**
   * A repeated request restarts the recovery if it is not running, or if the request has a newer
   * term.
   */
  async #handleRepeat(copy: Copy, record: ShardRecord): Promise<void> {
    if (!copy.readable) throw new CallError(status.DATA_LOSS, copy.failure);
    const { source } = record;
    if (copy.record.state === "STARTED" || source === null) return;
    if (record.primaryTerm < copy.record.primaryTerm) return;
    const isNewTerm = source.term > (copy.record.source?.term ?? copy.record.primaryTerm);
    if (copy.recovery !== undefined && !isNewTerm) return;
    await copy.change({ primaryTerm: record.primaryTerm, source });
    this.#deps.recoveries.recover(copy, source);
  }

  /** A copy whose deletion has failed accepts no writes again, so the deletion must end first. */
  async #recreate(copy: Copy, record: ShardRecord, found: FoundDocuments): Promise<void> {
    await this.#registry.delete(copy);
    await this.#createCopy(record, found);
  }

  /** Replaces a copy that has another allocation ID with the copy in the order. */
  async #supersede(
    copy: Copy,
    record: ShardRecord,
    found: Exclude<FoundDocuments, "stale">,
  ): Promise<void> {
    const isFilled = copy.record.source?.isFilled === true;
    if (found === "empty" && (copy.record.everStarted || isFilled)) {
      const text =
        `${copy.key} has the started copy ${copy.record.allocationId} here. An empty copy cannot ` +
        `replace it: delete the copy first`;
      throw new CallError(status.ALREADY_EXISTS, text);
    }
    copy.standDown();
    copy.stopRecovery();
    if (found !== "peer" && record.source !== null) return this.#recreate(copy, record, found);
    if (found !== "peer") return this.#registry.replaceWithEmpty(copy, record);
    await copy.replaceDamaged();
    await copy.change({ ...record, everStarted: copy.record.everStarted });
    this.#recoverIfNeeded(copy);
  }

  /**
   * Starts the recovery of a new copy, if it has a source. A new empty primary needs no recovery,
   * but it must not accept writes before the first UpdateShard. Until then, the masters may replace
   * the copy, which would lose these writes.
   */
  #recoverIfNeeded(copy: Copy): void {
    const { source } = copy.record;
    if (source !== null) this.#deps.recoveries.recover(copy, source);
  }
}

/**
 * Reuses the existing copy as a stale primary (an outdated copy that an operator has chosen), with
 * the allocation ID and term of the request. Keeps its files, even if they lack documents.
 */
async function reopen(copy: ControlledCopy, record: ShardRecord): Promise<void> {
  if (!copy.readable) throw new CallError(status.DATA_LOSS, copy.failure);
  if (copy.record.source?.snapshot !== undefined && !copy.isFilled) {
    const text = `${copy.key} has only a part of a snapshot here; restore the index again`;
    throw new CallError(status.NOT_FOUND, text);
  }
  copy.standDown();
  copy.stopRecovery();
  copy.failure = "";
  await copy.change({ ...record, everStarted: true });
}

/** True if the files are those of an earlier attempt of the same restore. */
function isResumable({ record: present }: ControlledCopy, ordered: ShardRecord): boolean {
  const [before, now] = [present.source?.snapshot, ordered.source?.snapshot];
  if (before === undefined || now === undefined || present.everStarted) return false;
  return before.manifest_folder === now.manifest_folder;
}

/** Ignores errors, because the masters send the record again if the copy does not report it. */
async function storeIfGiven(copy?: ControlledCopy, index?: StoredIndex): Promise<void> {
  if (index !== undefined) await copy?.indexFile?.write(index).catch(() => undefined);
}

function mustBeComplete(request: CreateShardRequest__Output, order: ShardOrder__Output): void {
  if (request.index_name === "" || order.allocation_id === "") {
    throw invalid("the order lacks the index name or the allocation ID");
  }
  if (request.source === "RECOVERY_SOURCE_STALE" && !request.is_primary) {
    throw invalid("a replica cannot use existing files: its source must be the primary");
  }
}

function mustNotBeOlder(copy: ControlledCopy, order: { readonly primaryTerm: number }): void {
  const { primaryTerm } = copy.record;
  if (order.primaryTerm >= primaryTerm) return;
  const text = `${copy.key} follows primary term ${primaryTerm}, but the order has term `;
  throw new CallError(status.FAILED_PRECONDITION, `${text}${order.primaryTerm}`);
}

function lateCreation(copy: ControlledCopy, { allocationId }: ShardRecord): CallError {
  const text = `the order for copy ${allocationId} of ${copy.key} is late: a newer order has created copy `;
  return new CallError(status.ABORTED, `${text}${copy.record.allocationId}`);
}

/** A block does not change the shard version, so only the state version reveals a late request. */
function updateBlock(
  copy: ControlledCopy,
  { write_block: isBlocked, state_version: version = Infinity }: UpdateShardRequest__Output,
  epoch: number,
): void {
  const isLate = (epoch - copy.blockFence.epoch || version - copy.blockFence.version) < 0;
  if (!isLate) copy.writeBlocked = isBlocked ?? copy.writeBlocked;
}

async function applyUpdate(
  copy: ControlledCopy,
  request: UpdateShardRequest__Output,
  order: ShardOrder__Output,
): Promise<void> {
  const role = request.is_primary ? "primary" : "replica";
  const hasServed = hasServedInTerm(copy, order.primary_term);
  if (role === "replica") copy.standDown();
  const storedRole = request.keeps_role === true ? copy.record.role : role;
  await changeRecord(copy, { role: storedRole, primaryTerm: order.primary_term }, request);
  // A newer primary can have called during that write.
  mustNotBeOlder(copy, { primaryTerm: order.primary_term });
  copy.obeyedVersion = request.shard_version;
  updateBlock(copy, request, order.epoch);
  if (role === "replica") return;
  // A copy that has finished its recovery may still wait for the masters to accept its start.
  // Masters promote only in-sync copies, so this request proves that they have accepted it, even if
  // their response was lost.
  if (copy.record.source?.isFilled === true) {
    copy.stopRecovery();
    copy.becomeStarted();
  }
  const peers = request.peers.map((peer): Peer => ({
    nodeId: peer.node_id,
    address: peer.address,
    allocationId: peer.allocation_id,
    inSync: peer.in_sync,
  }));
  const isStarted = copy.record.state === "STARTED";
  const present = isStarted ? copy.authority : copy.authorityWhenStarted;
  if (present?.term === order.primary_term) {
    present.peers = peers;
  } else if (isStarted) {
    copy.authority = newAuthority(order.primary_term, peers, hasServed ? peers : []);
  } else {
    copy.authorityWhenStarted = newAuthority(order.primary_term, peers, []);
  }
}

/**
 * Returns true if the peers of a primary have changed. It stores them at once, because an adoption
 * must know which copies can have been promoted, even if no write follows.
 */
function notePeers(copy: ControlledCopy, request: UpdateShardRequest__Output): boolean {
  if (copy.indexFile === undefined || request.keeps_role === true) return false;
  const known = copy.record.peerNodeIds ?? [];
  const peerNodeIds = request.peers.map((peer) => peer.node_id);
  copy.changeWithNextDocument({ indexName: request.index_name, peerNodeIds });
  const isSame =
    known.length === peerNodeIds.length && peerNodeIds.every((nodeId) => known.includes(nodeId));
  return request.is_primary && !isSame;
}

async function changeRecord(
  copy: ControlledCopy,
  { role, primaryTerm }: Pick<ShardRecord, "role" | "primaryTerm">,
  request: UpdateShardRequest__Output,
): Promise<void> {
  const hasOtherPeers = notePeers(copy, request);
  const { state, source, ...before } = copy.record;
  // A copy that was created empty is STARTED from the beginning. It only receives an update after
  // the masters have accepted its start. A copy that is still recovering can receive one earlier.
  const everStarted = before.everStarted || (state === "STARTED" && source === null);
  const patch = { role, primaryTerm, shardVersion: request.shard_version, everStarted };
  const isSameRole = role === before.role && primaryTerm === before.primaryTerm;
  if (!isSameRole) await copy.change(patch);
  // A copy can change its record when it is loaded, and that must be on disk before any new write.
  else if (copy.isReloaded || hasOtherPeers) await copy.changeIfPossible(patch);
  else copy.changeWithNextDocument(patch);
}

function turnKey(indexUuid: string, shard: number): string {
  return `${indexUuid}/${shard}`;
}

/**
 * True if the copy may have been the primary in this term before a restart or a step-down. Then it
 * has forgotten which copies have recovered from it.
 */
function hasServedInTerm({ record, isReloaded }: ControlledCopy, term: number): boolean {
  const wasActive = record.everStarted || isReloaded;
  return wasActive && record.role === "primary" && record.primaryTerm === term;
}

function newAuthority(
  term: number,
  peers: readonly Peer[],
  recovering: readonly Peer[],
): Authority {
  const recoveringIds = new Set(recovering.map(({ allocationId }) => allocationId));
  return { term, peers, recovering: recoveringIds, removals: new Map() };
}

/**
 * Returns a creation time after that of all other copies, even if the clock was ahead when they
 * were created.
 */
export function creationMs(
  nowMs: number,
  others: readonly { readonly createdAtMs: number }[],
): number {
  return others.reduce((latestMs, other) => Math.max(latestMs, other.createdAtMs + 1), nowMs);
}
