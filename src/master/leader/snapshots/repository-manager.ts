/** Connects the parts that work on one repository, while it keeps its location and its mode. */
import { MasterError, throwIfRejected } from "../../../common/base/errors.js";
import type { ChainReport__Output } from "../../../common/generated/quidditch/data/ChainReport.js";
import { clusterFolder, clusterOfKey, formatKey } from "../../../common/repository/keys.js";
import type { Repository } from "../../../common/model/repository.js";
import { jobsOf, restoreInProgress } from "../../state/snapshots/repository-use.js";
import { BackgroundTask } from "./background-task.js";
import { Catalog } from "./catalog.js";
import { ChainTracker } from "./chain-tracker.js";
import type { Context } from "./context.js";
import { JobRunner } from "./job-runner.js";
import type { Problem, RepositoryHealth, RecordHistory } from "./leader-snapshots.js";
import { limits } from "./limits.js";
import { RepositoryLink } from "./repository-link.js";
import { Sweeper } from "./sweeper.js";
import { assertDefined } from "../../../common/base/assert.js";
import type { IndexRecord } from "../../../common/model/model.js";
import type { SnapshotCreation } from "../../../common/model/snapshot-job.js";
import { Anchors } from "./anchors.js";
import { IdKeeper } from "./id-keeper.js";
import { listRecords } from "./records/record-history.js";
import { Recorder } from "./records/recorder.js";
import { RestoreDamage } from "./restore-damage.js";
import { isAnchor } from "./stored-snapshots.js";

export interface PolicyUploads {
  readonly policy: string;
  /** The indices whose primaries upload their log all the time. */
  readonly indices: readonly IndexRecord[];
}

export class RepositoryManager {
  readonly name: string;
  readonly link: RepositoryLink;
  readonly catalog: Catalog;
  readonly chains: ChainTracker;
  readonly jobs: JobRunner;
  readonly recorder: Recorder;
  readonly #context: Context;
  readonly #anchors: Anchors;
  readonly #ids: IdKeeper;
  readonly #damage: RestoreDamage;
  readonly #locationVersion: number;
  readonly #sweeper: Sweeper;
  readonly #marking: BackgroundTask;

  constructor(context: Context, repository: Repository) {
    this.#context = context;
    this.name = repository.name;
    this.#locationVersion = repository.locationVersion;
    this.link = new RepositoryLink(context, repository);
    this.catalog = new Catalog(context, this.link);
    this.chains = new ChainTracker(context);
    const parts = { context, link: this.link, catalog: this.catalog, chains: this.chains };
    this.#anchors = new Anchors(parts);
    this.recorder = new Recorder(parts, this.#anchors);
    this.jobs = new JobRunner(parts, this.recorder);
    this.#ids = new IdKeeper(context, this.name);
    this.#damage = new RestoreDamage(parts);
    this.#sweeper = new Sweeper(parts, () => this.#anchors.runs.length > 0);
    this.#marking = new BackgroundTask(context, `delete snapshots in ${this.name}`);
  }

  serves({ locationVersion, isReadOnly }: Repository): boolean {
    return (
      locationVersion === this.#locationVersion &&
      isReadOnly === this.link.spec.isReadOnly &&
      this.#context.leadership.clusterUuid === this.catalog.own.clusterUuid
    );
  }

  /** Takes the running policies of this repository. */
  step(uploads: readonly PolicyUploads[]): void {
    const { state, tuning } = this.#context;
    const { name: repository, catalog } = this;
    const jobs = jobsOf(state, repository);
    const creations = jobs.filter((job) => job.stage !== "deleting");
    const job = creations.find(({ stage }) => stage === "running") ?? creations[0];
    const deletedIds = jobs.filter(({ stage }) => stage === "deleting").map(({ id }) => id);
    if (deletedIds.length > 0) this.#marking.request(() => this.#mark(deletedIds));
    // A sweep comes first, so that a queue of snapshots cannot delay it for ever.
    if (!this.jobs.isStarting) this.#sweeper.step();
    this.#stepRecords(uploads, creations, job);
    this.jobs.step(job, !this.#sweeper.isListing && !this.#anchors.hasAny(job?.indices ?? []));
    const running = this.jobs.run;
    const tips = catalog.isLoaded ? catalog.tips : undefined;
    const followed = uploads.flatMap(({ indices }) => indices);
    const runs = [...(running ? [running] : []), ...this.#anchors.runs];
    this.chains.update({ repository, state, tips, followed, runs });
    this.#damage.step();
    const use = { isIdle: catalog.isLoaded && job === undefined, hasPolicy: uploads.length > 0 };
    this.#ids.step(assertDefined(state.repositories.get(repository), "it is registered"), use);
    // A listing reveals a hanging repository long before the deadline of a large upload.
    const idleMs = this.#context.monotonicMs() - (running?.progressAtMs ?? Infinity);
    catalog.keepFresh(idleMs > limits.slowCallMs ? limits.slowCallMs : tuning.refreshIntervalMs);
  }

  /** False while the orders depend on manifests that this leader has not read yet. */
  knowsOrders(uploads: readonly PolicyUploads[]): boolean {
    const hasJobs = jobsOf(this.#context.state, this.name).length > 0;
    return this.catalog.isLoaded || !(hasJobs || uploads.some(({ indices }) => indices.length > 0));
  }

  note(nodeId: string, report: ChainReport__Output): void {
    if (!this.chains.note(nodeId, report) || report.snapshot_id === "") return;
    for (const run of [this.jobs.run, ...this.#anchors.runs]) run?.note(nodeId, report);
  }

  /** The oldest problem. */
  get problem(): Problem | undefined {
    const { catalog, jobs, chains, link } = this;
    const writers = [jobs, this.#anchors, this.recorder, this.#marking, this.#sweeper.task];
    const problems = [catalog.task, ...writers, this.#ids, chains, link].flatMap(
      ({ problem }) => problem ?? [],
    );
    return problems.sort((a, b) => a.sinceMs - b.sinceMs)[0];
  }

  health(): RepositoryHealth {
    const { name, catalog, problem } = this;
    const { unreadable } = catalog.ownList;
    // An archive has only one index, so it is no restorable state of the cluster.
    const snapshots = catalog.ownList.snapshots.filter((one) => !one.isArchive && !isAnchor(one));
    return {
      name,
      isLoaded: catalog.isLoaded,
      problem,
      newestSuccess: snapshots.findLast(({ result, isExtra }) => result === "SUCCESS" && !isExtra),
      newest: snapshots.at(-1),
      unreadable,
    };
  }

  listRecords(clusterUuid: string): Promise<RecordHistory> {
    const parts = { context: this.#context, link: this.link, catalog: this.catalog };
    return listRecords(parts, clusterUuid, (key) => {
      this.recorder.noteDamage(key);
    });
  }

  async cleanUp(): Promise<number> {
    this.#requireWritable();
    return await this.#sweeper.cleanUp();
  }

  async removeCluster(clusterUuid: string): Promise<number> {
    this.#requireWritable();
    const isOther = clusterUuid !== this.catalog.own.clusterUuid && /^[\w-]+$/.test(clusterUuid);
    if (!isOther || !(await this.link.has(formatKey(clusterUuid)))) {
      const text =
        `[${clusterUuid}] is not the UUID of another cluster in repository [${this.name}]; ` +
        "the list of snapshots shows the UUIDs";
      throw new MasterError("invalid_argument", text, { repository: this.name });
    }
    await this.#context.confirmLeadership();
    const { state } = this.#context;
    throwIfRejected(
      restoreInProgress(
        state,
        ({ manifestFolder }) => clusterOfKey(manifestFolder) === clusterUuid,
      ),
    );
    const count = await this.link.delete(clusterFolder(clusterUuid), "ACTION_DELETE_CLUSTER");
    await this.catalog.refresh("all");
    return count;
  }

  /** The schedule of a policy decides when its first snapshot begins, and with it its records. */
  #stepRecords(
    uploads: readonly PolicyUploads[],
    creations: readonly SnapshotCreation[],
    job: SnapshotCreation | undefined,
  ): void {
    const { id, isReadOnly } = this.link.spec;
    const recorded = (id === undefined || isReadOnly ? [] : uploads).flatMap((one) => {
      const snapshotId = this.catalog.newestScheduled(one.policy)?.id;
      return snapshotId === undefined ? [] : { ...one, snapshotId };
    });
    const unfinished = creations.filter(({ policy }) => policy !== undefined);
    this.#anchors.step({
      policies: recorded,
      owners: [...recorded.map(({ snapshotId }) => snapshotId), ...unfinished.map((one) => one.id)],
      job,
      writtenIndices: this.jobs.writtenIndices,
      mayBegin: !this.#sweeper.isListing && !this.jobs.isStarting,
    });
    this.recorder.step(recorded);
  }

  async #mark(deletedIds: readonly string[]): Promise<void> {
    const ids = deletedIds.slice(0, limits.markersCountMax);
    await this.catalog.own.writeMarkers(ids);
    const { epoch } = this.#context.session;
    await this.#context.propose({ kind: "snapshot.deleted", epoch, ids });
  }

  #requireWritable(): void {
    if (!this.link.spec.isReadOnly) return;
    const text = `repository [${this.name}] is read-only; register it without [readonly] first`;
    throw new MasterError("wrong_state", text, { repository: this.name });
  }
}
