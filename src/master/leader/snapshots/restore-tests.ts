/**
 * Runs the restore tests of the cluster, one shard at a time. They are only in the leader's memory:
 * a scheduled test stays due until its result is recorded, so the next leader repeats it.
 */
import { counted } from "../../../common/base/counted.js";
import { crashLaterIfAssertion } from "../../../common/base/crash-later.js";
import { errorText, hasErrorCode, MasterError } from "../../../common/base/errors.js";
import type { RestoreTestOrder } from "../../../common/generated/quidditch/data/RestoreTestOrder.js";
import type { RestoreTestReport__Output } from "../../../common/generated/quidditch/data/RestoreTestReport.js";
import { readState } from "../../../common/repository/manifest.js";
import { nextRunOf } from "../../state/snapshots/policy-runs.js";
import type { NodeTracker } from "../health/node-tracker.js";
import type { Mutable } from "../requests/data-node.js";
import { wireRepository } from "../requests/snapshot-wire.js";
import type { Context } from "./context.js";
import type { ListedIndex, ListedSnapshot, RestoreTestStatus } from "./leader-snapshots.js";
import { limits } from "./limits.js";
import { orderKey } from "./orders.js";
import type { RepositoryManager } from "./repository-manager.js";
import { type TestScope, testScope } from "./test-scope.js";

interface Test {
  readonly manager: RepositoryManager;
  readonly snapshot: ListedSnapshot;
  /** The policy that records the result, or empty. */
  readonly policy: string;
  readonly status: Mutable<RestoreTestStatus>;
  readonly scope: TestScope;
}

interface Attempt {
  readonly node: NodeTracker;
  readonly order: RestoreTestOrder;
  progressAtMs: number;
  report?: RestoreTestReport__Output;
}

export class RestoreTests {
  readonly #context: Context;
  /** The oldest first. */
  readonly #tests: Test[] = [];
  #queue = Promise.resolve();
  #attempt: Attempt | undefined;

  constructor(context: Context) {
    this.#context = context;
  }

  get unfinished(): readonly Pick<Test, "snapshot" | "policy">[] {
    return this.#tests.filter(({ status }) => status.state === "IN_PROGRESS");
  }

  statusOf(repository: string, snapshotId: string): RestoreTestStatus | undefined {
    const test = this.#tests.findLast(
      ({ manager, snapshot }) => manager.name === repository && snapshot.id === snapshotId,
    );
    return test && { ...test.status };
  }

  start(manager: RepositoryManager, snapshot: ListedSnapshot): RestoreTestStatus {
    const known = this.statusOf(manager.name, snapshot.id);
    if (known?.state === "IN_PROGRESS") return known;
    if (this.unfinished.length >= limits.testsCountMax) {
      throw new MasterError("overloaded", "too many restore tests are waiting; try again later");
    }
    if (this.#tests.length >= limits.testsCountMax) this.#tests.shift();
    const scope = testScope(manager.catalog.list().snapshots, snapshot);
    const status: Test["status"] = {
      snapshotId: snapshot.id,
      snapshotName: snapshot.name,
      state: "IN_PROGRESS",
      reason: "",
      startedAtMs: this.#context.policyMs(),
      endedAtMs: 0,
      shardsCount: scope.indices.reduce((sum, { index }) => sum + index.shards.length, 0),
      testedShardsCount: 0,
    };
    const isOwn = snapshot.clusterUuid === manager.catalog.own.clusterUuid;
    // An extra snapshot has only some of the policy's indices.
    const policy = isOwn && !snapshot.isExtra ? snapshot.policy : "";
    const test = { manager, snapshot, status, policy, scope };
    this.#tests.push(test);
    this.#queue = this.#queue.then(() => this.#run(test));
    return { ...status };
  }

  ordersOf(nodeId: string): RestoreTestOrder[] {
    return this.#attempt?.node.nodeId === nodeId ? [this.#attempt.order] : [];
  }

  note(report: RestoreTestReport__Output): void {
    const attempt = this.#attempt;
    if (attempt?.order.id !== report.id) return;
    if (report.restored_bytes > (attempt.report?.restored_bytes ?? 0)) {
      attempt.progressAtMs = this.#context.monotonicMs();
    }
    attempt.report = report;
  }

  async #run(test: Test): Promise<void> {
    const { clock, log, signal } = this.#context.session;
    const { status, snapshot, manager } = test;
    let isInterrupted = false;
    try {
      await this.#testRecords(test);
      // The test continues after damage, so that the next snapshot replaces all damaged chains.
      for (const tested of test.scope.indices) {
        for (const shard of tested.index.shards) await this.#testShard(test, tested, shard);
      }
      if (test.scope.isNewest) {
        await (await manager.listRecords(snapshot.clusterUuid)).recordAt(Infinity);
        if (test.policy !== "") await manager.recorder.requireLastUploads();
      }
    } catch (thrown) {
      crashLaterIfAssertion(thrown, clock);
      isInterrupted = status.reason === "" && hasErrorCode(thrown, "not_leader");
      status.reason ||= errorText(thrown);
    }
    this.#attempt = undefined;
    if (signal.aborted) return;
    if (!isInterrupted) await this.#record(test);
    const { reason } = status;
    status.state = reason === "" ? "SUCCESS" : "FAILED";
    status.endedAtMs = this.#context.policyMs();
    const fields = { repository: manager.name, snapshot: snapshot.name, reason };
    const level = reason === "" ? "info" : "warn";
    log[level]({ event: "restore-test-ended", ...fields }, "restore test ended");
    this.#context.wake();
  }

  async #testRecords({ manager: { link }, snapshot }: Test): Promise<void> {
    if (snapshot.result === "FAILED") throw link.error(`the snapshot failed: ${snapshot.reason}`);
    const missing = new Map(snapshot.indices.map(({ uuid, name }) => [uuid, name]));
    for await (const line of readState(link.read, snapshot.folder, snapshot)) {
      if (line.kind === "index") missing.delete(line.index.uuid);
    }
    const [name] = missing.values();
    if (name !== undefined) throw link.error(`the manifest lacks the record of index [${name}]`);
  }

  async #testShard(
    test: Test,
    { index, snapshot, isTip }: TestScope["indices"][number],
    { number, chain }: ListedIndex["shards"][number],
  ): Promise<void> {
    const { manager, status } = test;
    const source = {
      repository: wireRepository(manager.link.spec),
      manifest_folder: snapshot.folder,
      index_uuid: index.uuid,
      is_latest: isTip,
    };
    const nodes = (await manager.link.nodes()).sort((a, b) => freeBytesOf(b) - freeBytesOf(a));
    let reason = "";
    for (const node of nodes.slice(0, limits.triedNodesCountMax)) {
      const order = { id: this.#context.session.newId(), source, shard_id: number };
      const { failure, is_damaged: isDamaged } = await this.#attemptOn(test, node, order);
      const place = `shard ${number} of index [${index.name}] on node [${node.nodeId}]`;
      reason = `${place}: ${failure.slice(0, limits.reasonLengthMax)}`;
      if (isDamaged) {
        manager.chains.noteDamage(orderKey(index.uuid, number), chain);
        this.#context.wake();
        status.reason ||= reason;
      } else if (failure !== "") continue;
      status.testedShardsCount += 1;
      return;
    }
    throw manager.link.error(reason);
  }

  async #attemptOn(
    test: Test,
    node: NodeTracker,
    order: RestoreTestOrder,
  ): Promise<Pick<RestoreTestReport__Output, "failure" | "is_damaged">> {
    const context = this.#context;
    const attempt: Attempt = { node, order, progressAtMs: context.monotonicMs() };
    this.#attempt = attempt;
    context.wake();
    await context.until(() => {
      this.#throwIfStopped(test);
      const isLost =
        context.session.trackers.get(node.nodeId) !== node || node.record.status === "offline";
      const isStalled = context.monotonicMs() - attempt.progressAtMs > context.tuning.stallMs;
      return attempt.report?.is_done === true || isLost || isStalled;
    }, Infinity);
    if (attempt.report?.is_done === true) return attempt.report;
    return { failure: "the node was lost, or made no progress", is_damaged: false };
  }

  #throwIfStopped(test: Test): void {
    const { link } = test.manager;
    if (!this.#isListed(test)) throw link.error("the snapshot was removed during the test");
    const limitMs = this.#context.state.snapshotPolicies.get(test.policy)?.test?.timeLimitMs;
    if (this.#context.policyMs() - test.status.startedAtMs > (limitMs ?? Infinity)) {
      throw link.error("the test has exceeded the time limit of its policy");
    }
  }

  #isListed({ manager, snapshot }: Test): boolean {
    const repository = this.#context.state.repositories.get(manager.name);
    if (repository === undefined || !manager.serves(repository)) return false;
    return manager.catalog.list().snapshots.some(({ id }) => id === snapshot.id);
  }

  async #record(test: Test): Promise<void> {
    const { state, session } = this.#context;
    const policy = state.snapshotPolicies.get(test.policy);
    if (policy?.repository !== test.manager.name || !this.#isListed(test)) return;
    const { reason, startedAtMs, snapshotId, snapshotName, shardsCount } = test.status;
    const isSuccess = reason === "";
    const detail = isSuccess ? `restored ${counted(shardsCount, "shard")}` : reason;
    await session.proposer.propose({
      kind: "snapshotPolicy.ran",
      run: nextRunOf(policy, "test", session.epoch),
      result: { isSuccess, startedAtMs, snapshotId, snapshotName, detail },
    });
  }
}

function freeBytesOf({ disk }: NodeTracker): number {
  return disk === undefined ? 0 : disk.totalBytes - disk.usedBytes;
}
