/**
 * The planner stores each shard copy as a cell of four integers (current node, planned node, slot
 * within the shard, flags), so that a million copies take only about 16 MB, and whole indices
 * can be handed to another thread without copying. A copy that is moving has one cell, at its
 * target. The node that it leaves is recorded in an {@link Extra}. In this folder, `at` is the
 * position of a copy's cell in the array `cells` of its index, and nodes are given by the numbers
 * that {@link Packer} assigns.
 */
import { assert } from "../../../common/base/assert.js";
import {
  type IndexRecord,
  type IndexSettings,
  isRelocationTarget,
  type ShardCopy,
  type ShardRecord,
} from "../../../common/model/model.js";
import { prefersLastNode } from "../../state/nodes/mass-loss.js";
import { willBePrimary } from "../view/cluster-view.js";
import type { FeedItem } from "./planner-port.js";
import { isLostReplica } from "../../state/indices/lost-replicas.js";

/**
 * Integers per cell. The constants that end in `At` are the offsets of these integers within a
 * cell.
 */
export const cellWidth = 4;
/**
 * Offset of the copy's current node (`home` in the code): the number of the node that it is on, is
 * moving to, or will return to. The number -1 means no node.
 */
export const currentNodeAt = 0;
/** Offset of the number of the node on which the plan puts the copy, or of -1 for no node. */
export const plannedNodeAt = 1;
export const slotAt = 2;
/** Offset of the flags, which combine one of {@link cellStates} with {@link cellBits}. */
export const flagsAt = 3;

/**
 * State of a cell, in the lowest bits of its flags. `none` marks an unused cell, and `underWay` an
 * initializing copy.
 */
export const cellStates = { none: 0, unassigned: 1, underWay: 2, started: 3 } as const;
const stateMask = 3;

export const cellBits = {
  primary: 4,
  /** The copy has all acknowledged documents. */
  inSync: 8,
  /** The copy is unassigned because its node left, and can resume if that node returns. */
  returning: 16,
  /** The shard was started before, so its primary is never created empty. */
  everStarted: 32,
  /** The copy is the target of a move. */
  moving: 64,
} as const;

export function stateOf(flags: number): number {
  return flags & stateMask;
}

/** A link between a shard and a node that the cells of the shard do not record. */
export interface Extra {
  /**
   * `leaving`, `leaving_primary`: a replica or the primary is moving away from the node. `failed`:
   * the last attempt to create a copy on the node failed.
   */
  readonly kind: "leaving" | "leaving_primary" | "failed";
  readonly shard: number;
  readonly node: number;
}

function cellsCount(shard: ShardRecord): number {
  let count = 0;
  for (const copy of shard.copies) if (copy.state !== "RELOCATING") count += 1;
  return count;
}

function flagsOf(shard: ShardRecord, copy: ShardCopy): number {
  let flags: number = stateFlags[copy.state];
  if (willBePrimary(shard, copy)) flags |= cellBits.primary;
  if (shard.inSync.includes(copy.allocationId) && !isLostReplica(shard, copy)) {
    flags |= cellBits.inSync;
  }
  if (prefersLastNode(copy)) flags |= cellBits.returning;
  if (shard.everStarted) flags |= cellBits.everStarted;
  if (isRelocationTarget(copy)) flags |= cellBits.moving;
  return flags;
}

const stateFlags = {
  UNASSIGNED: cellStates.unassigned,
  INITIALIZING: cellStates.underWay,
  STARTED: cellStates.started,
  RELOCATING: cellStates.none,
} as const;

/**
 * `int`, `num` and `bits` read an array element without a bounds assertion, which would take longer
 * than the access itself. They are separate because a function is fastest with only one type of
 * array.
 */
export function int(column: Int32Array, at: number): number {
  return column[at] ?? 0;
}

export function num(column: Float64Array, at: number): number {
  return column[at] ?? 0;
}

export function bits(column: Uint8Array, at: number): number {
  return column[at] ?? 0;
}

export interface PackedIndex {
  readonly kind: "packedIndex";
  readonly name: string;
  readonly uuid: string;
  readonly createdAtMs: number;
  readonly engineKind: string | undefined;
  readonly formats: IndexRecord["formats"];
  readonly settings: IndexSettings;
  readonly shardsCount: number;
  /** Cells per shard, including unused ones. */
  readonly width: number;
  readonly cells: Int32Array<ArrayBuffer>;
  readonly extras: readonly Extra[];
}

export interface PackedShard {
  readonly kind: "packedShard";
  readonly indexName: string;
  readonly shard: number;
  readonly cells: Int32Array<ArrayBuffer>;
  readonly extras: readonly Extra[];
}

/** Announces a node ID, which gets the next unused node number. */
interface NodeNumbered {
  readonly kind: "nodeNumbered";
  readonly nodeId: string;
}

export type PackedItem =
  | Exclude<FeedItem, { readonly kind: "index" | "shard" }>
  | PackedIndex
  | PackedShard
  | NodeNumbered;

/**
 * Packs changes of the cluster state for the planner: shard copies become cells, and node IDs
 * become numbers. It runs in the thread that sends the changes to the planner, because packed
 * indices are much smaller to send. Each planner needs its own packer, because the number of a node
 * must never change.
 */
export class Packer {
  readonly #numbers = new Map<string, number>();
  readonly #unannouncedIds: string[] = [];
  #extras: Extra[] = [];

  /**
   * Yields the new node numbers that a change uses, then the packed change, to be applied in that
   * order.
   */
  *pack(item: FeedItem): Generator<PackedItem, undefined> {
    const packed = this.#pack(item);
    for (const nodeId of this.#unannouncedIds) yield { kind: "nodeNumbered", nodeId };
    this.#unannouncedIds.length = 0;
    yield packed;
  }

  #pack(item: FeedItem): PackedItem {
    if (item.kind === "index") return this.#packIndex(item.index);
    if (item.kind === "shard") return this.#packShard(item.indexName, item.shard);
    if ("nodeId" in item) this.#numberOf(item.nodeId);
    if (item.kind === "tombstone") {
      if (item.tombstone === undefined) return item;
      const { indexUuid, indexName, deletedAtMs, holders } = item.tombstone;
      for (const nodeId of Object.keys(holders)) this.#numberOf(nodeId);
      // The planner does not need the index record that a tombstone keeps for a restore.
      return { ...item, tombstone: { indexUuid, indexName, deletedAtMs, holders } };
    }
    return item;
  }

  #packIndex(index: IndexRecord): PackedIndex {
    const { name, uuid, createdAtMs, engineKind, formats, settings, shards } = index;
    let width = 1 + settings.numberOfReplicas;
    for (const shard of shards) width = Math.max(width, cellsCount(shard));
    const cells = new Int32Array(shards.length * width * cellWidth);
    for (const shard of shards) this.#write(shard, cells, shard.number * width * cellWidth, width);
    return {
      kind: "packedIndex",
      name,
      uuid,
      createdAtMs,
      engineKind,
      formats,
      settings,
      width,
      cells,
      shardsCount: shards.length,
      extras: this.#takeExtras(),
    };
  }

  #packShard(indexName: string, shard: ShardRecord): PackedShard {
    const width = cellsCount(shard);
    const cells = new Int32Array(width * cellWidth);
    this.#write(shard, cells, 0, width);
    const extras = this.#takeExtras();
    return { kind: "packedShard", indexName, shard: shard.number, cells, extras };
  }

  #write(shard: ShardRecord, cells: Int32Array, begin: number, width: number): void {
    const end = begin + width * cellWidth;
    let at = begin;
    for (const copy of shard.copies) {
      if (copy.state === "RELOCATING") {
        const kind = copy.role === "primary" ? "leaving_primary" : "leaving";
        this.#extras.push({ kind, shard: shard.number, node: this.#numberOf(copy.nodeId) });
        continue;
      }
      assert(at < end, "the shard has no more copies than there are cells");
      const hasHome = copy.state !== "UNASSIGNED" || prefersLastNode(copy);
      const home = hasHome ? this.#numberOf(copy.nodeId) : -1;
      if (copy.state === "UNASSIGNED" && copy.failedAttempts > 0 && copy.nodeId !== "") {
        const node = this.#numberOf(copy.nodeId);
        this.#extras.push({ kind: "failed", shard: shard.number, node });
      }
      cells[at + currentNodeAt] = home;
      cells[at + plannedNodeAt] = home;
      cells[at + slotAt] = copy.slot;
      cells[at + flagsAt] = flagsOf(shard, copy);
      at += cellWidth;
    }
  }

  #takeExtras(): readonly Extra[] {
    const extras = this.#extras;
    if (extras.length > 0) this.#extras = [];
    return extras.length > 0 ? extras : noExtras;
  }

  #numberOf(nodeId: string): number {
    let number = this.#numbers.get(nodeId);
    if (number === undefined) {
      number = this.#numbers.size;
      this.#numbers.set(nodeId, number);
      this.#unannouncedIds.push(nodeId);
    }
    return number;
  }
}

const noExtras: readonly Extra[] = [];
