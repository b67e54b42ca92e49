/**
 * Purges deleted indices, the oldest first: when their time has passed, when there are too many,
 * or when a data node needs the space or the name.
 */
import { ownValue } from "../base/own-value.js";
import { separatesIndices } from "../placement/rules/node-state.js";
import { diskStage } from "../placement/rules/capacity.js";
import { shardKey } from "../placement/view/cluster-view.js";
import { keepDeletedMs } from "../state/allocation-settings.js";
import { hasCapability, type Tombstone } from "../state/model.js";
import { limits } from "./limits.js";
import type { NodeTracker } from "./node-tracker.js";
import type { Session } from "./session.js";
import { fits } from "./shard-fate.js";

export type DeletedIndicesDeps = Pick<
  Session,
  "controlPlane" | "view" | "trackers" | "sizes" | "proposer" | "clock" | "log"
>;

interface Kept {
  /** Time of the deletion on the monotonic clock, so that a jump of the wall clock purges nothing. */
  readonly sinceMs: number;
  readonly name: string;
  readonly shardsCount: number;
}

/** The indices of one command. Its size is limited, because members hash each changed tombstone. */
class Purges {
  /** By index UUID. */
  readonly reasons = new Map<string, string>();
  #shardsCount = 0;

  get isFull(): boolean {
    const { purgeIndicesCountMax, purgeShardsCountMax } = limits;
    return this.reasons.size >= purgeIndicesCountMax || this.#shardsCount >= purgeShardsCountMax;
  }

  add(uuid: string, kept: Kept | undefined, why: string): void {
    if (kept === undefined || this.isFull || this.reasons.has(uuid)) return;
    this.reasons.set(uuid, why);
    this.#shardsCount += kept.shardsCount;
  }
}

export class DeletedIndices {
  readonly #deps: DeletedIndicesDeps;
  /** By index UUID, oldest first. */
  readonly #kept = new Map<string, Kept>();
  /** UUIDs of kept indices by name, and the names that a new index has taken. */
  readonly #uuids = new Map<string, Set<string>>();
  readonly #reused = new Set<string>();
  #shardsCount = 0;
  #pausedUntilMs = -Infinity;
  #proposedCount = 0;

  constructor(deps: DeletedIndicesDeps) {
    this.#deps = deps;
    const kept = [...deps.view.state.tombstones.values()].filter((one) => one.kept !== undefined);
    kept.sort((a, b) => a.deletedAtMs - b.deletedAtMs);
    // The clock of an earlier leader may have been ahead.
    const timeMs = Math.min(deps.clock.wallMs(), deps.controlPlane.nowMs());
    for (const one of kept) this.note(one.indexUuid, one, Math.max(0, timeMs - one.deletedAtMs));
  }

  note(uuid: string, tombstone: Tombstone | undefined, ageMs = 0): void {
    const known = this.#kept.get(uuid);
    if (known === undefined && tombstone?.kept !== undefined) {
      const { name, shards } = tombstone.kept;
      const sinceMs = this.#deps.clock.monotonicMs() - ageMs;
      this.#kept.set(uuid, { sinceMs, name, shardsCount: shards.length });
      this.#shardsCount += shards.length;
      this.#uuids.set(name, (this.#uuids.get(name) ?? new Set<string>()).add(uuid));
      if (this.#deps.view.state.indices.has(name)) this.#reused.add(name);
    } else if (known !== undefined && tombstone?.kept === undefined) {
      this.#kept.delete(uuid);
      this.#shardsCount -= known.shardsCount;
      this.#uuids.get(known.name)?.delete(uuid);
      if (this.#uuids.get(known.name)?.size === 0) this.#uuids.delete(known.name);
    }
  }

  /** A new index must not wait for the next check. */
  noteCreated(name: string): void {
    if (!this.#uuids.has(name)) return;
    this.#reused.add(name);
    this.#purge(this.#freeName(name, new Purges()));
  }

  run(nowMs: number): void {
    if (this.#kept.size === 0 || this.#proposedCount > 0) return;
    const purges = this.#oldest(nowMs);
    for (const name of this.#reused) this.#freeName(name, purges);
    if (nowMs >= this.#pausedUntilMs) {
      const waitingBytes = this.#largestUnassigned();
      for (const node of this.#deps.trackers.values()) this.#freeNode(node, waitingBytes, purges);
      if (purges.reasons.size > 0) this.#pausedUntilMs = nowMs + limits.purgePauseMs;
    }
    this.#purge(purges);
  }

  /** If the proposal is lost, the next check repeats it. */
  #purge({ reasons, isFull }: Purges): void {
    if (reasons.size === 0) return;
    const { proposer, log, clock } = this.#deps;
    for (const [indexUuid, why] of reasons) {
      const index = this.#kept.get(indexUuid)?.name;
      log.info({ event: "index-purged", index, indexUuid, why }, "purging a deleted index");
    }
    this.#proposedCount += 1;
    const settle = (isApplied: boolean): void => {
      this.#proposedCount -= 1;
      // Clients can delete thousands of indices in a second.
      if (isApplied && isFull) this.run(clock.monotonicMs());
    };
    proposer.propose({ kind: "index.purge", uuids: [...reasons.keys()] }).then(
      (result) => {
        settle(result?.ok === true);
      },
      () => {
        settle(false);
      },
    );
  }

  /** A node without `peer_recovery` would keep the files anyway. */
  #freeName(name: string, purges: Purges): Purges {
    const { indices, nodes, tombstones } = this.#deps.view.state;
    const uuids = indices.has(name) ? this.#uuids.get(name) : undefined;
    if (uuids === undefined) this.#reused.delete(name);
    for (const uuid of uuids ?? []) {
      const holder = Object.keys(tombstones.get(uuid)?.holders ?? {}).find((nodeId) => {
        const node = nodes.get(nodeId);
        return (
          node !== undefined && hasCapability(node, "peer_recovery") && !separatesIndices(node)
        );
      });
      if (holder === undefined) continue;
      purges.add(uuid, this.#kept.get(uuid), `${holder} cannot have two indices with one name`);
    }
    return purges;
  }

  #oldest(nowMs: number): Purges {
    const keepMs = keepDeletedMs(this.#deps.view.state.settings);
    const purges = new Purges();
    let shardsLeft = this.#shardsCount;
    for (const [uuid, kept] of this.#kept) {
      const isDue = nowMs - kept.sinceMs >= keepMs;
      const isTooMany =
        this.#kept.size - purges.reasons.size > limits.keptIndicesCountMax ||
        shardsLeft > limits.keptShardsCountMax;
      if ((!isDue && !isTooMany) || purges.isFull) break;
      purges.add(uuid, kept, isDue ? "its time has passed" : "too many deleted indices are kept");
      shardsLeft -= kept.shardsCount;
    }
    return purges;
  }

  #largestUnassigned(): number {
    const { view, sizes } = this.#deps;
    let [bytes, count] = [0, 0];
    for (const key of view.unassigned) {
      bytes = Math.max(bytes, sizes.of(key));
      count += 1;
      if (count >= limits.purgeUnassignedCountMax) break;
    }
    return bytes;
  }

  /** Adds as many indices as the node needs. Files that it is already deleting count as free. */
  #freeNode(tracker: NodeTracker, waitingBytes: number, purges: Purges): void {
    const { view } = this.#deps;
    const { nodeId, held } = tracker;
    const { deleted, deleting } = view.load(nodeId);
    if (held === undefined || deleted.size === 0 || !tracker.liveness.reachable) return;
    const freed = { bytes: 0, count: 0 };
    const need = (): string | undefined => this.#needOf(tracker, waitingBytes, freed);
    if (purges.isFull || need() === undefined) return;
    for (const uuid of new Set([...deleting, ...purges.reasons.keys(), ...this.#kept.keys()])) {
      const tombstone = view.state.tombstones.get(uuid);
      const numbers = tombstone && ownValue(tombstone.holders, nodeId);
      if (tombstone === undefined || numbers === undefined) continue;
      const why = need();
      if (why === undefined || purges.isFull) return;
      purges.add(uuid, this.#kept.get(uuid), why);
      for (const entry of numbers.flatMap((n) => held.of(shardKey(tombstone.indexName, n)))) {
        if (!fits(entry.indexUuid, uuid)) continue;
        freed.bytes += entry.sizeBytes;
        freed.count += 1;
      }
    }
  }

  #needOf(
    { nodeId, disk, held, record }: NodeTracker,
    waitingBytes: number,
    freed: { readonly bytes: number; readonly count: number },
  ): string | undefined {
    const { view } = this.#deps;
    const { maxShards } = record.attributes;
    const load = view.load(nodeId);
    const count = (held?.count ?? 0) + load.incoming.size + load.initialPrimaries - freed.count;
    if (maxShards > 0 && count >= maxShards * limits.purgeShardsRatio) {
      return `${nodeId} is near its maximum number of shards`;
    }
    // A node without `peer_recovery` keeps the files anyway.
    if (disk === undefined || !hasCapability(record, "peer_recovery")) return undefined;
    const stageWith = (bytes: number): ReturnType<typeof diskStage> =>
      diskStage({ ...disk, usedBytes: disk.usedBytes - freed.bytes + bytes }, view.state.settings);
    if (stageWith(0) !== "roomy") return `the disk of ${nodeId} is above the low watermark`;
    const hasSpace = ["roomy", "low"].includes(stageWith(waitingBytes));
    return hasSpace ? undefined : `the disk of ${nodeId} has no space for an unassigned copy`;
  }
}
