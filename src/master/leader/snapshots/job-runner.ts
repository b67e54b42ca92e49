/** Starts the snapshots of one repository, one at a time, and writes their manifests. */
import { manifestFolder, manifestHeadKey } from "../../../common/repository/keys.js";
import {
  type Manifest,
  manifestObjects,
  type StateLine,
} from "../../../common/repository/manifest.js";
import type { ClusterState } from "../../../common/model/model.js";
import type { SnapshotOutcome } from "../../../common/model/repository.js";
import type { SnapshotCreation } from "../../../common/model/snapshot-job.js";
import { settingLayers } from "../../state/settings/transient-settings.js";
import { BackgroundTask } from "./background-task.js";
import type { Catalog } from "./catalog.js";
import type { ChainTracker } from "./chain-tracker.js";
import type { Context } from "./context.js";
import type { Problem } from "./leader-snapshots.js";
import type { RepositoryLink } from "./repository-link.js";
import { SnapshotRun } from "./snapshot-run.js";

interface Running {
  readonly run: SnapshotRun;
  readonly writing: BackgroundTask;
  isFinal: boolean;
  /** Each attempt writes the same bytes to the same keys, because a failed one can still arrive. */
  frozen?: { readonly folder: string; readonly manifest: Manifest };
}

const outcomes = { SUCCESS: "success", PARTIAL: "partial", FAILED: "failed" } as const;

export class JobRunner {
  readonly #context: Context;
  readonly #link: RepositoryLink;
  readonly #catalog: Catalog;
  readonly #chains: ChainTracker;
  readonly #proposing: BackgroundTask;
  #running: Running | undefined;

  constructor(context: Context, link: RepositoryLink, catalog: Catalog, chains: ChainTracker) {
    this.#context = context;
    this.#link = link;
    this.#catalog = catalog;
    this.#chains = chains;
    this.#proposing = new BackgroundTask(context, `start a snapshot in ${link.spec.name}`);
  }

  get run(): SnapshotRun | undefined {
    return this.#running?.run;
  }

  get problem(): Problem | undefined {
    return this.#running?.writing.problem;
  }

  /** True while the start of a snapshot is being committed. */
  get isStarting(): boolean {
    return this.#proposing.isRunning;
  }

  /** Takes the jobs, the oldest first. */
  step(jobs: readonly SnapshotCreation[], mayBegin: boolean): void {
    const job = jobs.find(({ stage }) => stage === "running") ?? jobs[0];
    if (this.run?.job.id !== job?.id) this.#running = undefined;
    if (job === undefined) return;
    if (!this.#catalog.isLoaded) this.#abandonIfStuck(job, this.#catalog.task);
    else if (this.#running === undefined && mayBegin) this.#begin(job);
    const running = this.#running;
    if (running === undefined) return;
    running.isFinal ||= running.run.check();
    if (!running.isFinal || this.#abandonIfStuck(job, running.writing)) return;
    running.writing.request(() => this.#write(running));
  }

  #begin(job: SnapshotCreation): void {
    const context = this.#context;
    if (job.stage === "waiting") {
      const { epoch } = context.session;
      this.#proposing.request(() => context.propose({ kind: "snapshot.start", epoch, id: job.id }));
      return;
    }
    this.#running = {
      run: new SnapshotRun(context, job, this.#chains, this.#catalog.tips),
      writing: new BackgroundTask(context, `write the manifest of ${job.name}`),
      isFinal: false,
    };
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
    const context = this.#context;
    const { run } = running;
    // The replaced chains must reach the last mark, or no snapshot covers the moments before it.
    running.frozen ??= await this.#chains.flush(run.replacingIndices(), () => this.#freeze(run));
    const { folder, manifest } = running.frozen;
    const { id, result, reason } = manifest.summary;
    const partBytes = context.tuning.manifestPartBytes;
    for (const { key, content } of manifestObjects(folder, manifest, partBytes)) {
      if (key === manifestHeadKey(folder)) await context.confirmLeadership();
      if (context.state.snapshotJobs.get(id)?.stage !== "running") return;
      await this.#link.write(key, content);
    }
    await this.#catalog.own.addManifest(id, folder);
    await this.#finish(run.job, outcomes[result], reason);
  }

  async #finish(job: SnapshotCreation, outcome: SnapshotOutcome, detail: string): Promise<void> {
    const { epoch, log } = this.#context.session;
    const { id, repository, name: snapshot } = job;
    await this.#context.propose({ kind: "snapshot.finish", epoch, id, outcome, detail });
    const fields = { event: "snapshot-ended", repository, snapshot, outcome, detail };
    log[outcome === "success" ? "info" : "warn"](fields, "snapshot of documents ended");
  }

  #freeze(run: SnapshotRun): NonNullable<Running["frozen"]> {
    const { state, leadership, session } = this.#context;
    const { clusterUuid } = this.#catalog.own;
    const { job } = run;
    const reason = run.reason();
    const failedResult = job.allowsPartial ? "PARTIAL" : "FAILED";
    const summary = {
      id: job.id,
      name: job.name,
      clusterUuid,
      clusterName: state.clusterName,
      featureVersion: state.featureVersion,
      number: (this.#catalog.ownList.snapshots.at(-1)?.number ?? 0) + 1,
      result: reason === "" ? "SUCCESS" : failedResult,
      reason,
      startedAtMs: job.sinceMs,
      endedAtMs: this.#context.wallMs(),
      includesGlobalState: job.includesGlobalState,
      metadataJson: job.metadataJson,
      policy: job.policy ?? "",
      isExtra: job.isExtra === true,
      ...(job.isArchive && { isArchive: job.isArchive }),
    } as const;
    // The records are newer than all marks, so their mappings have the fields of all documents.
    const records = run.records().map((index): StateLine => ({ kind: "index", index }));
    const lines = job.includesGlobalState ? [...records, ...globalLines(state)] : records;
    const rank = { epoch: leadership.epoch, version: state.version };
    return {
      folder: manifestFolder(clusterUuid, job.id, rank, session.newId()),
      manifest: { summary, indices: run.manifestLines(), state: lines },
    };
  }
}

function* globalLines(state: ClusterState): Generator<StateLine> {
  for (const template of state.templates.sortedValues()) yield { kind: "template", template };
  for (const policy of state.snapshotPolicies.sortedValues()) yield { kind: "policy", policy };
  for (const policy of state.lifecyclePolicies.sortedValues()) {
    yield { kind: "lifecyclePolicy", policy };
  }
  for (const [name, value] of Object.entries(settingLayers(state.settings).persistent)) {
    yield { kind: "setting", name, value };
  }
}
