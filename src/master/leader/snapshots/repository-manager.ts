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
import type { Problem, RepositoryHealth } from "./leader-snapshots.js";
import { limits } from "./limits.js";
import type { IndexRef } from "./orders.js";
import { RepositoryLink } from "./repository-link.js";
import { Sweeper } from "./sweeper.js";

export class RepositoryManager {
  readonly name: string;
  readonly link: RepositoryLink;
  readonly catalog: Catalog;
  readonly chains: ChainTracker;
  readonly jobs: JobRunner;
  readonly #context: Context;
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
    this.jobs = new JobRunner(context, this.link, this.catalog, this.chains);
    this.#sweeper = new Sweeper(context, this.link, this.catalog.own);
    this.#marking = new BackgroundTask(context, `delete snapshots in ${this.name}`);
  }

  serves({ locationVersion, isReadOnly }: Repository): boolean {
    return (
      locationVersion === this.#locationVersion &&
      isReadOnly === this.link.spec.isReadOnly &&
      this.#context.leadership.clusterUuid === this.catalog.own.clusterUuid
    );
  }

  step(followed: readonly IndexRef[]): void {
    const { state, tuning } = this.#context;
    const { name: repository, catalog } = this;
    const jobs = jobsOf(state, repository);
    const creations = jobs.filter((job) => job.stage !== "deleting");
    const deletedIds = jobs.filter(({ stage }) => stage === "deleting").map(({ id }) => id);
    if (deletedIds.length > 0) this.#marking.request(() => this.#mark(deletedIds));
    // A sweep comes first, so that a queue of snapshots cannot delay it for ever.
    if (!this.jobs.isStarting) this.#sweeper.step();
    this.jobs.step(creations, !this.#sweeper.isListing);
    const running = this.jobs.run;
    const tips = catalog.isLoaded ? catalog.tips : undefined;
    this.chains.update({ repository, state, tips, followed, running });
    // A listing reveals a hanging repository long before the deadline of a large upload.
    const idleMs = this.#context.monotonicMs() - (running?.progressAtMs ?? Infinity);
    catalog.keepFresh(idleMs > limits.slowCallMs ? limits.slowCallMs : tuning.refreshIntervalMs);
  }

  /** False while the orders depend on manifests that this leader has not read yet. */
  knowsOrders(followed: readonly IndexRef[]): boolean {
    return (
      this.catalog.isLoaded || followed.length + jobsOf(this.#context.state, this.name).length === 0
    );
  }

  note(nodeId: string, report: ChainReport__Output): void {
    if (this.chains.note(nodeId, report)) this.jobs.run?.note(nodeId, report);
  }

  /** The oldest problem. */
  get problem(): Problem | undefined {
    const { catalog, jobs, chains, link } = this;
    const parts = [catalog.task, jobs, this.#marking, this.#sweeper.task, chains, link];
    const problems = parts.flatMap(({ problem }) => problem ?? []);
    return problems.sort((a, b) => a.sinceMs - b.sinceMs)[0];
  }

  health(): RepositoryHealth {
    const { name, catalog, problem } = this;
    const { unreadable } = catalog.ownList;
    // An archive has only one index, so it is no restorable state of the cluster.
    const snapshots = catalog.ownList.snapshots.filter(({ isArchive }) => !isArchive);
    return {
      name,
      isLoaded: catalog.isLoaded,
      problem,
      newestSuccess: snapshots.findLast(({ result, isExtra }) => result === "SUCCESS" && !isExtra),
      newest: snapshots.at(-1),
      unreadable,
    };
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
