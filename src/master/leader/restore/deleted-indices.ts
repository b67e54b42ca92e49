/**
 * A deleted index can be restored until it is purged, which lets the data nodes delete its files.
 * The leader purges the oldest first: when their retention ends, when there are too many, when a
 * data node needs the space, or when a new index reuses the name.
 */
import { ownValue } from "../../../common/base/own-value.js";
import { decideNode } from "../../placement/rules/decider.js";
import type { CopyQuestion } from "../../placement/rules/decision.js";
import { separatesIndices } from "../../placement/rules/node-state.js";
import { diskStage } from "../../placement/rules/capacity.js";
import type { DiskStats } from "../../placement/view/leader-stats.js";
import { keepDeletedMs } from "../../state/settings/allocation-settings.js";
import { hasCapability, type Tombstone } from "../../../common/model/model.js";
import { isEnabled } from "../../state/versions.js";
import { copiesOfDeleted } from "./deleted-copies.js";
import { limits } from "../limits.js";
import type { NodeTracker } from "../health/node-tracker.js";
import type { Session } from "../session.js";
import { StuckCopies, type StuckCopiesDeps } from "../allocation/stuck-copies.js";
import { deletionHold } from "../../state/settings/held-deletions.js";

export type DeletedIndicesDeps = StuckCopiesDeps &
  Pick<Session, "controlPlane" | "trackers" | "proposer" | "clock" | "log">;

const expired = "retention period expired";

interface Freed {
  readonly bytes: number;
  readonly count: number;
}

/**
 * Returns the reason to purge another index, or undefined if the bytes and copies in `freed` are
 * enough.
 */
type PurgeReason = (freed: Freed) => string | undefined;

interface RestorableIndex {
  /** Monotonic time of the deletion, so that a jump of the wall clock purges nothing. */
  readonly sinceMs: number;
  readonly name: string;
  readonly shardsCount: number;
}

/**
 * The indices of one purge command. Their number is limited, because every member must hash the
 * tombstone (the record of a deleted index in the state) of each purged index.
 */
class PurgeBatch {
  /** Reason for the purge, by index UUID. */
  readonly reasons = new Map<string, string>();
  #shardsCount = 0;

  get isFull(): boolean {
    const { purgeIndicesCountMax, purgeShardsCountMax } = limits;
    return this.reasons.size >= purgeIndicesCountMax || this.#shardsCount >= purgeShardsCountMax;
  }

  add(uuid: string, restorable: RestorableIndex | undefined, why: string): void {
    if (restorable === undefined || this.isFull || this.reasons.has(uuid)) return;
    this.reasons.set(uuid, why);
    this.#shardsCount += restorable.shardsCount;
  }
}

export class DeletedIndices {
  readonly #deps: DeletedIndicesDeps;
  readonly #unplaceableCopies: StuckCopies;
  /** By index UUID, oldest first. */
  readonly #restorable = new Map<string, RestorableIndex>();
  readonly #uuidsByName = new Map<string, Set<string>>();
  readonly #reusedNames = new Set<string>();
  #shardsCount = 0;
  #pausedUntilMs = -Infinity;
  #proposedCount = 0;

  constructor(deps: DeletedIndicesDeps) {
    this.#deps = deps;
    this.#unplaceableCopies = new StuckCopies(deps);
    const restorable = [...deps.view.state.tombstones.values()].filter(
      (one) => one.kept !== undefined,
    );
    restorable.sort((a, b) => a.deletedAtMs - b.deletedAtMs);
    // Uses the earlier time, because `controlPlane.nowMs()` can be too late if the clock of an
    // earlier leader was ahead.
    const timeMs = Math.min(deps.clock.wallMs(), deps.controlPlane.nowMs());
    for (const one of restorable)
      this.note(one.indexUuid, one, Math.max(0, timeMs - one.deletedAtMs));
  }

  /**
   * Tracks the changed tombstone of an index that was deleted `ageMs` ago. The index is restorable
   * while `tombstone.kept` is set.
   */
  note(uuid: string, tombstone: Tombstone | undefined, ageMs = 0): void {
    const known = this.#restorable.get(uuid);
    if (known === undefined && tombstone?.kept !== undefined) {
      const { name, shards } = tombstone.kept;
      const sinceMs = this.#deps.clock.monotonicMs() - ageMs;
      this.#restorable.set(uuid, { sinceMs, name, shardsCount: shards.length });
      this.#shardsCount += shards.length;
      this.#uuidsByName.set(name, (this.#uuidsByName.get(name) ?? new Set<string>()).add(uuid));
      if (this.#deps.view.state.indices.has(name)) this.#reusedNames.add(name);
    } else if (known !== undefined && tombstone?.kept === undefined) {
      this.#restorable.delete(uuid);
      this.#shardsCount -= known.shardsCount;
      this.#uuidsByName.get(known.name)?.delete(uuid);
      if (this.#uuidsByName.get(known.name)?.size === 0) this.#uuidsByName.delete(known.name);
    }
  }

  /**
   * Handles the creation of an index: purges each deleted index with the same name that has files
   * on a node which cannot store both, so that the new index does not wait.
   */
  noteCreated(name: string): void {
    if (!this.#uuidsByName.has(name)) return;
    this.#reusedNames.add(name);
    this.#purge(this.#addNameConflicts(name, new PurgeBatch()));
  }

  run(nowMs: number): void {
    if (this.#restorable.size === 0 || this.#proposedCount > 0) return;
    const purges = this.#expiredOrSurplus(nowMs);
    for (const name of this.#reusedNames) this.#addNameConflicts(name, purges);
    if (nowMs >= this.#pausedUntilMs) {
      this.#addForSpace(nowMs, purges);
      if (purges.reasons.size > 0) this.#pausedUntilMs = nowMs + limits.purgePauseMs;
    }
    this.#purge(purges);
  }

  /** Proposes a purge, which the next `run` proposes again if this proposal is lost. */
  #purge({ reasons, isFull }: PurgeBatch): void {
    if (reasons.size === 0) return;
    const { proposer, log, clock, view } = this.#deps;
    for (const [indexUuid, why] of reasons) {
      const index = this.#restorable.get(indexUuid)?.name;
      log.info({ event: "index-purged", index, indexUuid, why }, "purging a deleted index");
    }
    this.#proposedCount += 1;
    const recorded = [...reasons.values()].map((why) => ({
      reason: why,
      isEarly: why !== expired,
    }));
    const details = isEnabled(view.state, "absences") && { reasons: recorded };
    proposer.submit({ kind: "index.purge", uuids: [...reasons.keys()], ...details }, (result) => {
      this.#proposedCount -= 1;
      // Continues at once, because clients can delete thousands of indices in a second.
      if (result?.ok === true && isFull) this.run(clock.monotonicMs());
    });
  }

  /**
   * Adds the deleted indices whose name is in use again, if one of their nodes cannot store two
   * indices with one name. Ignores nodes without the capability `peer_recovery`, because they keep
   * the files even after a purge.
   */
  #addNameConflicts(name: string, purges: PurgeBatch): PurgeBatch {
    const { indices, nodes, tombstones } = this.#deps.view.state;
    const uuids = indices.has(name) ? this.#uuidsByName.get(name) : undefined;
    if (uuids === undefined) this.#reusedNames.delete(name);
    for (const uuid of uuids ?? []) {
      const holder = Object.keys(tombstones.get(uuid)?.holders ?? {}).find((nodeId) => {
        const node = nodes.get(nodeId);
        return (
          node !== undefined && hasCapability(node, "peer_recovery") && !separatesIndices(node)
        );
      });
      if (holder === undefined) continue;
      purges.add(
        uuid,
        this.#restorable.get(uuid),
        `${holder} cannot store two indices with the same name`,
      );
    }
    return purges;
  }

  #expiredOrSurplus(nowMs: number): PurgeBatch {
    const { settings, tombstones } = this.#deps.view.state;
    const keepMs = keepDeletedMs(settings);
    const heldBeforeMs = deletionHold(settings, this.#deps.controlPlane.nowMs())?.sinceMs ?? 0;
    const purges = new PurgeBatch();
    let shardsLeft = this.#shardsCount;
    for (const [uuid, restorable] of this.#restorable) {
      const isDue = nowMs - restorable.sinceMs >= keepMs;
      const isTooMany =
        this.#restorable.size - purges.reasons.size > limits.restorableIndicesCountMax ||
        shardsLeft > limits.restorableShardsCountMax;
      if ((!isDue && !isTooMany) || purges.isFull) break;
      if (!isTooMany && (tombstones.get(uuid)?.deletedAtMs ?? Infinity) < heldBeforeMs) continue;
      purges.add(uuid, restorable, isDue ? expired : "too many deleted indices are kept");
      shardsLeft -= restorable.shardsCount;
    }
    return purges;
  }

  /**
   * Adds deleted indices to `purges` for each node that lacks disk space or shard slots. If
   * `purges` is still empty, looks for a copy that no node accepts, and adds enough deleted indices
   * of one node to make space for that copy.
   */
  #addForSpace(nowMs: number, purges: PurgeBatch): void {
    const { view, trackers } = this.#deps;
    const holders = [...trackers.values()].filter(
      ({ nodeId, liveness }) => liveness.reachable && view.load(nodeId).deleted.size > 0,
    );
    for (const node of holders)
      this.#addFromNode(node, (freed) => this.#shortageOf(node, freed), purges);
    if (purges.reasons.size > 0) return;
    for (const copy of this.#unplaceableCopies.next(nowMs)) {
      for (const node of holders) {
        if (!acceptsAfterFreeing(copy, node, node.disk?.usedBytes ?? 0)) continue;
        // A dry run with a separate batch shows whether purging all deleted indices of this node
        // would be enough.
        const freedAtMost = this.#addFromNode(node, () => "", new PurgeBatch());
        if (!acceptsAfterFreeing(copy, node, freedAtMost.bytes)) continue;
        const why = `a copy of ${copy.key} needs the space on ${node.nodeId}`;
        this.#addFromNode(
          node,
          ({ bytes }) => (acceptsAfterFreeing(copy, node, bytes) ? undefined : why),
          purges,
        );
        return;
      }
    }
  }

  /**
   * Adds the deleted indices of a node to `purges` while `need` returns a reason, and returns the
   * bytes and copies that the purge frees on the node. Files that the node is already deleting
   * count as freed.
   */
  #addFromNode({ nodeId, held }: NodeTracker, need: PurgeReason, purges: PurgeBatch): Freed {
    const { view } = this.#deps;
    const freed = { bytes: 0, count: 0 };
    if (held === undefined || need(freed) === undefined) return freed;
    const { deleting } = view.load(nodeId);
    for (const uuid of new Set([
      ...deleting,
      ...purges.reasons.keys(),
      ...this.#restorable.keys(),
    ])) {
      const tombstone = view.state.tombstones.get(uuid);
      if (tombstone === undefined || ownValue(tombstone.holders, nodeId) === undefined) continue;
      const why = need(freed);
      if (why === undefined) break;
      purges.add(uuid, this.#restorable.get(uuid), why);
      for (const entry of copiesOfDeleted(tombstone, nodeId, held)) {
        freed.bytes += entry.sizeBytes;
        freed.count += 1;
      }
    }
    return freed;
  }

  #shortageOf(node: NodeTracker, freed: Freed): string | undefined {
    const { view } = this.#deps;
    const { nodeId, held, record } = node;
    const { maxShards } = record.attributes;
    const load = view.load(nodeId);
    const count = (held?.count ?? 0) + load.incoming.size + load.initialPrimaries - freed.count;
    if (maxShards > 0 && count >= maxShards * limits.purgeShardsRatio) {
      return `${nodeId} is near its maximum number of shards`;
    }
    const disk = diskAfter(node, freed.bytes);
    if (disk === undefined || diskStage(disk, view.state.settings) === "roomy") return undefined;
    return `the disk of ${nodeId} is above the low watermark`;
  }
}

/**
 * Returns the disk usage after a purge, or undefined if the usage is unknown or the node keeps the
 * files anyway.
 */
function diskAfter({ disk, record }: NodeTracker, freedBytes: number): DiskStats | undefined {
  if (disk === undefined || !hasCapability(record, "peer_recovery")) return undefined;
  return { ...disk, usedBytes: disk.usedBytes - freedBytes };
}

function acceptsAfterFreeing(
  question: CopyQuestion,
  tracker: NodeTracker,
  freedBytes: number,
): boolean {
  const disk = diskAfter(tracker, freedBytes);
  if (disk === undefined) return false;
  const leaderStats = { ...question.leaderStats, disk: () => disk };
  return decideNode({ ...question, leaderStats, node: tracker.record }).verdict !== "no";
}
