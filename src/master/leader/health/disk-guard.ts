/**
 * Makes indices read-only before a disk is full. An index with a copy on a disk above the flood
 * stage gets a write block. The block is removed when all disks of the index are below the high
 * watermark. As in OpenSearch, the leader sets and removes the block even if an operator has set or
 * removed the block manually.
 */
import type { DiskStats } from "../../placement/view/leader-stats.js";
import { indexNameOf } from "../../placement/view/pending-shards.js";
import { diskStage } from "../../placement/rules/capacity.js";
import { allocationSettings } from "../../state/settings/allocation-settings.js";
import type { IndexRecord } from "../../../common/model/model.js";
import { floodBlockSetting } from "../../../common/model/settings-table.js";
import { limits } from "../limits.js";
import type { Session } from "../session.js";

export type DiskGuardDeps = Pick<Session, "view" | "trackers" | "proposer" | "log">;

export class DiskGuard {
  readonly #deps: DiskGuardDeps;
  readonly #blocked = new Set<string>();
  readonly #proposed = new Set<string>();
  /** By index name: the last proposed change of its block, and the monotonic end of its cooldown. */
  readonly #cooldowns = new Map<string, { readonly isBlock: boolean; readonly untilMs: number }>();

  constructor(deps: DiskGuardDeps) {
    this.#deps = deps;
    for (const index of deps.view.state.indices.values()) this.noteIndex(index.name, index);
  }

  noteIndex(name: string, index: IndexRecord | undefined): void {
    if (index !== undefined && isBlocked(index)) this.#blocked.add(name);
    else this.#blocked.delete(name);
  }

  run(nowMs: number): void {
    for (const [name, { untilMs }] of this.#cooldowns) {
      if (untilMs <= nowMs) this.#cooldowns.delete(name);
    }
    const isEnabled = allocationSettings(this.#deps.view.state.settings).diskThresholdEnabled;
    if (isEnabled) this.#blockFloodedIndices(nowMs);
    const why = isEnabled
      ? "all disks of the index are below the high watermark"
      : "disk watermarks are turned off";
    for (const name of this.#blocked) {
      if (isEnabled && !this.#isBelowHighWatermark(name)) continue;
      if (!this.#propose(name, { value: null, why, nowMs })) return;
    }
  }

  #blockFloodedIndices(nowMs: number): void {
    const { trackers, view } = this.#deps;
    for (const { disk, nodeId } of trackers.values()) {
      if (disk === undefined || diskStage(disk, view.state.settings) !== "flood") continue;
      const why = `the disk of ${nodeId} is above the flood stage: ${usageText(disk)}`;
      for (const key of view.load(nodeId).held) {
        const name = indexNameOf(key);
        if (this.#blocked.has(name)) continue;
        if (!this.#propose(name, { value: "true", why, nowMs })) return;
      }
    }
  }

  #isBelowHighWatermark(name: string): boolean {
    const { trackers, view } = this.#deps;
    const index = view.state.indices.get(name);
    return (index?.shards ?? []).every((shard) =>
      shard.copies.every((copy) => {
        if (copy.state === "UNASSIGNED") return true;
        const { disk, held } = trackers.get(copy.nodeId) ?? {};
        // A node whose report has no disk never causes a block, so it must not keep one.
        if (disk === undefined) return held !== undefined;
        const stage = diskStage(disk, view.state.settings);
        return stage === "roomy" || stage === "low";
      }),
    );
  }

  /**
   * Proposes to set or remove the block of an index, and returns false only if too many proposals
   * are pending.
   */
  #propose(
    name: string,
    change: { readonly value: string | null; readonly why: string; readonly nowMs: number },
  ): boolean {
    if (this.#proposed.size >= limits.floodProposalsCountMax) return false;
    const index = this.#deps.view.state.indices.get(name);
    const { value, why } = change;
    const isBlock = value !== null;
    const cooldown = this.#cooldowns.get(name);
    // A removal does not delay the next block, because a full node may only have restarted.
    const mustWait = cooldown !== undefined && (cooldown.isBlock || !isBlock);
    if (index === undefined || this.#proposed.has(name) || mustWait) return true;
    this.#proposed.add(name);
    this.#cooldowns.set(name, { isBlock, untilMs: change.nowMs + limits.floodRepeatMs });
    const { log, proposer } = this.#deps;
    log.warn(
      { event: "flood-block", index: name, isBlocked: isBlock, why },
      isBlock ? "index is now read-only" : "index is writable again",
    );
    const patch = { custom: { [floodBlockSetting]: value } };
    proposer.submit({ kind: "index.settings", name, expectedUuid: index.uuid, patch }, () => {
      this.#proposed.delete(name);
    });
    return true;
  }
}

function isBlocked(index: IndexRecord): boolean {
  return index.settings.custom[floodBlockSetting] === "true";
}

function usageText({ usedBytes, totalBytes }: DiskStats): string {
  const percent = ((usedBytes / totalBytes) * 100).toFixed(1);
  return `${String(usedBytes)} of ${String(totalBytes)} bytes used, ${percent} %`;
}
