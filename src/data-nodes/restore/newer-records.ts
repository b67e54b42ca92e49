/**
 * After a restore of the masters, copies can store a newer record of their index than the state
 * has. The restore corrects the state with the records of the nodes that respond. The leader does
 * the same for nodes that return later. `index.reconcile` describes the correction.
 */
import { crashLaterIfAssertion } from "../../base/crash-later.js";
import type { Logger } from "../../base/log.js";
import { mappingsProblem } from "../../state/commands/mappings.js";
import {
  type IndexReconcile,
  lossRecordsOf,
  reconcileCommand,
} from "../../state/commands/reconcile.js";
import {
  mappingJsonOf,
  type StoredIndex,
  storedVersionOf,
} from "../../state/encoding/stored-index.js";
import { limits as stateLimits } from "../../state/limits.js";
import type { ClusterState } from "../../state/model/model.js";
import { isEnabled } from "../../state/versions.js";
import type { NodeTracker } from "../health/node-tracker.js";
import { limits } from "../limits.js";
import type { ReportedShard } from "../requests/data-node.js";
import type { Session } from "../session.js";

/** Returns the restored state with the corrections for records that are newer than its indices. */
export function withNewerRecords(
  cluster: ClusterState,
  records: readonly StoredIndex[],
  { nowMs, log }: { readonly nowMs: number; readonly log: Logger },
): ClusterState {
  const byUuid = new Map(records.map((stored) => [stored.index.uuid, stored]));
  let { indices, losses } = cluster;
  for (const index of cluster.indices.values()) {
    const stored = byUuid.get(index.uuid);
    if (stored === undefined || storedVersionOf(stored) <= index.version) continue;
    const command = reconcileCommand(index, stored);
    const { mappings = index.mappings, storedVersion } = command;
    if (mappingsProblem(mappings) !== undefined) continue;
    const version = Math.min(storedVersion + 1, cluster.version);
    indices = indices.set(index.name, { ...index, mappings, version });
    logCorrection(command, log);
    if (!isEnabled(cluster, "losses")) continue;
    losses = [...losses, ...lossRecordsOf(command, nowMs)].slice(-stateLimits.lossesCountMax);
  }
  return { ...cluster, indices, losses };
}

function logCorrection({ name, mappings, changes }: IndexReconcile, log: Logger): void {
  if (mappings === undefined && changes.length === 0) return;
  const lost = changes.map(({ key, value }) => `${key}: ${value || "none"}`).join("; ");
  log.warn(
    { event: "index-newer-on-nodes", index: name, takesMapping: mappings !== undefined, lost },
    "data nodes have stored changes of an index that the masters had lost",
  );
}

interface NewerRecord {
  readonly nodeId: string;
  readonly indexName: string;
  readonly version: number;
}

/** Reads the newer records that nodes report to the leader, one at a time. */
export class NewerRecords {
  readonly #session: Session;
  /** By index UUID. */
  readonly #waiting = new Map<string, NewerRecord>();
  /** Highest version that this leader has handled, by index UUID. */
  readonly #handled = new Map<string, number>();
  #isBusy = false;

  constructor(session: Session) {
    this.#session = session;
  }

  note({ nodeId }: NodeTracker, entries: readonly ReportedShard[]): void {
    for (const { indexName, indexUuid, indexVersion: version = 0 } of entries) {
      const record = { nodeId, indexName, version };
      const isNewest = version > (this.#waiting.get(indexUuid)?.version ?? 0);
      if (isNewest && this.#isNewer(indexUuid, record)) this.#waiting.set(indexUuid, record);
    }
    this.tick();
  }

  tick(): void {
    if (this.#isBusy || this.#waiting.size === 0) return;
    this.#isBusy = true;
    this.#handleAll()
      .finally(() => {
        this.#isBusy = false;
      })
      .catch((thrown: unknown) => {
        crashLaterIfAssertion(thrown, this.#session.clock);
      });
  }

  async #handleAll(): Promise<void> {
    for (const [uuid, record] of [...this.#waiting]) {
      if (this.#session.signal.aborted) return;
      if (this.#isNewer(uuid, record) && !(await this.#handle(uuid, record))) continue;
      if (this.#waiting.get(uuid) === record) this.#waiting.delete(uuid);
    }
  }

  #isNewer(uuid: string, { indexName, version }: NewerRecord): boolean {
    const index = this.#session.view.state.indices.get(indexName);
    return index?.uuid === uuid && version > Math.max(index.version, this.#handled.get(uuid) ?? 0);
  }

  /** Returns false if it must be repeated. A node that is lost reports again when it returns. */
  async #handle(indexUuid: string, { nodeId, indexName, version }: NewerRecord): Promise<boolean> {
    const { trackers, view, proposer, signal, log } = this.#session;
    const tracker = trackers.get(nodeId);
    if (tracker?.held === undefined || tracker.client.records === undefined) return true;
    const callLimits = { deadlineMs: limits.reportDeadlineMs, signal };
    const response = await tracker.client.records.describeIndex(
      { indexUuid, includesRecord: true },
      callLimits,
    );
    if (!response.ok) return false;
    const { stored } = response.value;
    const index = view.state.indices.get(indexName);
    if (
      stored !== undefined &&
      index?.uuid === indexUuid &&
      storedVersionOf(stored) > index.version
    ) {
      const command = reconcileCommand(index, stored);
      const mapping = {
        kind: "index.mappings",
        name: indexName,
        expectedUuid: indexUuid,
        mapping: mappingJsonOf(stored.index),
      } as const;
      const result = await proposer.propose(isEnabled(view.state, "losses") ? command : mapping);
      if (result === undefined) return false;
      logCorrection(command, log);
    }
    this.#handled.set(indexUuid, version);
    return true;
  }
}
