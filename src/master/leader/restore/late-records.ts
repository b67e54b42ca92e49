/**
 * Corrects the state with the records of nodes that return after a restore of the masters.
 *
 * Invariant: a record that can have lost changes is not replaced before the leader has read it.
 */
import { crashLaterIfAssertion } from "../../../common/base/crash-later.js";
import { incarnationGapCountMin, isFromClock } from "../../../common/base/unused-numbers.js";
import { shardKey } from "../../placement/view/cluster-view.js";
import type { IndexMappings } from "../../state/commands/mappings.js";
import { reconcileCommand, storableRecord } from "../../state/commands/reconcile.js";
import {
  mappingJsonOf,
  type StoredIndex,
  storedVersionOf,
} from "../../state/encoding/stored-index.js";
import {
  mappingText,
  mergeMappings,
  propertiesOf,
  toMappingTree,
} from "../../state/mappings/mapping.js";
import type { IndexRecord } from "../../../common/model/model.js";
import { isEnabled } from "../../state/versions.js";
import type { NodeTracker, UnreadRecord } from "../health/node-tracker.js";
import { limits } from "../limits.js";
import type { ReportedShard } from "../requests/data-node.js";
import type { Session } from "../session.js";
import { logCorrection } from "./newer-records.js";
import { withoutReplacedGuesses } from "../../state/mappings/guess-marks.js";
import { runToEnd } from "../../../common/base/steps.js";

/** Reads the records one at a time. */
export class LateRecords {
  readonly #session: Session;
  /** The nodes that have `unreadRecords`. */
  readonly #waiting = new Set<NodeTracker>();
  /** The results of `keyOf` for the records that this leader has read. */
  readonly #handled = new Set<string>();
  #isBusy = false;

  constructor(session: Session) {
    this.#session = session;
  }

  /** @param hasReturned True for the first report of a node since it was lost, or to this leader. */
  note(tracker: NodeTracker, entries: readonly ReportedShard[], hasReturned: boolean): void {
    for (const { indexName, indexUuid, indexVersion: version = 0 } of entries) {
      const index = this.#session.view.state.indices.get(indexName);
      if (index?.uuid !== indexUuid) continue;
      const isLate = version > index.version || (hasReturned && mayPrecedeRestore(version, index));
      const isNewest = isLate && version > (tracker.unreadRecords.get(indexUuid)?.version ?? 0);
      if (!isNewest || this.#handled.has(keyOf(indexUuid, version))) continue;
      const shardsCount = index.shards.length;
      tracker.unreadRecords.set(indexUuid, { indexName, shardsCount, version });
      this.#waiting.add(tracker);
    }
    this.tick();
  }

  tick(): void {
    if (this.#isBusy || this.#waiting.size === 0) return;
    this.#isBusy = true;
    this.#readAll()
      .finally(() => {
        this.#isBusy = false;
      })
      .catch((thrown: unknown) => {
        crashLaterIfAssertion(thrown, this.#session.clock);
      });
  }

  async #readAll(): Promise<void> {
    const { trackers } = this.#session;
    for (const tracker of [...this.#waiting]) {
      // A node that is lost reports its records again when it returns.
      if (trackers.get(tracker.nodeId) !== tracker || tracker.held === undefined) {
        tracker.unreadRecords.clear();
      }
      await this.#readOn(tracker);
      if (tracker.unreadRecords.size === 0) this.#waiting.delete(tracker);
    }
  }

  /** Ends at the first call that fails, so that a silent node delays the others only once. */
  async #readOn(tracker: NodeTracker): Promise<void> {
    const { signal } = this.#session;
    const callLimits = { deadlineMs: limits.reportDeadlineMs, signal };
    for (const [indexUuid, record] of [...tracker.unreadRecords]) {
      const key = keyOf(indexUuid, record.version);
      if (!this.#handled.has(key)) {
        const query = { indexUuid, includesRecord: true };
        const response = await tracker.client.records?.describeIndex(query, callLimits);
        if (signal.aborted || response?.ok === false) return;
        const stored = response?.value.stored;
        if (stored !== undefined && !(await this.#correct(record.indexName, stored))) continue;
        // Another node can have an intact file of a record that is damaged on this one.
        if (stored !== undefined) this.#handled.add(key);
      }
      this.#release(tracker, indexUuid, record);
    }
  }

  #release(tracker: NodeTracker, indexUuid: string, record: UnreadRecord): void {
    if (tracker.unreadRecords.get(indexUuid) !== record) return;
    tracker.unreadRecords.delete(indexUuid);
    for (let shard = 0; shard < record.shardsCount; shard += 1) {
      tracker.mark(shardKey(record.indexName, shard));
    }
    this.#session.wake();
  }

  /** Returns false if it must be repeated. */
  async #correct(indexName: string, found: StoredIndex): Promise<boolean> {
    const { view, proposer, log } = this.#session;
    const stored = storableRecord(view.state, found);
    const index = view.state.indices.get(indexName);
    if (index?.uuid !== stored.index.uuid) return true;
    const { mappings } = stored.index;
    const isNewer = storedVersionOf(stored) > index.version;
    const correction = isNewer ? reconcileCommand(index, stored) : undefined;
    const command =
      correction !== undefined && isEnabled(view.state, "losses")
        ? correction
        : mappingCommand(index, isNewer ? mappingJsonOf(stored.index) : unitedText(index, stored));
    if (command === undefined) return true;
    const result = await proposer.propose(command);
    if (result === undefined || (!result.ok && result.code === "version_conflict")) return false;
    if (result.ok) logCorrection(correction ?? { name: indexName, mappings, changes: [] }, log);
    return true;
  }
}

function keyOf(indexUuid: string, version: number): string {
  return `${indexUuid}/${String(version)}`;
}

/** A change after a restore gives the index a higher version than all lost changes have. */
function mayPrecedeRestore(version: number, index: IndexRecord): boolean {
  return isFromClock(index.version) && index.version - version >= incarnationGapCountMin;
}

/**
 * Returns the mapping of the index with the fields that only the record has. A mapping never loses
 * a field, so only a restore can have removed these. If both have a field, the index decides,
 * unless it has only guessed a field that the record declares.
 */
function unitedText(index: IndexRecord, stored: StoredIndex): string | undefined {
  const whole = toMappingTree(index.mappings);
  const old = runToEnd(withoutReplacedGuesses(toMappingTree(stored.index.mappings), whole));
  const current = runToEnd(withoutReplacedGuesses(whole, old));
  const result = mergeMappings(old, current);
  const properties = { ...propertiesOf(old), ...propertiesOf(current) };
  const text = mappingText("merged" in result ? result.merged : { ...current, properties });
  return text === mappingText(whole) ? undefined : text;
}

function mappingCommand(index: IndexRecord, mapping?: string): IndexMappings | undefined {
  if (mapping === undefined) return undefined;
  const { name, uuid: expectedUuid, version: expectedVersion } = index;
  return { kind: "index.mappings", name, expectedUuid, expectedVersion, mapping };
}
