/** A real leader and two nodes of the library with a repository in memory, in virtual time. */
import { assert, assertDefined } from "../../../src/common/base/assert.js";
import type {
  LeaderSnapshots,
  ListedSnapshot,
} from "../../../src/master/leader/snapshots/leader-snapshots.js";
import type { Documents } from "../../../src/node/library/documents.js";
import { defaultTuning } from "../../../src/node/library/replication/limits.js";
import type { SealedStore } from "../../../src/common/repository/object-store.js";
import { sealedStore } from "../../../src/common/repository/sealing.js";
import type { ClusterState } from "../../../src/common/model/model.js";
import type { RepositorySpec } from "../../../src/common/model/repository.js";
import type { PolicySpec } from "../../../src/common/model/snapshot-policy.js";
import { DevNodeCluster } from "../devnode/dev-node-cluster.js";
import { LibraryNode } from "../node-library/library-node.js";
import { clientOf } from "../node-library/scripted-shard.js";
import { settledProbe } from "../virtual-clock.js";
import { MemoryStore } from "./memory-store.js";

export const backups: RepositorySpec = {
  name: "backups",
  location: { type: "fs", path: "backups" },
  isReadOnly: false,
  snapshotBytesPerSecondMax: 0,
  restoreBytesPerSecondMax: 0,
  keepDeletedMs: 5_000,
  settings: {},
};

export const yearly: PolicySpec = {
  name: "all",
  description: "",
  isEnabled: true,
  repository: backups.name,
  indices: [],
  ignoresUnavailable: false,
  includesGlobalState: true,
  allowsPartial: false,
  metadataJson: "",
  dateFormat: "",
  dateTimeZone: "",
  creation: { cron: "0 0 4 7 *", timeZone: "UTC" },
  sourceJson: "",
};

interface StoreRequest {
  readonly nodeId: string;
  readonly action: keyof SealedStore;
  readonly key: string;
}

export class SnapshotCluster {
  readonly cluster: DevNodeCluster;
  readonly store: MemoryStore = new MemoryStore(5);
  readonly nodes: LibraryNode[] = [];
  readonly #client: Documents;
  requestsCount = 0;
  fails: (request: StoreRequest) => boolean = () => false;
  hangs = false;
  /** Listings omit the keys that contain this text. */
  unlisted: string | undefined;

  private constructor(cluster: DevNodeCluster) {
    this.cluster = cluster;
    this.#client = clientOf(cluster, defaultTuning);
  }

  /** The cluster has the repository, and the index `books` with a shard on each node. */
  static async open(): Promise<SnapshotCluster> {
    const cluster = await DevNodeCluster.withNodes(1, 0);
    const site = new SnapshotCluster(cluster);
    cluster.useWallClock();
    cluster.plane.fixture.upgrade();
    site.changeLeader();
    const errors: unknown[] = [];
    const tuning = { ...defaultTuning, logBytesMax: 1 };
    for (const nodeId of ["n1", "n2"]) {
      const node = new LibraryNode(cluster, { nodeId, tuning, diskMsMax: 1 });
      node.snapshots = { findStore: () => site.#storeOf(nodeId) };
      node.servesStreams = true;
      site.nodes.push(node);
      node.start().catch((error: unknown) => errors.push(error));
    }
    await cluster.clock.advance(2_000);
    assert(errors.length === 0, "the nodes start");
    await site.verify(backups);
    await cluster.propose({ kind: "repository.set", repository: backups });
    await site.createIndex("books");
    return site;
  }

  get leader(): LeaderSnapshots {
    return assertDefined(this.cluster.controller.leader().snapshots(), "there is a leader");
  }

  get state(): ClusterState {
    return this.cluster.state;
  }

  get listed(): readonly ListedSnapshot[] {
    return this.leader.list(backups.name)?.snapshots ?? [];
  }

  get problem(): string | undefined {
    return this.leader.health().repositories[0]?.problem?.message;
  }

  keys(text: string): string[] {
    return [...this.store.objects.keys()].filter((key) => key.includes(text));
  }

  changeLeader(): void {
    const { cluster } = this;
    const snapshotTuning = { stallMs: 30_000, retryMsMax: 1_000, extraGapMs: 20_000 };
    cluster.controller.close();
    cluster.plane.setLeading(false);
    cluster.replaceMaster({ seed: cluster.random.uint32(), options: { snapshotTuning } });
    cluster.plane.setLeading(true);
  }

  async createIndex(name: string): Promise<void> {
    await this.cluster.createIndex(name, 2, 0);
    await this.until(() => this.cluster.isComplete(name));
  }

  async write(id: string): Promise<void> {
    const source = Buffer.from("{}");
    await this.run(this.#client.write("books", [{ action: "index", id, source }]));
  }

  verify(spec: RepositorySpec): Promise<readonly string[]> {
    return this.run(this.leader.verify(spec, { isRegistration: true, checksAllNodes: true }));
  }

  async begin(name: string, allowsPartial = false): Promise<void> {
    const indices = this.state.indices
      .sortedValues()
      .map((one) => ({ name: one.name, uuid: one.uuid }));
    const options = { includesGlobalState: true, allowsPartial, metadataJson: "" };
    const snapshot = { repository: backups.name, name, indices, ...options };
    const checkedVersion = this.state.version;
    await this.cluster.propose({ kind: "snapshot.create", snapshot, checkedVersion });
  }

  async take(name: string, allowsPartial = false): Promise<ListedSnapshot> {
    await this.begin(name, allowsPartial);
    return this.newest();
  }

  /** Waits for all jobs first. */
  async newest(): Promise<ListedSnapshot> {
    await this.idle();
    return assertDefined(this.listed.at(-1), "a snapshot is listed");
  }

  async delete({ id, name }: Pick<ListedSnapshot, "id" | "name">): Promise<void> {
    const target = { repository: backups.name, checkedVersion: this.state.version };
    await this.cluster.propose({ kind: "snapshot.delete", ...target, snapshots: [{ id, name }] });
    await this.idle();
  }

  /** Returns the reason of the failure, or an empty text. */
  async test(snapshot: ListedSnapshot): Promise<string | undefined> {
    this.leader.startTest(backups.name, snapshot);
    await this.until(() => this.leader.testStatus(backups.name, snapshot.id)?.endedAtMs !== 0);
    return this.leader.testStatus(backups.name, snapshot.id)?.reason;
  }

  idle(): Promise<void> {
    return this.until(() => this.state.snapshotJobs.size === 0);
  }

  async wait(ms: number): Promise<void> {
    await this.cluster.clock.simulateUntil(() => false, ms);
  }

  async until(isDone: () => boolean, limitMs = 200_000): Promise<void> {
    assert(await this.cluster.clock.simulateUntil(isDone, limitMs), String(isDone));
  }

  async run<Result>(call: Promise<Result>): Promise<Result> {
    await this.until(settledProbe(call));
    return call;
  }

  #storeOf(nodeId: string): SealedStore {
    const store = sealedStore(this.store);
    const admit = async (action: keyof SealedStore, key: string): Promise<void> => {
      this.requestsCount += 1;
      if (this.hangs) await new Promise(() => undefined);
      if (this.fails({ nodeId, action, key })) throw new Error("the store is broken");
    };
    return {
      read: (key, signal) => admit("read", key).then(() => store.read(key, signal)),
      write: (key, bytes, signal) =>
        admit("write", key).then(() => store.write(key, bytes, signal)),
      delete: (key, signal) => admit("delete", key).then(() => store.delete(key, signal)),
      list: async (request, signal) => {
        await admit("list", request.prefix);
        const { keys, next } = await store.list(request, signal);
        const { unlisted } = this;
        return {
          keys: keys.filter((key) => unlisted === undefined || !key.includes(unlisted)),
          next,
        };
      },
    };
  }
}
