/** Lists the snapshots of all clusters in one repository. */
import { lastResult } from "../../../common/base/last-result.js";
import { clusterOfKey, formatKey } from "../../../common/repository/keys.js";
import { BackgroundTask } from "./background-task.js";
import { ClusterCatalog } from "./cluster-catalog.js";
import { type Context, inParallel } from "./context.js";
import type { ListedSnapshot, SnapshotList } from "./leader-snapshots.js";
import { limits } from "./limits.js";
import type { RepositoryLink } from "./repository-link.js";
import {
  compareSnapshots,
  type IndexTip,
  isReadable,
  tipsOf,
  visibleManifest,
  isAnchor,
  isScheduled,
} from "./stored-snapshots.js";

export class Catalog {
  /** The folder to which this leader writes. In a read-only repository, it is never loaded. */
  readonly own: ClusterCatalog;
  readonly task: BackgroundTask;
  readonly #context: Context;
  readonly #link: RepositoryLink;
  readonly #others = new Map<string, ClusterCatalog>();
  readonly #ownList = lastResult<SnapshotList>();
  readonly #tips = lastResult<ReadonlyMap<string, IndexTip>>();
  readonly #policyTips = lastResult<ReadonlyMap<string, IndexTip>>();
  readonly #byId = lastResult<ReadonlyMap<string, ListedSnapshot>>();
  #refreshedAtMs = -Infinity;

  constructor(context: Context, link: RepositoryLink) {
    this.#context = context;
    this.#link = link;
    this.own = new ClusterCatalog(context, link, context.leadership.clusterUuid);
    this.task = new BackgroundTask(context, `list ${link.spec.name}`);
  }

  get isLoaded(): boolean {
    return this.#refreshedAtMs > -Infinity;
  }

  get ownList(): SnapshotList {
    const inputs = [this.own.stored, this.#context.state.snapshotJobs];
    return this.#ownList(inputs, () => this.#listOf(this.own));
  }

  /** By index UUID. */
  get tips(): ReadonlyMap<string, IndexTip> {
    const { snapshots } = this.ownList;
    return this.#tips([snapshots], () => tipsOf(snapshots));
  }

  /** Like {@link tips}, without manual snapshots and archives, which have their own lives. */
  get policyTips(): ReadonlyMap<string, IndexTip> {
    const { snapshots } = this.ownList;
    return this.#policyTips([snapshots], () =>
      tipsOf(snapshots.filter(({ policy }) => policy !== "")),
    );
  }

  newestScheduled(policy: string): ListedSnapshot | undefined {
    return this.ownList.snapshots.findLast((one) => one.policy === policy && isScheduled(one));
  }

  findOwn(id: string): ListedSnapshot | undefined {
    const { snapshots } = this.ownList;
    return this.#byId([snapshots], () => new Map(snapshots.map((one) => [one.id, one]))).get(id);
  }

  list(): SnapshotList {
    const lists = [...this.#others.values()].map((other) => this.#listOf(other));
    if (lists.length === 0) return this.ownList;
    lists.push(this.ownList);
    return {
      snapshots: interleaved(lists.map((one) => one.snapshots)),
      unreadable: lists.flatMap((one) => one.unreadable),
    };
  }

  /** Refreshes an old cache in the background, which also shows that the repository works. */
  keepFresh(ageMsMax: number): void {
    const isOld = this.#context.monotonicMs() - this.#refreshedAtMs >= ageMsMax;
    if (isOld || this.task.problem !== undefined) this.task.request(() => this.#refresh("own"));
  }

  async refresh(scope: "own" | "all"): Promise<void> {
    try {
      await this.#refresh(scope);
      this.task.forgetFailures();
    } catch (thrown) {
      this.task.noteFailure(thrown);
      throw thrown;
    }
  }

  async #refresh(scope: "own" | "all"): Promise<void> {
    const { isReadOnly } = this.#link.spec;
    if (!isReadOnly) await this.own.refresh();
    if (isReadOnly || scope === "all") await this.#refreshOthers();
    this.#refreshedAtMs = this.#context.monotonicMs();
    this.#context.wake();
  }

  async #refreshOthers(): Promise<void> {
    const link = this.#link;
    const knownBefore = [...this.#others.keys()];
    const folders = clusterFoldersOf(link, await link.list("", "shallow"));
    if (!link.spec.isReadOnly && !folders.delete(this.own.clusterUuid)) {
      throw link.error("a node does not see the folder of this cluster; verify the repository");
    }
    if (link.spec.isReadOnly && folders.size === 0 && knownBefore.length > 0) {
      throw link.error("the location is now empty; mount it again, or remove the repository");
    }
    for (const uuid of knownBefore) if (!folders.has(uuid)) this.#others.delete(uuid);
    await inParallel([...folders], async (uuid) => {
      if (!(await link.has(formatKey(uuid)))) {
        this.#others.delete(uuid);
        return;
      }
      const catalog = this.#others.get(uuid) ?? new ClusterCatalog(this.#context, link, uuid);
      this.#others.set(uuid, catalog);
      await catalog.refresh();
    });
  }

  #listOf({ stored = [] }: ClusterCatalog): SnapshotList {
    const { snapshotJobs } = this.#context.state;
    const manifests = stored
      .filter(({ id }) => !snapshotJobs.has(id))
      .flatMap((snapshot) => visibleManifest(snapshot) ?? []);
    return {
      snapshots: manifests.filter(isReadable).sort(compareSnapshots),
      unreadable: manifests.flatMap((one) =>
        isReadable(one) || (isAnchor(one) && !one.hasHead) ? [] : one,
      ),
    };
  }
}

/** Orders the snapshots of several clusters by time. Each cluster keeps its order. */
function interleaved(lists: readonly (readonly ListedSnapshot[])[]): ListedSnapshot[] {
  const timed = lists.flatMap((snapshots) => {
    let atMs = Infinity;
    const newestFirst = snapshots.toReversed().map((snapshot) => {
      atMs = Math.min(atMs, snapshot.startedAtMs);
      return { snapshot, atMs };
    });
    return newestFirst.reverse();
  });
  return timed.sort((a, b) => a.atMs - b.atMs).map(({ snapshot }) => snapshot);
}

/** Returns the names of the folders that can belong to a cluster, unlike `lost+found`. */
function clusterFoldersOf(link: RepositoryLink, rootKeys: readonly string[]): Set<string> {
  const names = rootKeys.filter((key) => /^[\w-]+\/$/.test(key)).map(clusterOfKey);
  if (names.length <= limits.clustersCountMax) return new Set(names);
  throw link.error(`the location has over ${limits.clustersCountMax} folders; use a separate one`);
}
