/** Runs the sweeps of one repository, under the conditions that sweep-rules.ts requires. */
import { MasterError } from "../../../common/base/errors.js";
import { chainsFolder, probesFolder } from "../../../common/repository/keys.js";
import { jobsOf } from "../../state/snapshots/repository-use.js";
import { BackgroundTask } from "./background-task.js";
import type { ClusterCatalog } from "./cluster-catalog.js";
import { type Context, inParallel } from "./context.js";
import { limits } from "./limits.js";
import type { RepositoryLink } from "./repository-link.js";
import {
  hasNewGarbage,
  interruptedIds,
  planSweep,
  sweepBlockers,
  type SweepInput,
  type SweepTimes,
} from "./sweep-rules.js";
import { deletionHold } from "../../state/settings/held-deletions.js";
import { recordsFolder } from "../../../common/repository/records.js";
import type { RunParts } from "./manifest-writer.js";
import { isAnchor, type UnreadableManifest } from "./stored-snapshots.js";

export class Sweeper {
  readonly task: BackgroundTask;
  readonly #context: Context;
  readonly #link: RepositoryLink;
  readonly #catalog: ClusterCatalog;
  /** The snapshots that previous leaders have finished last, and the time to wait for them. */
  readonly #awaited: { readonly ids: readonly string[]; readonly untilMs: number };
  readonly #hasRunningAnchor: () => boolean;
  /** A bucket with versions still lists a folder that has only delete markers. */
  readonly #emptyFolders = new Set<string>();
  /** A delayed write can arrive in such a folder, so they are listed again after this time. */
  #recheckAtMs = 0;
  #listingsCount = 0;
  #sweptAtMs = 0;
  /** Time of the next routine sweep, which removes unfinished bases and old markers. */
  #routineAtMs: number;

  constructor({ context, link, catalog }: RunParts, hasRunningAnchor: () => boolean) {
    this.#context = context;
    this.#link = link;
    this.#catalog = catalog.own;
    this.#hasRunningAnchor = hasRunningAnchor;
    this.task = new BackgroundTask(context, `sweep ${link.spec.name}`);
    const untilMs = context.monotonicMs() + limits.staleListingMs;
    this.#awaited = { ids: this.#finishedIds(), untilMs };
    this.#routineAtMs = context.clusterMs() + context.tuning.sweepIntervalMs;
  }

  /** No snapshot may begin while this is true. */
  get isListing(): boolean {
    return this.#listingsCount > 0;
  }

  step(): void {
    const { stored } = this.#catalog;
    if (stored === undefined || !this.#isQuiet()) return;
    const times = this.#times();
    const isDue = times.nowMs >= this.#routineAtMs || hasNewGarbage(stored, times, this.#sweptAtMs);
    const isOver = (one: UnreadableManifest): boolean => !one.hasHead && this.#isOverAnchor(one.id);
    if (isDue && sweepBlockers(stored).every(isOver)) {
      this.task.request(() => this.#markAndSweep((id) => this.#isOverAnchor(id)));
    } else this.task.forgetFailures();
  }

  /** Deletes interrupted snapshots, and sweeps. Returns the number of deleted objects. */
  async cleanUp(): Promise<number> {
    await this.#context.until(() => this.#isQuiet(), limits.readyWaitMs);
    this.#recheckAtMs = 0;
    // A finished snapshot without a head is damaged. The operator may be able to repair it.
    return await this.#markAndSweep((id) => !this.#finishedIds().includes(id));
  }

  /** No anchor runs during a listing, and that of a former leader is listed after this time. */
  #isOverAnchor(id: string): boolean {
    return isAnchor({ id }) && this.#context.monotonicMs() >= this.#awaited.untilMs;
  }

  async #markAndSweep(mayDelete: (interruptedId: string) => boolean): Promise<number> {
    const startMs = this.#context.clusterMs();
    const objectsCount = await this.#markAndSweepOnce(mayDelete);
    if (startMs < this.#recheckAtMs) return objectsCount;
    const hasFilledFolders = await this.#forgetFilledFolders();
    this.#recheckAtMs = startMs + this.#context.tuning.sweepIntervalMs;
    return objectsCount + (hasFilledFolders ? await this.#markAndSweepOnce(mayDelete) : 0);
  }

  /** Only a new plan may delete their objects, because an operator can bring a snapshot back. */
  async #forgetFilledFolders(): Promise<boolean> {
    let hasFound = false;
    await inParallel([...this.#emptyFolders], async (folder) => {
      if ((await this.#link.list(folder, "deep")).length === 0) return;
      this.#emptyFolders.delete(folder);
      hasFound = true;
    });
    return hasFound;
  }

  async #markAndSweepOnce(mayDelete: (interruptedId: string) => boolean): Promise<number> {
    const input = await this.#list();
    const ids = interruptedIds(input).filter(mayDelete);
    await this.#catalog.writeMarkers(ids);
    return await this.#sweep(ids.length === 0 ? input : await this.#list());
  }

  /** Must start without a pause after {@link step}, so that no snapshot begins before it. */
  async #list(): Promise<SweepInput> {
    this.#requireQuiet();
    const times = this.#times();
    const { clusterUuid } = this.#catalog;
    this.#listingsCount += 1;
    try {
      const chainFolders = await this.#foldersIn(chainsFolder(clusterUuid));
      // Restored masters can be older than the ID of the repository and its records.
      const recordFolders = await this.#foldersIn(recordsFolder(clusterUuid));
      await this.#catalog.refresh();
      const { stored: snapshots = [] } = this.#catalog;
      this.#requireAwaited(snapshots);
      await this.#context.confirmLeadership();
      this.#requireQuiet();
      const restoringIds = this.#context.restoringIds();
      return { ...times, clusterUuid, chainFolders, recordFolders, snapshots, restoringIds };
    } finally {
      this.#listingsCount -= 1;
      this.#context.wake();
    }
  }

  async #foldersIn(parent: string): Promise<string[]> {
    const folders = await this.#link.list(parent, "shallow");
    const listed = new Set(folders);
    for (const folder of this.#emptyFolders)
      if (folder.startsWith(parent) && !listed.has(folder)) this.#emptyFolders.delete(folder);
    return folders.filter((folder) => !this.#emptyFolders.has(folder));
  }

  async #sweep(input: SweepInput): Promise<number> {
    const [blocker] = sweepBlockers(input.snapshots);
    if (blocker !== undefined) {
      throw this.#link.error(
        `no space is freed while snapshot [${blocker.name}] is unreadable: ${blocker.reason}; ` +
          "repair that object, or delete the snapshot",
      );
    }
    const { manifestFolders, chainFolders, recordFolders, markerKeys } = planSweep(input);
    // A failed request of a probe can have left an object.
    const probes = await this.#foldersIn(probesFolder(input.clusterUuid));
    const endedProbes = probes.filter((folder) => !this.#context.probeFolders.has(folder));
    let objectsCount = 0;
    for (const names of [manifestFolders, chainFolders, recordFolders, endedProbes, markerKeys]) {
      await inParallel(names, async (name) => {
        const count = await this.#link.delete(name);
        objectsCount += count;
        if (count === 0 && names !== manifestFolders && names !== markerKeys)
          this.#emptyFolders.add(name);
      });
      this.#catalog.forget(names);
    }
    this.#sweptAtMs = input.nowMs;
    this.#routineAtMs = input.nowMs + this.#context.tuning.sweepIntervalMs;
    const fields = { event: "repository-swept", repository: this.#link.spec.name, objectsCount };
    if (objectsCount > 0) this.#context.session.log.info(fields, "deleted unused objects");
    return objectsCount;
  }

  /** The state names only the last few. */
  #finishedIds(): string[] {
    const { endedJobs = [] } = this.#context.state.repositories.get(this.#link.spec.name) ?? {};
    const outcomes = new Map(endedJobs.map(({ id, outcome }) => [id, outcome]));
    return [...outcomes]
      .filter(([, outcome]) => outcome !== "abandoned" && outcome !== "deleted")
      .map(([id]) => id);
  }

  /** A stale listing can lack the only manifest that protects an old chain. */
  #requireAwaited(snapshots: SweepInput["snapshots"]): void {
    const { ids, untilMs } = this.#awaited;
    const missing = ids.find((id) => !snapshots.some((snapshot) => snapshot.id === id));
    if (missing === undefined || this.#context.monotonicMs() >= untilMs) return;
    const text = `the repository does not list snapshot ${missing} yet; try again in a few minutes`;
    throw new MasterError("snapshot_in_use", text, { repository: this.#link.spec.name });
  }

  #times(): SweepTimes {
    const { markerLifeMs } = this.#context.tuning;
    const { keepDeletedMs } = this.#link.spec;
    const nowMs = this.#context.clusterMs();
    const hold = deletionHold(this.#context.state.settings, nowMs);
    return { nowMs, keepDeletedMs, markerLifeMs, hold };
  }

  /** No leader has sent an order for a waiting snapshot. */
  #isQuiet(): boolean {
    const jobs = jobsOf(this.#context.state, this.#link.spec.name);
    return jobs.every(({ stage }) => stage === "waiting") && !this.#hasRunningAnchor();
  }

  #requireQuiet(): void {
    if (this.#isQuiet()) return;
    const repository = this.#link.spec.name;
    const text = `a snapshot in [${repository}] runs or is being deleted; try again later`;
    throw new MasterError("snapshot_in_use", text, { repository });
  }
}
