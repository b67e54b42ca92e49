/** Runs the tasks of one policy when they are due. It proposes nothing in between. */
import { errorText, MasterError, rejectionError } from "../../../common/base/errors.js";
import { lastResult } from "../../../common/base/last-result.js";
import { datePrinterOf } from "../../../common/dates/date-printer.js";
import { timeZoneOf } from "../../../common/dates/time-zones.js";
import type { IndexRecord } from "../../../common/model/model.js";
import type { PolicyTask, SnapshotPolicy } from "../../../common/model/snapshot-policy.js";
import { nextRunOf, type PolicyRun } from "../../state/snapshots/policy-runs.js";
import { jobsOf, repositoryNotFound } from "../../state/snapshots/repository-use.js";
import { BackgroundTask } from "./background-task.js";
import type { Context } from "./context.js";
import type { ListedSnapshot, PolicyHealth } from "./leader-snapshots.js";
import { limits } from "./limits.js";
import { type IndexRef, liveIndex } from "./orders.js";
import {
  isStartingSuccessor,
  needsExtraSnapshot,
  selectIndices,
  type Selection,
} from "./policy-indices.js";
import type { RepositoryManager } from "./repository-manager.js";
import type { RestoreTests } from "./restore-tests.js";
import { expiredSnapshots, type RetentionRules } from "./retention.js";
import { dueTask, policyTimes } from "./schedule.js";
import { deletionHold } from "../../state/settings/held-deletions.js";
import { noProtection, type Protection, ProtectionTracker } from "./protection.js";
import { LateDeletions } from "./late-deletions.js";
import { isAnchor } from "./stored-snapshots.js";

interface Begun {
  readonly id: string;
  readonly name: string;
}

export class PolicyRunner {
  policy: SnapshotPolicy;
  readonly #context: Context;
  readonly #tests: RestoreTests;
  readonly #task: BackgroundTask;
  readonly #selection = lastResult<Selection>();
  readonly #tracker: ProtectionTracker;
  readonly #late: LateDeletions;
  /** Monotonic time since which the policy has an unfinished snapshot. */
  #busySinceMs: number | undefined;
  /** Undefined while the repository is not listed. */
  #protection: Protection | undefined;

  constructor(context: Context, tests: RestoreTests, policy: SnapshotPolicy) {
    this.#context = context;
    this.#tests = tests;
    this.policy = policy;
    this.#tracker = new ProtectionTracker(context);
    this.#late = new LateDeletions(context);
    this.#task = new BackgroundTask(context, `run the policy ${policy.name}`);
  }

  /** The indices whose primaries upload their log all the time. */
  get followed(): readonly IndexRecord[] {
    return this.policy.isEnabled ? this.#select().indices : [];
  }

  step(manager: RepositoryManager | undefined): void {
    this.#late.watchClock();
    const isLoaded = manager?.catalog.isLoaded ?? true;
    this.#protection = isLoaded ? this.#protectionIn(manager) : undefined;
    const { isEnabled } = this.policy;
    if (!isEnabled || (!isLoaded && manager?.catalog.task.problem === undefined)) return;
    if (manager !== undefined) this.#testIfDue(manager);
    if (this.#isBusy()) return;
    const mayDelete = !this.#isHeld && this.#late.waiting(this.policy) === undefined;
    const task = dueTask(this.policy, this.#context.policyMs(), mayDelete);
    if (task === "creation") this.#request(task, () => this.create());
    else if (task === "deletion") this.#request(task, (run) => this.#delete(run, manager));
    else if (manager !== undefined && manager.link.spec.id === undefined)
      this.#addExtraIfNeeded(manager);
  }

  async create(): Promise<Begun> {
    const { name, creation } = this.policy;
    if (creation === undefined) {
      const text = `snapshot policy [${name}] only deletes snapshots; add [creation] to it`;
      throw new MasterError("invalid_argument", text, { policy: name });
    }
    const { indices, problem } = this.#select();
    if (problem !== undefined) throw new MasterError("invalid_argument", problem, { policy: name });
    return await this.#begin("creation", indices);
  }

  health(hasReports: boolean, manager: RepositoryManager | undefined): PolicyHealth {
    const { name, repository, isEnabled } = this.policy;
    const { creation, test } = policyTimes(this.policy, this.#context.policyMs());
    return {
      name,
      repository,
      isEnabled,
      isKnown: hasReports && this.#protection !== undefined,
      snapshotDueAtMs: creation.successDueAtMs,
      testDueAtMs: test.successDueAtMs,
      ...(this.#protection ?? noProtection),
      announced: this.#late.waiting(this.policy),
      ...(this.#isHeld &&
        manager?.catalog.isLoaded === true && {
          heldNames: expiredSnapshots(...this.#retention(manager)).map((snapshot) => snapshot.name),
        }),
    };
  }

  get #isHeld(): boolean {
    return deletionHold(this.#context.state.settings, this.#context.clusterMs()) !== undefined;
  }

  #protectionIn(manager: RepositoryManager | undefined): Protection {
    const { indices } = this.#select();
    if (manager !== undefined) return this.#tracker.update(this.policy, manager, indices);
    return { ...noProtection, unprotected: indices.map(({ name }) => name) };
  }

  /** True while a snapshot of the policy waits or runs. */
  #isBusy(): boolean {
    const { name, repository } = this.policy;
    const jobs = jobsOf(this.#context.state, repository);
    const isBusy = jobs.some((job) => job.stage !== "deleting" && job.policy === name);
    const nowMs = this.#context.monotonicMs();
    if (this.#busySinceMs !== undefined) this.#late.creationMs = nowMs - this.#busySinceMs;
    this.#busySinceMs = isBusy ? (this.#busySinceMs ?? nowMs) : undefined;
    return isBusy;
  }

  #select(): Selection {
    const { state } = this.#context;
    const { policy } = this;
    if (policy.creation === undefined) return { indices: [] };
    return this.#selection([state.indices, policy.version], () => selectIndices(state, policy));
  }

  /** Records a failure, so that it is visible and the task waits for its next time. */
  #request(task: PolicyTask, attempt: (run: PolicyRun) => Promise<unknown>): void {
    const context = this.#context;
    const run = nextRunOf(this.policy, task, context.session.epoch);
    this.#task.request(async () => {
      const failure = { isSuccess: false, startedAtMs: context.policyMs() };
      try {
        await attempt(run);
      } catch (thrown) {
        if (!(thrown instanceof MasterError) || transientCodes.includes(thrown.code)) throw thrown;
        const result = { ...failure, snapshotId: "", snapshotName: "", detail: thrown.message };
        await context.propose({ kind: "snapshotPolicy.ran", run, result });
      }
    });
  }

  async #begin(task: "creation" | "extra", indices: readonly IndexRecord[]): Promise<Begun> {
    const { state, session } = this.#context;
    const { repository, includesGlobalState, allowsPartial, metadataJson } = this.policy;
    const name = snapshotNameOf(this.policy, this.#context.wallMs(), session.random.uint32());
    const { indexUuid: id } = await this.#context.propose({
      kind: "snapshot.create",
      snapshot: {
        repository,
        name,
        indices: indices.map((index) => ({ name: index.name, uuid: index.uuid })),
        includesGlobalState,
        allowsPartial,
        metadataJson,
      },
      checkedVersion: state.version,
      run: nextRunOf(this.policy, task, session.epoch),
    });
    return { id, name };
  }

  #addExtraIfNeeded(manager: RepositoryManager): void {
    const { state, tuning } = this.#context;
    const { extra, creation } = this.policy.tasks;
    if (Math.abs(this.#context.policyMs() - extra.lastRunAtMs) < tuning.extraGapMs) return;
    // The schedule decides when the first snapshot begins.
    if (creation.lastSuccess === undefined && this.#newestScheduled(manager) === undefined) return;
    if (manager.catalog.own.stored === undefined || manager.jobs.run !== undefined) return;
    // A rollover also changes the old index. A snapshot of only that one would delay the next one.
    if (this.followed.some((index) => isStartingSuccessor(index, this.#context.clusterMs())))
      return;
    const indices = this.followed.filter((index) => needsExtraSnapshot(state, manager, index));
    if (indices.length > 0) this.#request("extra", () => this.#begin("extra", indices));
  }

  async #delete(run: PolicyRun, manager: RepositoryManager | undefined): Promise<void> {
    const context = this.#context;
    const { repository } = this.policy;
    if (manager === undefined) throw rejectionError(repositoryNotFound(repository));
    const checkedVersion = context.state.version;
    await manager.catalog.refresh("own");
    const retention = this.#retention(manager);
    if (!this.#late.allows(this.policy, ...retention)) return;
    const snapshots = expiredSnapshots(...retention)
      .slice(0, limits.deletionsCountMax)
      .map(({ id, name }) => ({ id, name }));
    await context.propose({ kind: "snapshot.delete", repository, snapshots, checkedVersion, run });
  }

  #retention(manager: RepositoryManager): [listed: ListedSnapshot[], rules: RetentionRules] {
    const context = this.#context;
    const { name: policy, deletion } = this.policy;
    const policies = context.state.snapshotPolicies.sortedValues();
    const rules = {
      countMin: 1,
      ...deletion,
      policy,
      policyNames: policies.map(({ name }) => name),
      keptIds: new Set([
        ...policies.flatMap(({ tasks }) => tasks.test.lastSuccess?.snapshotId ?? []),
        ...this.#tests.unfinished.map(({ snapshot }) => snapshot.id),
        ...context.restoringIds(),
        ...this.#fallbackIds(manager),
        ...this.#liveArchiveIds(manager),
      ]),
      nowMs: context.wallMs(),
    };
    return [manager.catalog.ownList.snapshots.filter((one) => !isAnchor(one)), rules];
  }

  /** Returns the last complete snapshot of each index that has failed in the newest one. */
  #fallbackIds(manager: RepositoryManager): string[] {
    const { indices = [] } = this.#newestScheduled(manager) ?? {};
    return indices
      .filter(({ isComplete }) => !isComplete)
      .flatMap(({ uuid }) => manager.catalog.tips.get(uuid)?.snapshot.id ?? []);
  }

  /** Returns the archives of existing indices, which their policies would take again. */
  #liveArchiveIds({ catalog }: RepositoryManager): string[] {
    const isLive = (index: IndexRef): boolean =>
      liveIndex(this.#context.state, index) !== undefined;
    return catalog.ownList.snapshots
      .filter(({ isArchive, indices }) => isArchive === true && indices.some(isLive))
      .map(({ id }) => id);
  }

  #testIfDue(manager: RepositoryManager): void {
    const nowMs = this.#context.policyMs();
    const { nextRunAtMs = Infinity } = policyTimes(this.policy, nowMs).test;
    if (nowMs < nextRunAtMs || this.#tests.unfinished.length > 0) return;
    const snapshot = this.#newestScheduled(manager);
    if (snapshot !== undefined) this.#tests.start(manager, snapshot);
  }

  #newestScheduled({ catalog }: RepositoryManager): ListedSnapshot | undefined {
    return catalog.newestScheduled(this.policy.name);
  }
}

const transientCodes = ["leader_lost", "not_leader", "version_conflict", "snapshot_in_use"];

/** The random part makes the name unique without a listing. */
function snapshotNameOf(policy: SnapshotPolicy, nowMs: number, random: number): string {
  const { name, dateFormat, dateTimeZone } = policy;
  try {
    const zone = timeZoneOf(dateTimeZone === "" ? "UTC" : dateTimeZone);
    const print = datePrinterOf(dateFormat === "" ? "yyyy-MM-dd'T'HH:mm:ss" : dateFormat, zone);
    const text = `${name}-${print(nowMs)}-${random.toString(16).padStart(8, "0")}`;
    return text.toLowerCase().replaceAll(/[\s\\/*?"<>|,#]/g, "-");
  } catch (thrown) {
    const text = `cannot name the snapshot: ${errorText(thrown)}; correct [date_format]`;
    throw new MasterError("invalid_argument", text, { policy: name });
  }
}
