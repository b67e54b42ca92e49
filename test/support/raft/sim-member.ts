/**
 * One member of a `RaftCoreCluster`: a Raft core, its simulated disk, and the loop that processes
 * each `Ready` (a batch of work, as in etcd). Persisting and applying are separate steps, so that a
 * test can delay them while the core continues.
 */
import { assert, assertDefined } from "../../../src/common/base/assert.js";
import { RaftNode } from "../../../src/master/raft/node.js";
import type {
  Entry,
  MemberId,
  Membership,
  Message,
  RaftConfig,
  RaftEvent,
  ReadState,
  Ready,
  SnapshotMeta,
} from "../../../src/master/raft/types.js";
import { SimDisk } from "./sim-disk.js";

/** The methods of `ClusterChecker` that a member calls. checker.ts describes them. */
export interface MemberObserver {
  observe(member: SimMember): void;
  forget(member: MemberId): void;
  checkNewEntry(member: SimMember, entry: Entry): void;
  checkApplied(entry: Entry): void;
  checkMembership(logIndex: number, membership: Membership): void;
  membershipAt(logIndex: number): Membership;
}

export interface MemberCallbacks {
  readonly checker: MemberObserver;
  send(message: Message): void;
  onReadState(member: SimMember, read: ReadState): void;
  onEvent(member: SimMember, event: RaftEvent): void;
}

export class SimMember {
  readonly id: MemberId;
  readonly disk: SimDisk;
  node: RaftNode;
  isUp = true;
  /** Batches that the core has emitted and that are not durable yet, oldest first. */
  pendingBatches: Ready[] = [];
  toApply: Entry[] = []; // Committed, but not applied yet.
  /** Index of the last entry that the state machine has applied and made durable. */
  applied = 0;
  /** Applied entries by log index. Omits the entries that arrived as part of a snapshot. */
  readonly state: Map<number, Entry> = new Map();
  readonly #config: RaftConfig;
  readonly #callbacks: MemberCallbacks;

  constructor(config: RaftConfig, membership: Membership, callbacks: MemberCallbacks) {
    this.id = config.memberId;
    this.disk = new SimDisk(membership);
    this.#config = config;
    this.#callbacks = callbacks;
    this.node = new RaftNode(config, this.disk.restore(0, membership));
    const isFounder = membership.voters.length > 0; // A member that joins later knows no voters.
    if (isFounder) callbacks.checker.checkMembership(0, membership);
  }

  /** Takes every `Ready`. Sends the messages that need no disk write, and queues the other work. */
  processReadys(): void {
    while (this.isUp && this.node.hasReady()) this.#processReady(this.node.ready());
  }

  /** Makes the oldest `count` batches durable, and notifies the core once. */
  persist(count: number): void {
    const batches = this.pendingBatches.splice(0, count);
    const last = batches.at(-1);
    if (last === undefined) return;
    for (const batch of batches) {
      this.disk.write(batch);
      if (batch.snapshot !== undefined) this.#installSnapshot(batch.snapshot);
      for (const message of batch.sendAfterPersist) this.#callbacks.send(message);
    }
    this.node.persisted(last.mark); // `mark` is the sequence number of the batch.
    this.#callbacks.checker.observe(this);
  }

  /** Applies `count` entries. Notifies the core after each membership change and at the end. */
  apply(count: number): void {
    const entries = this.toApply.splice(0, count);
    for (const entry of entries) {
      assert(entry.logIndex === this.applied + 1, "entries are applied in order, each once");
      assert(this.disk.holds(entry.logIndex, entry.term), "only durable entries are applied");
      this.#callbacks.checker.checkApplied(entry);
      this.applied = entry.logIndex;
      this.state.set(entry.logIndex, entry);
      if (entry.kind === "membership") this.#reportApplied();
    }
    if (entries.length > 0) this.#reportApplied();
  }

  /** Sends, persists and applies until no work is left. */
  settle(): void {
    for (;;) {
      this.processReadys();
      if (this.pendingBatches.length === 0 && this.toApply.length === 0) return;
      this.persist(this.pendingBatches.length);
      this.apply(this.toApply.length);
    }
  }

  /** Takes a snapshot of newly applied state. The core keeps `keepCount` of the applied entries. */
  compact(keepCount: number): void {
    const logIndex = this.applied;
    if (logIndex <= this.disk.snapshot.logIndex || this.node.inspect().applied !== logIndex) return;
    const term = this.node.termAt(logIndex);
    if (term === undefined) return;
    const snapshot = { logIndex, term, membership: this.node.inspect().membership };
    this.disk.storeSnapshot(snapshot);
    this.node.compact(snapshot, Math.max(0, logIndex - keepCount));
    this.#callbacks.checker.observe(this);
  }

  /** Crashes. The oldest `survivingCount` pending batches still reach the disk. */
  crash(survivingCount: number): void {
    for (const batch of this.pendingBatches.slice(0, survivingCount)) this.disk.write(batch);
    this.pendingBatches = [];
    this.toApply = [];
    this.isUp = false;
    this.#callbacks.checker.forget(this.id);
  }

  /**
   * Restarts from the disk. The state machine loses its last `lostAppliedCount` entries, but never
   * falls behind the snapshot.
   */
  restart(lostAppliedCount: number): void {
    const { snapshot } = this.disk;
    const lastKeptIndex = Math.min(this.applied, this.disk.lastLogIndex) - lostAppliedCount;
    this.applied = Math.max(snapshot.logIndex, lastKeptIndex);
    const { checker } = this.#callbacks;
    const isAtSnapshot = this.applied === snapshot.logIndex;
    const membership = isAtSnapshot ? snapshot.membership : checker.membershipAt(this.applied);
    this.node = new RaftNode(this.#config, this.disk.restore(this.applied, membership));
    this.isUp = true;
    checker.observe(this);
  }

  #processReady(ready: Ready): void {
    for (const entry of ready.entries) this.#callbacks.checker.checkNewEntry(this, entry);
    for (const message of ready.sendNow) this.#callbacks.send(message);
    for (const read of ready.readStates) this.#callbacks.onReadState(this, read);
    for (const event of ready.events) this.#callbacks.onEvent(this, event);
    this.pendingBatches.push(ready);
    this.toApply.push(...ready.committed);
    this.#callbacks.checker.observe(this);
  }

  #installSnapshot(snapshot: SnapshotMeta): void {
    this.toApply = this.toApply.filter(({ logIndex }) => logIndex > snapshot.logIndex);
    assert(this.toApply.length === 0, "no later entry is emitted before a snapshot is installed");
    this.applied = Math.max(this.applied, snapshot.logIndex);
    this.#callbacks.checker.checkMembership(snapshot.logIndex, snapshot.membership);
  }

  /** Reports the applied index to the core, and the resulting membership to the checker. */
  #reportApplied(): void {
    this.node.applied(this.applied);
    this.#callbacks.checker.observe(this);
    const last = assertDefined(this.state.get(this.applied), "the applied entry is in `state`");
    assert(last.logIndex === this.applied, "`state` stores each entry under its log index");
    this.#callbacks.checker.checkMembership(this.applied, this.node.inspect().membership);
  }
}
