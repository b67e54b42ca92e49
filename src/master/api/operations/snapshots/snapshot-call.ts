/** One call of SnapshotAdmin on the leader. All its waits end at the deadline of the call. */
import { MasterError, rejectionError, throwIfRejected } from "../../../../common/base/errors.js";
import type { Steps } from "../../../../common/base/steps.js";
import { shortened } from "../../../../common/base/text.js";
import type { LeaderSnapshots } from "../../../leader/controller.js";
import type { Command } from "../../../state/commands.js";
import { leadershipOf } from "../../../../common/model/adopted-cluster.js";
import type { ClusterState } from "../../../../common/model/model.js";
import type { Repository } from "../../../../common/model/repository.js";
import { repositoryNotFound } from "../../../state/snapshots/repository-use.js";
import { snapshotsGate } from "../../../state/snapshots/snapshot-values.js";
import { awaitState } from "../../await-state.js";
import type { CallContext } from "../../call-context.js";
import { cancelledError, notLeaderError } from "../../call-errors.js";
import { runInSlicesIfLong } from "../../slicer.js";
import { type WriteDeps, writeOptions, type Writer } from "../indices.js";
import type { AtLeader } from "../leader-calls.js";
import { nameBytesMax, pollWaitMsMax, responseMarginMs } from "./limits.js";

/** Adapts a handler to the table in handlers.ts. */
export function withSnapshotCall<Request, Result>(
  handle: (request: Request, call: SnapshotCall) => Result,
): (request: Request, at: AtLeader, deps: WriteDeps) => Result {
  return (request, { context }, deps) => handle(request, new SnapshotCall(context, deps));
}

export class SnapshotCall {
  readonly context: CallContext;
  readonly deps: WriteDeps;
  /** Version of the state before the call has read a repository. */
  readonly checkedVersion: number;

  constructor(context: CallContext, deps: WriteDeps) {
    this.context = context;
    this.deps = deps;
    this.checkedVersion = this.state.version;
  }

  get state(): ClusterState {
    return this.deps.controlPlane.local().state;
  }

  /** The name of this cluster's folder. After a takeover, it differs from the UUID in the state. */
  get clusterUuid(): string {
    return leadershipOf(this.state, 0).clusterUuid;
  }

  /** @throws MasterError `not_leader`, which promises that the call has changed nothing. */
  get leader(): LeaderSnapshots {
    const leader = this.deps.leaderQueries.snapshots();
    if (leader === undefined) throw notLeaderError();
    return leader;
  }

  requireFeature(): void {
    throwIfRejected(snapshotsGate(this.state));
  }

  repository(name: string): Repository {
    this.requireFeature();
    const repository = this.state.repositories.get(name);
    if (repository !== undefined) return repository;
    throw rejectionError(repositoryNotFound(shortened(name, nameBytesMax)));
  }

  /** `action` continues "cannot", and ends with a preposition. */
  requireWritable(name: string, action: string): void {
    if (!this.repository(name).isReadOnly) return;
    const text = `[${name}] cannot ${action} a readonly repository; register it without [readonly]`;
    throw new MasterError("repository_failed", text, { repository: name });
  }

  write(command: Command): ReturnType<Writer["write"]> {
    return this.deps.writer.write(command, writeOptions(this.context));
  }

  /** Waits for work in a repository, which can hang. The work continues after the deadline. */
  async inTime<Result>(work: Promise<Result>): Promise<Result> {
    const { clock } = this.deps;
    const late = Promise.withResolvers<never>();
    const timer = clock.after(Math.max(0, this.context.deadlineMs - clock.monotonicMs()), () => {
      const text =
        "the work in the repository has not ended in time; try again, or check the repository " +
        "with `quidditch-admin status`";
      late.reject(new MasterError("deadline", text));
    });
    try {
      return await Promise.race([work, late.promise]);
    } finally {
      timer.cancel();
    }
  }

  /** Reads a document of a manifest, and keeps only the selected lines in memory. */
  readLines<Line>(lines: AsyncIterable<Line>, isKept: (line: Line) => boolean): Promise<Line[]> {
    const read = async (): Promise<Line[]> => {
      const kept: Line[] = [];
      for await (const line of lines) {
        this.#requireOpen();
        if (isKept(line)) kept.push(line);
      }
      return kept;
    };
    return this.inTime(read());
  }

  run<Result>(steps: Steps<Result>): Promise<Result> {
    const next = (): IteratorResult<undefined, Result> => {
      this.#requireOpen();
      return steps.next();
    };
    return runInSlicesIfLong({ next }, this.deps.clock);
  }

  /** Returns the monotonic time at which a wait must end. */
  endOfWait(waitMs: number): number {
    const endMs = this.deps.clock.monotonicMs() + Math.min(waitMs, pollWaitMsMax);
    return Math.min(endMs, this.context.deadlineMs - responseMarginMs);
  }

  /** Waits until each item has been done once. It is no error if the time ends first. */
  async waitForAll<Item>(
    items: readonly Item[],
    isDone: (item: Item, state: ClusterState) => boolean,
    waitMs: number = pollWaitMsMax,
  ): Promise<void> {
    if (waitMs === 0 || items.length === 0) return;
    const pending = [...items];
    const check = (state: ClusterState): true | undefined => {
      pending.length = pending.findLastIndex((item) => !isDone(item, state)) + 1;
      return pending.length === 0 || undefined;
    };
    const limits = { deadlineMs: this.endOfWait(waitMs), signal: this.context.signal };
    await awaitState(check, limits, this.deps);
  }

  #requireOpen(): void {
    if (this.context.signal.aborted) throw cancelledError();
    if (this.deps.clock.monotonicMs() < this.context.deadlineMs) return;
    const text = "the request has not ended in time; select fewer indices or snapshots";
    throw new MasterError("deadline", text);
  }
}
