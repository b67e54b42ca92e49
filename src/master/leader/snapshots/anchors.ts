/**
 * Begins the chains of new indices between two snapshots, and replaces broken ones.
 *
 * An anchor is a hidden manifest for these indices. So restores, orders and sweeps treat its chains
 * like all others. It has no job in the state, so it does not wait for a long snapshot, and a new
 * leader simply begins another one. The conditions in sweep-rules.ts hold for it, too.
 */
import type { IndexRecord } from "../../../common/model/model.js";
import type { SnapshotCreation } from "../../../common/model/snapshot-job.js";
import { BackgroundTask } from "./background-task.js";
import type { ListedSnapshot, Problem } from "./leader-snapshots.js";
import { limits } from "./limits.js";
import { ManifestWriter, type RunParts } from "./manifest-writer.js";
import type { IndexRef } from "./orders.js";
import { canUpload, isStarting } from "./policy-indices.js";
import { SnapshotRun } from "./snapshot-run.js";
import { anchorIdPrefix, isAnchor, restorableIndices } from "./stored-snapshots.js";
import { lastResult } from "../../../common/base/last-result.js";

interface Anchor {
  readonly run: SnapshotRun;
  readonly writer: ManifestWriter;
  /** True for the second and later attempts, which have one index each. */
  readonly isRetry: boolean;
  /** The snapshots of the policies during the run. A later one can lack its indices. */
  readonly owners: Set<string>;
  /** The number of finished indices, and the monotonic time of the last one. */
  finished: { readonly count: number; readonly atMs: number };
  isFinal: boolean;
}

/** A policy that uploads records. */
export interface RecordedPolicy {
  readonly policy: string;
  /** Its newest scheduled snapshot. */
  readonly snapshotId: string;
  readonly indices: readonly IndexRecord[];
}

export interface AnchorInput {
  readonly policies: readonly RecordedPolicy[];
  /** The IDs of the newest scheduled snapshots of these policies, and of their unfinished ones. */
  readonly owners: readonly string[];
  /** The running snapshot, or the next one. */
  readonly job: SnapshotCreation | undefined;
  /** The catalog shows their chains only when this snapshot has ended. */
  readonly writtenIndices: readonly IndexRef[];
  readonly mayBegin: boolean;
}

export class Anchors {
  readonly #parts: RunParts;
  readonly #running = new Set<Anchor>();
  readonly #expiring: BackgroundTask;
  /** By index UUID: the monotonic time at which its last attempt has failed. */
  #failedAtMs = new Map<string, number>();
  #begunAtMs = -Infinity;
  #awaitsNewIndex = false;
  readonly #held = lastResult<ReadonlyMap<string, ReadonlySet<string>>>();
  #checked: readonly ListedSnapshot[] | undefined;

  constructor(parts: RunParts) {
    this.#parts = parts;
    this.#expiring = new BackgroundTask(parts.context, `delete anchors in ${parts.link.spec.name}`);
  }

  get runs(): SnapshotRun[] {
    return [...this.#running].map(({ run }) => run);
  }

  get problem(): Problem | undefined {
    return [...this.#running].find(({ writer }) => writer.task.problem)?.writer.task.problem;
  }

  /** True while a new index is about to get its first upload. */
  get awaitsNewIndex(): boolean {
    return this.#awaitsNewIndex;
  }

  /** A snapshot must wait while this is true. */
  hasAny(indices: readonly IndexRef[]): boolean {
    const busy = this.#busyUuids();
    return busy.size > 0 && indices.some(({ uuid }) => busy.has(uuid));
  }

  step(input: AnchorInput): void {
    const { context, catalog } = this.#parts;
    for (const anchor of this.#running) {
      for (const id of input.owners) anchor.owners.add(id);
      this.#advance(anchor);
    }
    if (catalog.own.stored === undefined) return;
    const { tips } = catalog;
    const missing = this.#withoutChains(input.policies);
    const missingUuids = new Set(missing.map(({ uuid }) => uuid));
    this.#failedAtMs = new Map([...this.#failedAtMs].filter(([uuid]) => missingUuids.has(uuid)));
    const ready = missing.filter((index) => canUpload(context.state, index));
    const expected = [
      ...ready,
      ...missing.filter((index) => isStarting(index, context.clusterMs())),
    ];
    const written = new Set(input.writtenIndices.map(({ uuid }) => uuid));
    this.#awaitsNewIndex = expected.some(
      ({ uuid }) => !tips.has(uuid) && !written.has(uuid) && !this.#failedAtMs.has(uuid),
    );
    if (input.mayBegin && ready.length > 0) this.#beginMissing(ready, input);
    this.#expire(input);
  }

  /** Records live as long as their snapshot, so they cannot rely on the chains of another one. */
  #withoutChains(policies: readonly RecordedPolicy[]): IndexRecord[] {
    const { catalog, chains } = this.#parts;
    const { snapshots } = catalog.ownList;
    const ids = policies.map(({ snapshotId }) => snapshotId);
    const held = this.#held(
      [snapshots, ids.join()],
      () => new Map(ids.map((id) => [id, heldUuids(snapshots, id)])),
    );
    const { tips } = catalog;
    const found = policies.flatMap(({ snapshotId, indices }) =>
      indices.filter(({ uuid }) => {
        const tip = held.get(snapshotId)?.has(uuid) === true ? tips.get(uuid) : undefined;
        return tip === undefined || chains.isBroken(tip.index);
      }),
    );
    return [...new Set(found)];
  }

  #busyUuids(): Set<string> {
    return new Set(this.runs.flatMap(({ job }) => job.indices.map(({ uuid }) => uuid)));
  }

  #beginMissing(ready: readonly IndexRecord[], { job, owners }: AnchorInput): void {
    const { context } = this.#parts;
    const nowMs = context.monotonicMs();
    const busy = this.#busyUuids();
    const ofJob = new Set(job?.indices.map(({ uuid }) => uuid));
    // A waiting snapshot lets only first attempts pass, so that it cannot wait for ever.
    const free = ready.filter(
      ({ uuid }) =>
        !busy.has(uuid) &&
        !(ofJob.has(uuid) && (job?.stage === "running" || this.#failedAtMs.has(uuid))),
    );
    const mayAdd = (isRetry: boolean): boolean =>
      [...this.#running].filter((one) => one.isRetry === isRetry).length < limits.anchorsCountMax;
    const fresh = free.filter(({ uuid }) => !this.#failedAtMs.has(uuid));
    if (fresh.length > 0 && mayAdd(false) && nowMs - this.#begunAtMs >= limits.anchorGapMs) {
      this.#begunAtMs = nowMs;
      this.#begin(fresh, owners, false);
    }
    for (const index of free) {
      const waitedMs = nowMs - (this.#failedAtMs.get(index.uuid) ?? Infinity);
      if (waitedMs >= limits.anchorGapMs && mayAdd(true)) this.#begin([index], owners, true);
    }
  }

  #begin(indices: readonly IndexRef[], owners: readonly string[], isRetry: boolean): void {
    const { context, link, catalog, chains } = this.#parts;
    const job = {
      id: anchorIdPrefix + context.session.newId(),
      repository: link.spec.name,
      name: "uploaded-log",
      stage: "running",
      version: context.state.version,
      sinceMs: context.policyMs(),
      indices: indices.map(({ name, uuid }) => ({ name, uuid })),
      includesGlobalState: false,
      allowsPartial: true,
      metadataJson: "",
      isExtra: true,
    } as const;
    const { tips, policyTips } = catalog;
    const firstUuids = new Set(
      indices.map(({ uuid }) => uuid).filter((uuid) => !policyTips.has(uuid)),
    );
    const run = new SnapshotRun(context, job, chains, { tips, firstUuids });
    const writer = new ManifestWriter(this.#parts, run);
    const finished = { count: 0, atMs: Infinity };
    this.#running.add({ run, writer, isRetry, owners: new Set(owners), finished, isFinal: false });
  }

  #advance(anchor: Anchor): void {
    const { context } = this.#parts;
    const { run, writer } = anchor;
    anchor.isFinal ||= this.#isFinal(anchor);
    if (!anchor.isFinal || writer.task.isRunning) return;
    run.dropUnfinished();
    if (run.finishedCount === 0 || writer.task.failingForMs >= context.tuning.stallMs) {
      this.#end(anchor, []);
      return;
    }
    writer.task.request(async () => {
      await writer.write(
        () => ({ anchorOwners: [...anchor.owners] }),
        () => true,
      );
      this.#end(anchor, run.records());
    });
  }

  /** One slow index must not delay the others. It gets an anchor for itself. */
  #isFinal(anchor: Anchor): boolean {
    const { run } = anchor;
    const nowMs = this.#parts.context.monotonicMs();
    if (run.check() || run.isIdle) return true;
    const count = run.finishedCount;
    if (count > anchor.finished.count) anchor.finished = { count, atMs: nowMs };
    return nowMs - anchor.finished.atMs >= limits.anchorWaitMs;
  }

  #end(anchor: Anchor, finished: readonly IndexRef[]): void {
    this.#running.delete(anchor);
    const nowMs = this.#parts.context.monotonicMs();
    for (const { uuid } of anchor.run.job.indices) this.#failedAtMs.set(uuid, nowMs);
    for (const { uuid } of finished) this.#failedAtMs.delete(uuid);
  }

  /** Deletes the anchors whose snapshots are gone, unless a primary still needs their chains. */
  #expire({ policies }: AnchorInput): void {
    const { context, catalog } = this.#parts;
    const { snapshots } = catalog.ownList;
    if (snapshots === this.#checked || this.#expiring.isRunning) return;
    const { stored = [] } = catalog.own;
    const kept = new Set([
      ...stored.filter(({ markersMs }) => markersMs.length === 0).map(({ id }) => id),
      ...context.state.snapshotJobs.keys(),
    ]);
    const orphans = snapshots.filter(
      (one) => isAnchor(one) && !one.anchorOwners?.some((id) => kept.has(id)),
    );
    if (orphans.length === 0) {
      this.#checked = snapshots;
      return;
    }
    const needed = context.restoringIds();
    for (const { uuid } of policies.flatMap(({ indices }) => indices))
      needed.add(catalog.policyTips.get(uuid)?.snapshot.id ?? "");
    const ids = orphans.map(({ id }) => id).filter((id) => !needed.has(id));
    if (ids.length > 0)
      this.#expiring.request(() => catalog.own.writeMarkers(ids.slice(0, limits.markersCountMax)));
  }
}

/** Returns the indices whose chains stay as long as this scheduled snapshot. */
function heldUuids(snapshots: readonly ListedSnapshot[], id: string): Set<string> {
  const holders = snapshots.filter(
    (one) => one.id === id || one.anchorOwners?.includes(id) === true,
  );
  return new Set(holders.flatMap(restorableIndices).map(({ uuid }) => uuid));
}
