/**
 * Switches an index to disk format 2 when its copies have reported that format. A recovering copy
 * counts, too, because it can become in-sync without another request of the leader.
 *
 * The formats of copies are only in reports. So the log entry of a switch names the version that
 * the leader has checked, and is rejected if a shard has changed since. A later recovery converts
 * old files before it reuses them.
 */
import { shardKey } from "../placement/view/cluster-view.js";
import type { Change } from "../state/changes.js";
import type { IndexRecord, ShardCopy, ShardRecord } from "../../common/model/model.js";
import { isFormat2Allowed } from "../state/nodes/disk-formats.js";
import { isBoundToKind } from "../state/nodes/engine-kind.js";
import { limits } from "./limits.js";
import type { Session } from "./session.js";
import { isRestoring } from "../../common/model/restore-origin.js";

export class FormatSwitcher {
  readonly #session: Session;
  /** The indices that have an engine and format 1. */
  readonly #names = new Set<string>();
  readonly #proposed = new Set<string>();
  /** The rest of the current round of checks. */
  #due: string[] = [];
  #nextRoundAtMs = -Infinity;

  constructor(session: Session) {
    this.#session = session;
    for (const index of session.view.state.indices.values()) this.#track(index.name, index);
  }

  note(change: Change): void {
    if (change.kind === "index") this.#track(change.name, change.after);
  }

  tick(nowMs: number): void {
    if (this.#due.length === 0 && nowMs >= this.#nextRoundAtMs) {
      this.#due = [...this.#names];
      this.#nextRoundAtMs = nowMs + limits.formatCheckMs;
    }
    const { state } = this.#session.view;
    let checksLeft = limits.formatChecksCountMax;
    while (checksLeft > 0 && this.#proposed.size < limits.formatSwitchesCountMax) {
      const name = this.#due.pop();
      if (name === undefined) return;
      const index = this.#names.has(name) ? state.indices.get(name) : undefined;
      checksLeft -= index?.shards.length ?? 1;
      if (index !== undefined && isFormat2Allowed(state, index.engineKind)) this.#check(index);
    }
  }

  #track(name: string, index: IndexRecord | undefined): void {
    if (index?.engineKind !== undefined && index.formats === undefined) this.#names.add(name);
    else this.#names.delete(name);
  }

  #check(index: IndexRecord): void {
    const { name, uuid: expectedUuid, shards } = index;
    if (this.#proposed.has(name) || !isBoundToKind(index) || isRestoring(index)) return;
    // Each shard is checked, so that all nodes with unconverted copies report their progress.
    if (shards.map((shard) => this.#isConverted(index, shard)).includes(false)) return;
    const { proposer, epoch, view } = this.#session;
    const target = { name, expectedUuid, checkedVersion: view.state.version };
    this.#proposed.add(name);
    proposer.submit({ kind: "index.switchFormat", epoch, ...target }, () => {
      this.#proposed.delete(name);
    });
  }

  #isConverted(index: IndexRecord, { number, copies, inSync }: ShardRecord): boolean {
    const assigned = copies.filter(({ state }) => state !== "UNASSIGNED");
    const converted = assigned.filter((copy) => this.#hasFormat2(index, number, copy));
    const ids = converted.map(({ allocationId }) => allocationId);
    return converted.length === assigned.length && inSync.every((id) => ids.includes(id));
  }

  /** Requests a newer report if the last one does not show format 2. */
  #hasFormat2({ name, uuid }: IndexRecord, shard: number, copy: ShardCopy): boolean {
    const { trackers, clock } = this.#session;
    const tracker = trackers.get(copy.nodeId);
    // A switch would make a record with lost changes look outdated (late-records.ts).
    if (tracker?.held === undefined || tracker.unreadRecords.has(uuid)) return false;
    const { held } = tracker;
    const entry = held
      .of(shardKey(name, shard))
      .find((one) => one.allocationId === copy.allocationId);
    if (entry?.diskFormat === 2) return true;
    const nowMs = clock.monotonicMs();
    const gapMs = (1000 * held.count * trackers.size) / limits.polledShardsPerSecCount;
    if (nowMs - tracker.heldAtMs >= Math.max(gapMs, limits.formatCheckMs))
      tracker.requestReport(nowMs);
    return false;
  }
}
