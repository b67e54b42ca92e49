/**
 * Decides the steps of lifecycle policies that need a repository: the action `snapshot`, and the
 * proof before `delete`. An archive is a snapshot that such a step has begun.
 *
 * - The record of an index names its archive, so a new leader repeats only the check.
 * - A check counts for one version of the index and one location of the repository. That version
 *   has the write block, so the index has accepted no write after the marks of the check.
 * - An archive is deleted here only if it has failed, or if the present primaries wrote it after
 *   the block and it has a defect. After a forced primary, an outdated one can have documents that
 *   the index has lost.
 */
import { assertDefined } from "../../../common/base/assert.js";
import { lastResult } from "../../../common/base/last-result.js";
import type { Wait } from "../../state/lifecycle/wait.js";
import type { SnapshotRef } from "../../../common/model/index-lifecycle.js";
import { type Action, stateNamed } from "../../../common/model/lifecycle-policy.js";
import type { ClusterState, IndexRecord } from "../../../common/model/model.js";
import { policyOf } from "../../state/policies/position.js";
import { repositoriesOf } from "../../state/policies/proofs.js";
import type { Step } from "../../state/policies/step.js";
import { clusterSettings, settingValue } from "../../../common/model/settings-table.js";
import type { ArchiveChecks, CheckSubject } from "./archive-checks.js";
import { archiveName, baseOfName, baseOfPattern } from "./archive-names.js";
import {
  type ArchiveWait,
  failing,
  primariesWait,
  unusableRepository,
  working,
} from "./archive-waits.js";
import { BackgroundTask } from "./background-task.js";
import type { Context } from "./context.js";
import type { ListedSnapshot } from "./leader-snapshots.js";
import { limits } from "./limits.js";
import type { RepositoryManager } from "./repository-manager.js";
import { restorableIndices } from "./stored-snapshots.js";

export type ArchiveNeed =
  | { readonly kind: "snapshot"; readonly action: Extract<Action, { readonly kind: "snapshot" }> }
  | { readonly kind: "proof" };

/** The leader's memory about one need of one index. */
interface Attempts {
  readonly kind: ArchiveNeed["kind"];
  readonly manager: RepositoryManager;
  readonly task: BackgroundTask;
  /** The result of the last check. An empty defect means that the snapshot has passed. */
  checked?: { readonly version: number; readonly id: string | undefined; readonly defect: string };
  /** The last archive that this leader has begun, with the primary terms at that time. */
  begun?: { readonly name: string; readonly terms: string };
  /** The last archive that was begun in vain, and the number of such archives. */
  failure?: {
    readonly id: string;
    readonly count: number;
    readonly reason: string;
    readonly retryAtMs: number;
  };
}

interface Subject {
  readonly index: IndexRecord;
  readonly attempts: Attempts;
  readonly manager: RepositoryManager;
  readonly pending: SnapshotRef | undefined;
  readonly nameBase: string;
}

export class Archives {
  /** Called when a check of the index has ended. */
  onChange: (indexName: string) => void = () => undefined;
  readonly #context: Context;
  readonly #managers: ReadonlyMap<string, RepositoryManager>;
  readonly #checks: ArchiveChecks;
  /** By index UUID. */
  readonly #attempts = new Map<string, Attempts>();
  /** The steps that begin an archive and may not be applied yet, with their monotonic times. */
  readonly #reservations = new Map<Attempts, number>();
  /** Wall-clock time at which this leader first saw each proof. */
  readonly #provenAtMs = new WeakMap<object, number>();
  readonly #jobRepositories = lastResult<readonly string[]>();

  constructor(
    context: Context,
    managers: ReadonlyMap<string, RepositoryManager>,
    checks: ArchiveChecks,
  ) {
    this.#context = context;
    this.#managers = managers;
    this.#checks = checks;
  }

  /**
   * Starts the missing work, and must be called regularly. The step is valid only for this version
   * of the index. For a proof, that version must have the write block.
   */
  advance(
    index: IndexRecord,
    need: ArchiveNeed,
  ): { readonly step: Step } | { readonly wait: Wait } {
    const next = this.#decide(index, need);
    return "kind" in next ? { step: next } : { wait: { cause: need.kind, ...next } };
  }

  /**
   * True if this leader has recorded a proof, and its last listing of the repository has found that
   * snapshot. A proof outlasts one announcement, but not stopped policies or a raised age.
   */
  isProven({ lifecycle }: IndexRecord): boolean {
    const { proof, snapshot } = lifecycle ?? {};
    if (snapshot === undefined || proof?.epoch !== this.#context.session.epoch) return false;
    const nowMs = this.#context.clusterMs();
    const provenAtMs = this.#provenAtMs.get(proof) ?? nowMs;
    this.#provenAtMs.set(proof, provenAtMs);
    const delayMs = settingValue(this.#context.state.settings, clusterSettings.lateDeleteDelay);
    if (nowMs - provenAtMs > delayMs + limits.proofLifeMs) return false;
    const catalog = this.#managers.get(snapshot.repository)?.catalog;
    return catalog?.findOwn(snapshot.id) !== undefined && catalog.task.problem === undefined;
  }

  /** Cancels the check of the index. A running snapshot continues. */
  forget(indexUuid: string): void {
    this.#attempts.delete(indexUuid);
  }

  #decide(index: IndexRecord, need: ArchiveNeed): Step | ArchiveWait {
    const { repository, nameBase } = targetOf(this.#context.state, index, need);
    const manager = this.#managers.get(repository);
    if (manager === undefined) return unusableRepository(repository, "is not registered");
    if (manager.link.spec.isReadOnly) return unusableRepository(repository, "is read-only");
    const { isLoaded, task } = manager.catalog;
    if (!isLoaded || task.problem !== undefined) {
      return working(`reading repository [${repository}]`, manager.problem?.message);
    }
    const attempts = this.#attemptsOf(index, need, manager);
    this.#reservations.delete(attempts);
    const pending = pendingSnapshotOf(this.#context.state, index, repository);
    const subject = { index, attempts, manager, pending, nameBase };
    return (
      this.#jobWait(subject) ??
      (need.kind === "snapshot" ? this.#passAction(subject) : this.#prove(subject))
    );
  }

  #attemptsOf(index: IndexRecord, { kind }: ArchiveNeed, manager: RepositoryManager): Attempts {
    const known = this.#attempts.get(index.uuid);
    if (known?.kind === kind && known.manager === manager) return known;
    const task = new BackgroundTask(this.#context, `archive the index ${index.name}`);
    const attempts = { kind, manager, task };
    this.#attempts.set(index.uuid, attempts);
    return attempts;
  }

  #jobWait({ pending, manager, attempts }: Subject): ArchiveWait | undefined {
    const job = pending && this.#context.state.snapshotJobs.get(pending.id);
    if (job === undefined || job.stage === "deleting") return undefined;
    const problem = manager.problem?.message ?? repeatedFailure(attempts);
    return working(`taking snapshot [${manager.name}:${job.name}]`, problem);
  }

  #passAction(subject: Subject): Step | ArchiveWait {
    const { pending } = subject;
    if (pending === undefined || findArchive(subject, pending) === undefined) {
      return this.#begin(subject, undefined);
    }
    return { kind: "snapshot", snapshot: pending, checkedVersion: this.#context.state.version };
  }

  #prove(subject: Subject): Step | ArchiveWait {
    const { index, manager, attempts } = subject;
    const ref = subject.pending ?? { ...passedSnapshotOf(index), repository: manager.name };
    const snapshot = findArchive(subject, ref);
    const { checked } = attempts;
    if (checked?.version !== index.version || checked.id !== snapshot?.id) {
      return this.#check({ index, manager, snapshot }, attempts);
    }
    if (snapshot === undefined) return this.#begin(subject, undefined);
    if (checked.defect !== "") return this.#begin(subject, checked.defect);
    return { kind: "prove", snapshot: ref, checkedVersion: this.#context.state.version };
  }

  #check(subject: CheckSubject, attempts: Attempts): ArchiveWait {
    const { index, manager, snapshot } = subject;
    const { task } = attempts;
    const checks = this.#checks;
    const wait = primariesWait(this.#context.state, index);
    if (wait !== undefined) return wait;
    if (!task.isRunning && checks.countIn(manager) >= limits.archiveChecksCountMax) {
      const problem = checks.problemOf((other) => other.manager === manager);
      return working(`waiting for other checks in repository [${manager.name}]`, problem);
    }
    task.request(async () => {
      const defect = await checks.run(subject, () => this.#attempts.get(index.uuid) !== attempts);
      if (defect === undefined) return;
      attempts.checked = { version: index.version, id: snapshot?.id, defect };
      this.onChange(index.name);
    });
    const problem = checks.problemOf((other) => other.index.uuid === index.uuid);
    return working(
      `checking the snapshot in repository [${manager.name}]`,
      problem ?? task.problem?.message ?? repeatedFailure(attempts),
    );
  }

  #begin(subject: Subject, defect: string | undefined): Step | ArchiveWait {
    const context = this.#context;
    const { index, manager, attempts, nameBase } = subject;
    const wait = primariesWait(context.state, index) ?? this.#retryWait(subject, defect);
    if (wait !== undefined) return wait;
    if (this.#queuedCount(manager) >= limits.archiveJobsCountMax) {
      const problem = manager.problem?.message ?? repeatedFailure(attempts);
      return working(`waiting for other snapshots in repository [${manager.name}]`, problem);
    }
    this.#reservations.set(attempts, context.monotonicMs());
    const name = archiveName(nameBase, context.wallMs(), context.session.random.uint32());
    attempts.begun = { name, terms: termsOf(index) };
    return {
      kind: "beginSnapshot",
      repository: manager.name,
      name,
      checkedVersion: context.state.version,
    };
  }

  /** Waits for the backoff, and deletes a failed archive, so that failures do not pile up. */
  #retryWait(subject: Subject, defect: string | undefined): ArchiveWait | undefined {
    const context = this.#context;
    const { pending, manager, attempts } = subject;
    if (pending === undefined) return undefined;
    const { repository, id, name } = pending;
    if (attempts.failure?.id !== id) {
      const count = (attempts.failure?.count ?? 0) + 1;
      const pauseMs = Math.min(limits.retryMsMin * 4 ** count, context.tuning.stallMs);
      const reason = defect ?? this.#failureOf(pending);
      attempts.failure = { id, count, reason, retryAtMs: context.monotonicMs() + pauseMs };
    }
    const { reason, retryAtMs } = attempts.failure;
    const wait = failing(`waiting to repeat snapshot [${repository}:${name}]`, reason);
    if (context.monotonicMs() < retryAtMs) return wait;
    const isUseless = defect !== undefined && isOfPresentPrimaries(subject, name);
    if (!isUseless && manager.catalog.findOwn(id)?.result !== "FAILED") return undefined;
    const target = { repository, snapshots: [{ id, name }], checkedVersion: context.state.version };
    attempts.task.request(() => context.propose({ kind: "snapshot.delete", ...target }));
    return wait;
  }

  #failureOf({ repository, id }: SnapshotRef): string {
    const { endedJobs = [] } = this.#context.state.repositories.get(repository) ?? {};
    const ended = endedJobs.find((job) => job.id === id && job.detail !== "");
    return ended?.detail ?? "the snapshot was deleted, or did not finish";
  }

  #queuedCount(manager: RepositoryManager): number {
    const { snapshotJobs } = this.#context.state;
    const expiredMs = this.#context.monotonicMs() - limits.archiveReservationMs;
    for (const [key, atMs] of this.#reservations) {
      if (atMs < expiredMs) this.#reservations.delete(key);
    }
    const ofJobs = this.#jobRepositories([snapshotJobs], () =>
      [...snapshotJobs.values()]
        .filter((job) => job.stage !== "deleting" && job.isArchive === true)
        .map(({ repository }) => repository),
    );
    const reserved = [...this.#reservations.keys()].map((attempts) => attempts.manager.name);
    return [...ofJobs, ...reserved].filter((name) => name === manager.name).length;
  }
}

function termsOf({ shards }: IndexRecord): string {
  return shards.map(({ primaryTerm }) => primaryTerm).join();
}

function isOfPresentPrimaries({ attempts: { begun }, index }: Subject, name: string): boolean {
  return begun?.name === name && begun.terms === termsOf(index);
}

/** An archive from before an edit of the actions, or in another repository, does not count. */
function pendingSnapshotOf(
  state: ClusterState,
  index: IndexRecord,
  repository: string,
): SnapshotRef | undefined {
  const { lifecycle } = index;
  const policy = policyOf(state, index);
  if (lifecycle?.pendingSnapshot?.repository !== repository || policy === undefined)
    return undefined;
  const isCurrent = stateNamed(policy, lifecycle.state)?.revision === lifecycle.revision;
  return isCurrent ? lifecycle.pendingSnapshot : undefined;
}

function passedSnapshotOf({ lifecycle }: IndexRecord): SnapshotRef {
  return assertDefined(lifecycle?.snapshot, "only an index with a snapshot needs a proof");
}

/** If the repository of the archive is gone or read-only, a proof uses that of the policy. */
function targetOf(
  state: ClusterState,
  index: IndexRecord,
  need: ArchiveNeed,
): { repository: string; nameBase: string } {
  if (need.kind === "snapshot") {
    const { repository, namePattern } = need.action;
    return { repository, nameBase: baseOfPattern(namePattern, index) };
  }
  const { repository, name } = passedSnapshotOf(index);
  const policy = policyOf(state, index);
  const writable = [repository, ...(policy ? repositoriesOf(policy) : [])].find(
    (one) => state.repositories.get(one)?.isReadOnly === false,
  );
  return { repository: writable ?? repository, nameBase: baseOfName(name) };
}

/** A restored index has a new UUID, so the archive in its record does not count for it. */
function findArchive({ manager, index }: Subject, { id }: SnapshotRef): ListedSnapshot | undefined {
  const snapshot = manager.catalog.findOwn(id);
  if (snapshot === undefined) return undefined;
  return restorableIndices(snapshot).some(({ uuid }) => uuid === index.uuid) ? snapshot : undefined;
}

/** From the second failure on, the index counts as blocked during the next attempt, too. */
function repeatedFailure({ failure }: Attempts): string | undefined {
  if (failure === undefined || failure.count < 2) return undefined;
  return `${failure.count} attempts have failed: ${failure.reason}`;
}
