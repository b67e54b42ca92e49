/**
 * The leader's record of the shards on one data node: the node's last full report, updated by the
 * requests to create, update or delete a copy that the node has acknowledged since then.
 */
import { shardKey } from "../../placement/view/cluster-view.js";
import { storedVersionOf } from "../../state/encoding/stored-index.js";
import {
  isSameCondition,
  isSameContent,
  type ShardRequest,
  type ReportedShard,
} from "../requests/data-node.js";

export interface HeldView {
  /** Version of the cluster state when the last report was requested. */
  readonly requestedAtVersion: number;
  /**
   * Returns the reported copies of a shard. There can be several if the node has files of an
   * earlier index with the same name.
   */
  of(key: string): readonly ReportedShard[];
  /**
   * Returns true if `of(key)` is up to date for `version` of the cluster state. For that, the shard
   * must not be marked as uncertain, and the last report must either have been requested at
   * `version` or later, or be binding (see {@link Report.isBinding}).
   */
  isSince(version: number, key: string): boolean;
}

export interface Report {
  readonly shards: readonly ReportedShard[];
  readonly requestedAtVersion: number;
  /**
   * True if the node rejects requests of earlier leaders and acknowledges requests only after they
   * are complete. Such a report plus the requests acknowledged since then describes the node at any
   * later time, so no newer report is needed.
   */
  readonly isBinding: boolean;
}

export interface ReportChanges {
  readonly changed: readonly string[];
  /**
   * Keys of shards that are not in `changed`, because only their size or document count differs.
   */
  readonly resized: readonly string[];
  /** All reported copies that are still initializing, whether or not they have changed. */
  readonly incomplete: readonly ReportedShard[];
}

interface ShardEntries {
  readonly key: string;
  /** The node's copies of the shard, never empty while the shard is in `#byKey`. */
  entries: readonly ReportedShard[];
  /** Number of the last report that listed the shard, and the count of its copies seen there. */
  reportNo: number;
  reportedCount: number;
  /**
   * The shard that followed in that report. Nodes usually list their shards in the same sequence
   * each time, so this link saves a map lookup.
   */
  next: ShardEntries | undefined;
}

/**
 * Stores the shards of one node, and reuses the objects of unchanged shards, so that a report needs
 * memory only for its changes. If a node reports no allocation IDs, its shards get their IDs from
 * the requests that it has acknowledged to this leader.
 */
export class HeldShards implements HeldView {
  #requestedAtVersion = 0;
  #isBinding = false;
  readonly #byKey = new Map<string, ShardEntries>();
  readonly #uncertain = new Set<string>();
  #first: ShardEntries | undefined;
  #reportNo = 0;
  #count = 0;
  /** By index UUID, or "" if the copies have several names. Built on demand. */
  #names: Map<string, string> | undefined;

  get requestedAtVersion(): number {
    return this.#requestedAtVersion;
  }

  /** Number of copies, comparable with `totalShards` in the response to a probe. */
  get count(): number {
    return this.#count;
  }

  of(key: string): readonly ReportedShard[] {
    return this.#byKey.get(key)?.entries ?? none;
  }

  keys(): IterableIterator<string> {
    return this.#byKey.keys();
  }

  isSince(version: number, key: string): boolean {
    return (this.#isBinding || this.#requestedAtVersion >= version) && !this.#uncertain.has(key);
  }

  /** True if the node has reported a copy of this index under another name. */
  hasOtherName(uuid: string, name: string): boolean {
    if (this.#names === undefined) {
      const names = (this.#names = new Map<string, string>());
      for (const { entries } of this.#byKey.values()) {
        for (const { indexUuid, indexName } of entries) {
          names.set(indexUuid, (names.get(indexUuid) ?? indexName) === indexName ? indexName : "");
        }
      }
    }
    return (this.#names.get(uuid) ?? name) !== name;
  }

  /** Replaces the stored copies with those of a full report, and returns the differences. */
  applyReport({ shards, requestedAtVersion, isBinding }: Report): ReportChanges {
    this.#requestedAtVersion = requestedAtVersion;
    this.#isBinding = isBinding;
    this.#uncertain.clear();
    this.#names = undefined;
    this.#reportNo += 1;
    const changed: string[] = [];
    const resized: string[] = [];
    const incomplete: ReportedShard[] = [];
    let last: ShardEntries | undefined;
    let next = this.#first;
    for (const shard of shards) {
      // The shards form a linked list in the sequence of the previous report, so `next` is usually
      // the reported shard. The links are rewritten to the sequence of this report.
      const held = next !== undefined && isSameShard(next, shard) ? next : this.#findOrAdd(shard);
      next = held.next;
      if (last === undefined) this.#first = held;
      else if (last.next !== held) last.next = held;
      last = held;
      if (shard.phase === "initializing") incomplete.push(shard);
      const at = this.#nextCopyPosition(held);
      const known = held.entries[at];
      const isSameExceptSize = known !== undefined && isSame(known, shard);
      if (isSameExceptSize && isSameContent(known, shard)) continue;
      (isSameExceptSize ? resized : changed).push(held.key);
      this.#replace(held, at, shard);
    }
    if (last === undefined) this.#first = undefined;
    else last.next = undefined;
    // All reported copies are stored by now, so any surplus copies were not in the report.
    if (shards.length < this.#count) this.#dropUnreported(changed);
    return { changed, resized, incomplete };
  }

  /**
   * Applies an acknowledged request, where `startsAtOnce` means that a new copy needs no recovery.
   */
  acknowledge(shardRequest: ShardRequest, startsAtOnce: boolean): void {
    const key = shardKey(shardRequest.indexName, shardRequest.shard);
    const others = this.of(key).filter((entry) => !isTargetOf(entry, shardRequest));
    switch (shardRequest.kind) {
      case "create": {
        this.#names = undefined;
        // A new copy reuses the files of an earlier copy of the shard, so only the next report
        // shows whether the earlier copy is gone.
        const ofOtherIndices = others.filter((entry) => entry.indexUuid !== shardRequest.indexUuid);
        if (ofOtherIndices.length < others.length) this.doubt(key);
        this.#set(key, [...ofOtherIndices, createdEntry(shardRequest, startsAtOnce)]);
        return;
      }
      case "update": {
        const known = this.of(key).find((entry) => isTargetOf(entry, shardRequest));
        if (known === undefined) return;
        const { primary, keepsRole, primaryTerm, shardVersion, writeBlocked } = shardRequest;
        const isPrimary = keepsRole ? known.isPrimary : primary;
        const updated = { ...known, isPrimary, primaryTerm, shardVersion, writeBlocked };
        this.#set(key, [...others, updated]);
        return;
      }
      case "record": {
        const known = this.of(key).find((entry) => isTargetOf(entry, shardRequest));
        const indexVersion = storedVersionOf(shardRequest.storedIndex);
        if (known !== undefined) this.#set(key, [...others, { ...known, indexVersion }]);
        return;
      }
      case "delete":
        this.#set(key, others);
        return;
    }
  }

  /** Marks a shard as uncertain: `of(key)` may be wrong until the next report. */
  doubt(key: string): void {
    this.#uncertain.add(key);
  }

  /**
   * Resets the known shard version, so that the leader sends the primary a new update request. Call
   * it when the address of a node with another copy of the shard has changed.
   */
  forgetVersion(key: string): void {
    this.#set(
      key,
      this.of(key).map((entry) => ({ ...entry, shardVersion: 0 })),
    );
  }

  /**
   * Counts one more copy of the shard in the current report, and returns its position in `entries`.
   */
  #nextCopyPosition(held: ShardEntries): number {
    if (held.reportNo !== this.#reportNo) {
      held.reportNo = this.#reportNo;
      held.reportedCount = 0;
    }
    held.reportedCount += 1;
    return held.reportedCount - 1;
  }

  #findOrAdd({ indexName, shard }: ReportedShard): ShardEntries {
    const key = shardKey(indexName, shard);
    return this.#byKey.get(key) ?? this.#add(key);
  }

  #add(key: string): ShardEntries {
    const held = { key, entries: none, reportNo: 0, reportedCount: 0, next: undefined };
    this.#byKey.set(key, held);
    return held;
  }

  #replace(held: ShardEntries, at: number, shard: ReportedShard): void {
    const [first] = held.entries;
    const entry = withKnownIds(shard, first);
    // Uses `concat`, because `push` would reserve memory for 16 more copies in each list.
    if (at < held.entries.length) {
      held.entries = held.entries.with(at, entry);
    } else {
      held.entries = held.entries.concat(entry);
      this.#count += 1;
    }
  }

  #dropUnreported(changed: string[]): void {
    for (const { key, entries, reportNo, reportedCount } of this.#byKey.values()) {
      const count = reportNo === this.#reportNo ? reportedCount : 0;
      if (count === entries.length) continue;
      changed.push(key);
      this.#set(key, entries.slice(0, count));
    }
  }

  #set(key: string, entries: readonly ReportedShard[]): void {
    const held = this.#byKey.get(key);
    this.#count += entries.length - (held?.entries.length ?? 0);
    if (entries.length === 0) this.#byKey.delete(key);
    if (held !== undefined) held.entries = entries;
    else if (entries.length > 0) this.#add(key).entries = entries;
  }
}

const none: readonly ReportedShard[] = [];

function isSameShard(
  { entries: [entry] }: ShardEntries,
  { indexName, shard }: ReportedShard,
): boolean {
  return entry?.shard === shard && entry.indexName === indexName;
}

function isSame(known: ReportedShard, shard: ReportedShard): boolean {
  if (known === shard) return true;
  return (
    isSameCondition(known, shard) &&
    (shard.allocationId === "" ||
      (known.allocationId === shard.allocationId && known.indexUuid === shard.indexUuid))
  );
}

function withKnownIds(shard: ReportedShard, known: ReportedShard | undefined): ReportedShard {
  if (shard.allocationId !== "" || known === undefined) return shard;
  return { ...shard, allocationId: known.allocationId, indexUuid: known.indexUuid };
}

function isTargetOf(entry: ReportedShard, shardRequest: ShardRequest): boolean {
  if (entry.allocationId === "" || shardRequest.allocationId === "") return true;
  return entry.allocationId === shardRequest.allocationId;
}

function createdEntry(
  shardRequest: Extract<ShardRequest, { kind: "create" }>,
  startsAtOnce: boolean,
): ReportedShard {
  return {
    indexName: shardRequest.indexName,
    shard: shardRequest.shard,
    indexUuid: shardRequest.indexUuid,
    allocationId: shardRequest.allocationId,
    primaryTerm: shardRequest.primaryTerm,
    isPrimary: shardRequest.primary,
    phase: startsAtOnce ? "started" : "initializing",
    shardVersion: shardRequest.shardVersion,
    failure: "",
    indexVersion: shardRequest.storedIndex && storedVersionOf(shardRequest.storedIndex),
    docsCount: 0,
    sizeBytes: 0,
  };
}
