/** The services that the parts of this folder share: waits, proposals and calls to data nodes. */
import { MasterError, rejectionError } from "../../../common/base/errors.js";
import type { Command } from "../../state/commands.js";
import { leadershipOf } from "../../../common/model/adopted-cluster.js";
import { type ClusterState, hasCapability } from "../../../common/model/model.js";
import { isRestoring } from "../../../common/model/restore-origin.js";
import type { CommandResult } from "../../state/outcome.js";
import type { NodeTracker } from "../health/node-tracker.js";
import type { Leadership } from "../requests/data-node.js";
import type { SnapshotExchanges } from "../requests/snapshot-wire.js";
import type { Session } from "../session.js";
import { limits, type SnapshotTuning } from "./limits.js";
import { policyTimeMs } from "../../state/snapshots/wall-times.js";

export class Context {
  readonly session: Session;
  readonly tuning: SnapshotTuning;
  /** Schedules a step of the `SnapshotDriver`. */
  readonly wake: () => void;
  /** The folders of the running probes, which a sweep must keep. */
  readonly probeFolders: Set<string> = new Set<string>();
  readonly #waits = new Set<() => void>();

  constructor(session: Session, tuning: SnapshotTuning, wake: () => void) {
    this.session = session;
    this.tuning = tuning;
    this.wake = wake;
  }

  get state(): ClusterState {
    return this.session.view.state;
  }

  get leadership(): Leadership {
    return leadershipOf(this.state, this.session.epoch);
  }

  monotonicMs(): number {
    return this.session.clock.monotonicMs();
  }

  /** The clock for snapshots, records and moments. It can be set back. */
  wallMs(): number {
    return Math.floor(this.session.clock.wallMs());
  }

  /** The time of the cluster state, which never decreases. Markers and holds use it. */
  clusterMs(): number {
    return Math.floor(this.session.controlPlane.nowMs());
  }

  /** The clock of the times in jobs and policies. */
  policyMs(): number {
    return policyTimeMs(this.state, this.wallMs(), this.clusterMs());
  }

  /** The snapshots from which indices are being restored. */
  restoringIds(): Set<string> {
    const restoring = [...this.state.indices.values()].filter(isRestoring);
    return new Set(restoring.flatMap(({ restoredFrom }) => restoredFrom?.snapshotId ?? []));
  }

  /** The nodes that can receive a call now. */
  usableNodes(): NodeTracker[] {
    const { fence, trackers } = this.session;
    if (!fence.maySend()) return [];
    return [...trackers.values()].filter(
      ({ record, liveness, held }) =>
        hasCapability(record, "snapshots") && liveness.reachable && held !== undefined,
    );
  }

  /** @throws MasterError `repository_failed` or `not_leader` */
  async call<M extends keyof SnapshotExchanges>(
    node: NodeTracker,
    method: M,
    request: SnapshotExchanges[M]["request"],
  ): Promise<SnapshotExchanges[M]["response"]> {
    const { fence, signal } = this.session;
    if (!fence.maySend()) throw notLeader();
    const { clusterUuid, epoch } = this.leadership;
    const leader = { cluster_uuid: clusterUuid, epoch, process_uuid: node.record.processUuid };
    const callLimits = { deadlineMs: this.tuning.callMs, signal };
    const result = await node.client.snapshots?.call(method, { ...request, leader }, callLimits);
    if (signal.aborted) throw notLeader();
    if (result?.ok === true) return result.value;
    const reason = result?.failure.message.slice(0, limits.reasonLengthMax) ?? "not supported";
    throw new MasterError("repository_failed", `node [${node.nodeId}]: ${reason}`);
  }

  /** @throws MasterError if the command is rejected, or if its result is unknown. */
  async propose(command: Command): Promise<Extract<CommandResult, { ok: true }>> {
    const result = await this.session.proposer.propose(command);
    if (result === undefined) {
      throw new MasterError("leader_lost", "the masters did not confirm the change in time");
    }
    if (!result.ok) throw rejectionError(result);
    return result;
  }

  /** Afterwards, each later leader sees all that was in the repository before this call. */
  async confirmLeadership(): Promise<void> {
    if (!(await this.session.fence.confirmNow())) throw notLeader();
  }

  /** Checks `isDone` after each step. Returns false after `timeoutMs`. */
  async until(isDone: () => boolean, timeoutMs: number): Promise<boolean> {
    const endMs = this.monotonicMs() + timeoutMs;
    for (;;) {
      if (this.session.signal.aborted) throw notLeader();
      if (isDone()) return true;
      if (this.monotonicMs() >= endMs) return false;
      await new Promise<void>((resolve) => this.#waits.add(resolve));
    }
  }

  resumeWaits(): void {
    for (const resume of this.#waits) resume();
    this.#waits.clear();
  }
}

function notLeader(): MasterError {
  return new MasterError("not_leader", "this master no longer leads; try again");
}

/** Runs a few calls at a time. After a failure, it starts no more. */
export async function inParallel<Item>(
  items: readonly Item[],
  call: (item: Item) => Promise<void>,
): Promise<void> {
  for (let at = 0; at < items.length; at += limits.parallelCallsCount) {
    await Promise.all(items.slice(at, at + limits.parallelCallsCount).map(call));
  }
}
