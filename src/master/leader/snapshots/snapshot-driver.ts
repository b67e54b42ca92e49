/**
 * Entry point of this folder. Each step compares the state, the cached manifests and the reports of
 * the nodes, and starts the missing work in the background. A new leader needs nothing from the
 * memory of the previous one. Until the cluster has a repository or a policy, no step runs.
 */
import { rejectionError } from "../../../common/base/errors.js";
import {
  type IndexShards,
  readShards,
  readState,
  type StateLine,
} from "../../../common/repository/manifest.js";
import { BadObjectError } from "../../../common/repository/object-store.js";
import type { RepositorySpec } from "../../../common/model/repository.js";
import { policyNotFound } from "../../state/snapshots/policy-runs.js";
import { repositoryNotFound } from "../../state/snapshots/repository-use.js";
import { wireRepository } from "../requests/snapshot-wire.js";
import type { Session } from "../session.js";
import { ArchiveChecks } from "./archive-checks.js";
import { Archives } from "./archives.js";
import { Context } from "./context.js";
import { flushAndCover } from "./coverage.js";
import type {
  Coverage,
  LeaderSnapshots,
  ListedSnapshot,
  RestoreTestStatus,
  ShardProgress,
  SnapshotHealth,
  SnapshotList,
  Verification,
  RecordHistory,
  Verified,
} from "./leader-snapshots.js";
import { defaultTuning, limits, type SnapshotTuning } from "./limits.js";
import { type NodeOrders, NodeSync } from "./node-sync.js";
import { PolicyRunner } from "./policy-runner.js";
import type { RepositoryLink } from "./repository-link.js";
import { RepositoryManager } from "./repository-manager.js";
import { RestoreTests } from "./restore-tests.js";
import { verifyRepository } from "./verification.js";
import type { StateDelta } from "../../state/changes.js";
import { isUploading } from "./records/metadata-tracker.js";

export class SnapshotDriver implements LeaderSnapshots {
  readonly archives: Archives;
  readonly #context: Context;
  readonly #managers = new Map<string, RepositoryManager>();
  readonly #policies = new Map<string, PolicyRunner>();
  readonly #tests: RestoreTests;
  readonly #checks: ArchiveChecks;
  readonly #sync: NodeSync;
  /** Until then, the nodes can have orders and reports that this leader does not know yet. */
  readonly #warmAtMs: number;
  #isActive = false;
  #hasChanges = false;
  #steppedAtMs = -Infinity;
  /** Duration of the last step. */
  #stepMs = 0;

  constructor(session: Session, tuning: Partial<SnapshotTuning> = {}) {
    this.#context = new Context(session, { ...defaultTuning, ...tuning }, () => {
      this.#hasChanges = true;
      session.wake();
    });
    this.#tests = new RestoreTests(this.#context);
    this.#checks = new ArchiveChecks(this.#context);
    this.archives = new Archives(this.#context, this.#managers, this.#checks);
    this.#sync = new NodeSync(this.#context, (nodeId, { chains, tests, checks }) => {
      for (const report of chains) this.#managers.get(report.repository)?.note(nodeId, report);
      for (const report of tests) this.#tests.note(report);
      for (const report of checks) this.#checks.note(report);
    });
    this.noteState();
    this.#warmAtMs = this.#isActive ? session.clock.monotonicMs() + limits.warmUpMs : -Infinity;
  }

  /** Must be called after each change of the state. */
  noteState(delta?: StateDelta): void {
    const { repositories, snapshotPolicies } = this.#context.state;
    this.#isActive ||= repositories.size + snapshotPolicies.size > 0;
    if (!this.#isActive) return;
    this.#hasChanges = true;
    this.#updateManagers();
    if (delta !== undefined)
      for (const { recorder } of this.#managers.values()) recorder.note(delta);
    for (const name of this.#policies.keys()) {
      if (!snapshotPolicies.has(name)) this.#policies.delete(name);
    }
    for (const policy of snapshotPolicies.values()) {
      const runner = this.#policies.get(policy.name);
      if (runner !== undefined) runner.policy = policy;
      else this.#policies.set(policy.name, new PolicyRunner(this.#context, this.#tests, policy));
    }
  }

  /** Called in each iteration of the session. */
  run(nowMs: number): void {
    if (nowMs - this.#steppedAtMs < this.#pauseMs()) return;
    this.#steppedAtMs = nowMs;
    this.#hasChanges = false;
    if (this.#isActive) {
      const startMs = this.#context.monotonicMs();
      this.#step(nowMs);
      this.#stepMs = this.#context.monotonicMs() - startMs;
    }
    this.#context.resumeWaits();
  }

  close(): void {
    this.#context.resumeWaits();
  }

  async verify(spec: RepositorySpec, options: Verification): Promise<Verified> {
    const verified = await verifyRepository(this.#context, spec, options);
    // A registration can have created the folder again, so the cache may be outdated.
    this.#managers.get(spec.name)?.catalog.keepFresh(0);
    return verified;
  }

  async refresh(repository: string, scope: "own" | "all"): Promise<void> {
    await this.#manager(repository).catalog.refresh(scope);
  }

  list(repository: string): SnapshotList | undefined {
    const { catalog } = this.#manager(repository);
    return catalog.isLoaded ? catalog.list() : undefined;
  }

  progress(repository: string, snapshotId: string): readonly ShardProgress[] | undefined {
    const run = this.#managers.get(repository)?.jobs.run;
    return run?.job.id === snapshotId ? run.progress() : undefined;
  }

  readShards(repository: string, snapshot: ListedSnapshot): AsyncIterable<IndexShards> {
    const { link } = this.#manager(repository);
    return withMasterErrors(link, readShards(link.read, snapshot.folder, snapshot));
  }

  readState(repository: string, snapshot: ListedSnapshot): AsyncIterable<StateLine> {
    const { link } = this.#manager(repository);
    return withMasterErrors(link, readState(link.read, snapshot.folder, snapshot));
  }

  async flush(
    repository: string,
    snapshot: ListedSnapshot,
    indexUuids: readonly string[],
  ): Promise<ReadonlyMap<string, Coverage>> {
    const manager = this.#manager(repository);
    const hasPolicy = [...this.#policies.values()].some(
      ({ policy }) => policy.isEnabled && policy.repository === repository,
    );
    try {
      const nowMs = this.#context.wallMs();
      return await flushAndCover(manager, snapshot, indexUuids, { hasPolicy, nowMs });
    } catch (thrown) {
      throw converted(manager.link, thrown);
    }
  }

  async flushRecords(repository: string): Promise<boolean> {
    return await this.#manager(repository).recorder.flush();
  }

  async listRecords(repository: string, clusterUuid: string): Promise<RecordHistory> {
    return await this.#manager(repository).listRecords(clusterUuid);
  }

  async cleanUp(repository: string): Promise<number> {
    return await this.#manager(repository).cleanUp();
  }

  async removeCluster(repository: string, clusterUuid: string): Promise<number> {
    return await this.#manager(repository).removeCluster(clusterUuid);
  }

  startTest(repository: string, snapshot: ListedSnapshot): RestoreTestStatus {
    return this.#tests.start(this.#manager(repository), snapshot);
  }

  testStatus(repository: string, snapshotId: string): RestoreTestStatus | undefined {
    return this.#tests.statusOf(repository, snapshotId);
  }

  async runPolicy(name: string): ReturnType<LeaderSnapshots["runPolicy"]> {
    const runner = this.#policies.get(name);
    if (runner === undefined) throw rejectionError(policyNotFound(name));
    return await runner.create();
  }

  health(): SnapshotHealth {
    const isWarm = this.#context.monotonicMs() >= this.#warmAtMs;
    return {
      wallMs: this.#context.wallMs(),
      policyMs: this.#context.policyMs(),
      repositories: [...this.#managers.values()].map((manager) => manager.health()),
      policies: [...this.#policies.values()].map((runner) =>
        runner.health(isWarm, this.#managers.get(runner.policy.repository)),
      ),
    };
  }

  #pauseMs(): number {
    if (this.#stepMs < limits.slowStepMs) return this.#hasChanges ? 0 : limits.idleStepMs;
    const factor = this.#hasChanges ? limits.busyPauseFactor : limits.idlePauseFactor;
    return Math.min(this.#stepMs * factor, limits.stepPauseMsMax);
  }

  #manager(name: string): RepositoryManager {
    const manager = this.#managers.get(name);
    if (manager === undefined) throw rejectionError(repositoryNotFound(name));
    return manager;
  }

  #updateManagers(): void {
    const { repositories } = this.#context.state;
    for (const [name, manager] of this.#managers) {
      const repository = repositories.get(name);
      if (repository !== undefined && manager.serves(repository)) manager.link.spec = repository;
      else {
        manager.link.close();
        this.#managers.delete(name);
      }
    }
    for (const repository of repositories.values()) {
      if (this.#managers.has(repository.name)) continue;
      this.#managers.set(repository.name, new RepositoryManager(this.#context, repository));
    }
  }

  #step(nowMs: number): void {
    const runners = [...this.#policies.values()];
    let isComplete = true;
    for (const manager of this.#managers.values()) {
      const uploads = runners
        .filter(({ policy }) => policy.repository === manager.name && isUploading(policy))
        .map(({ policy, followed }) => ({ policy: policy.name, indices: followed }));
      manager.step(uploads);
      isComplete &&= manager.knowsOrders(uploads);
    }
    for (const runner of runners) runner.step(this.#managers.get(runner.policy.repository));
    const orders = [...this.#managers.values()].flatMap(({ chains }) => [
      ...chains.orders.values(),
    ]);
    if (!isComplete && nowMs < this.#warmAtMs) return;
    const byNode = Map.groupBy(orders, ({ nodeId }) => nodeId);
    const ordersOf = (nodeId: string): NodeOrders => {
      const chains = byNode.get(nodeId)?.map(({ order }) => order) ?? [];
      const names = new Set(chains.map(({ repository }) => repository));
      const repositories = [...names].map((name) => wireRepository(this.#manager(name).link.spec));
      const checks = this.#checks.ordersOf(nodeId);
      return { repositories, chains, checks, tests: this.#tests.ordersOf(nodeId) };
    };
    this.#sync.step(ordersOf, isComplete);
  }
}

async function* withMasterErrors<T>(
  link: RepositoryLink,
  lines: AsyncIterable<T>,
): AsyncIterable<T> {
  try {
    yield* lines;
  } catch (thrown) {
    throw converted(link, thrown);
  }
}

function converted(link: RepositoryLink, thrown: unknown): unknown {
  if (!(thrown instanceof BadObjectError)) return thrown;
  return link.error(`${thrown.message}; repair that object, or use another snapshot`);
}
