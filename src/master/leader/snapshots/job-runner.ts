/** Starts the snapshots of one repository, one at a time, and ends them. */
import type { SnapshotOutcome } from "../../../common/model/repository.js";
import type { SnapshotCreation } from "../../../common/model/snapshot-job.js";
import { BackgroundTask } from "./background-task.js";
import type { Context } from "./context.js";
import type { Problem } from "./leader-snapshots.js";
import { ManifestWriter, type RunParts } from "./manifest-writer.js";
import type { IndexRef } from "./orders.js";
import type { Recorder } from "./records/recorder.js";
import { SnapshotRun } from "./snapshot-run.js";

type Records = Pick<Recorder, "isRecording" | "catchUp">;

interface Running {
  readonly run: SnapshotRun;
  readonly writer: ManifestWriter;
  isFinal: boolean;
  isWritten?: true;
}

const outcomes = { SUCCESS: "success", PARTIAL: "partial", FAILED: "failed" } as const;

export class JobRunner {
  readonly #context: Context;
  readonly #parts: RunParts;
  readonly #recorder: Records;
  readonly #proposing: BackgroundTask;
  #running: Running | undefined;

  constructor(parts: RunParts, recorder: Records) {
    this.#context = parts.context;
    this.#parts = parts;
    this.#recorder = recorder;
    this.#proposing = new BackgroundTask(
      parts.context,
      `start a snapshot in ${parts.link.spec.name}`,
    );
  }

  get run(): SnapshotRun | undefined {
    return this.#running?.run;
  }

  get problem(): Problem | undefined {
    return this.#running?.writer.task.problem;
  }

  /** The indices of a snapshot that has written its manifest, but has not ended yet. */
  get writtenIndices(): readonly IndexRef[] {
    return this.#running?.isWritten === true ? this.#running.run.job.indices : [];
  }

  /** True while the start of a snapshot is being committed. */
  get isStarting(): boolean {
    return this.#proposing.isRunning;
  }

  /** Takes the running job, or else the oldest one. */
  step(job: SnapshotCreation | undefined, mayBegin: boolean): void {
    const { catalog } = this.#parts;
    if (this.run?.job.id !== job?.id) this.#running = undefined;
    if (job === undefined) return;
    if (!catalog.isLoaded) this.#abandonIfStuck(job, catalog.task);
    else if (this.#running === undefined && mayBegin) this.#begin(job);
    const running = this.#running;
    if (running === undefined) return;
    running.isFinal ||= running.run.check();
    if (!running.isFinal || this.#abandonIfStuck(job, running.writer.task)) return;
    running.writer.task.request(() => this.#write(running));
  }

  #begin(job: SnapshotCreation): void {
    const context = this.#context;
    if (job.stage === "waiting") {
      const { epoch } = context.session;
      this.#proposing.request(() => context.propose({ kind: "snapshot.start", epoch, id: job.id }));
      return;
    }
    const { chains, catalog } = this.#parts;
    const { tips } = catalog;
    const mayBeFirst = this.#recorder.isRecording && job.isArchive !== true;
    const uuids = mayBeFirst ? job.indices.map(({ uuid }) => uuid) : [];
    const firstUuids = new Set(uuids.filter((uuid) => !tips.has(uuid)));
    const run = new SnapshotRun(context, job, chains, { tips, firstUuids });
    this.#running = { run, writer: new ManifestWriter(this.#parts, run), isFinal: false };
  }

  #abandonIfStuck(job: SnapshotCreation, task: BackgroundTask): boolean {
    const context = this.#context;
    const { problem, failingForMs, isRunning } = task;
    if (problem === undefined || isRunning || failingForMs < context.tuning.stallMs) return false;
    this.#proposing.request(async () => {
      const { id, name, repository, stage } = job;
      const checkedVersion = context.state.version;
      await this.#finish(job, "abandoned", problem.message);
      if (stage === "waiting") return;
      // The marker hides a manifest that arrives late, and lets a sweep delete the new chains.
      const snapshots = [{ id, name }];
      await context.propose({ kind: "snapshot.delete", repository, snapshots, checkedVersion });
    });
    return true;
  }

  async #write(running: Running): Promise<void> {
    const [{ writer }, { job }] = [running, running.run];
    const summary = await writer.write(
      () => (this.#recorder.isRecording ? { hasRecords: true } : {}),
      () => this.#context.state.snapshotJobs.get(job.id)?.stage === "running",
    );
    if (summary === undefined) return;
    running.isWritten = true;
    // The latest record must not be older than a finished snapshot.
    if (this.#recorder.isRecording) await this.#recorder.catchUp();
    await this.#finish(job, outcomes[summary.result], summary.reason);
  }

  async #finish(job: SnapshotCreation, outcome: SnapshotOutcome, detail: string): Promise<void> {
    const { epoch, log } = this.#context.session;
    const { id, repository, name: snapshot } = job;
    await this.#context.propose({ kind: "snapshot.finish", epoch, id, outcome, detail });
    const fields = { event: "snapshot-ended", repository, snapshot, outcome, detail };
    log[outcome === "success" ? "info" : "warn"](fields, "snapshot of documents ended");
  }
}
