/** A real leader and two nodes of the library with a repository in memory, in virtual time. */
import { once } from "node:events";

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
import { featureVersionMax } from "../../../src/master/state/versions.js";
import { isAnchor } from "../../../src/master/leader/snapshots/stored-snapshots.js";
import { plainCaller } from "../../../src/common/security/access/callers.js";
import type {
  RequestOf,
  ResponseOf,
  UnaryMethod,
} from "../../../src/common/net/protocol/methods.js";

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
  readonly requests: StoreRequest[] = [];
  fails: (request: StoreRequest) => boolean = () => false;
  hangs = false;
  /** These nodes see another folder in place of the repository. */
  readonly otherFolders: Map<string, MemoryStore> = new Map<string, MemoryStore>();
  /** Listings omit the keys that contain this text. */
  unlisted: string | undefined;

  private constructor(cluster: DevNodeCluster) {
    this.cluster = cluster;
    this.#client = clientOf(cluster, defaultTuning);
  }

  /** The cluster has the repository, and the index `books` with a shard on each node. */
  static async open(
    featureVersion: number = featureVersionMax,
    logBytesMax = 1,
  ): Promise<SnapshotCluster> {
    const cluster = await DevNodeCluster.withNodes(1, 0);
    const site = new SnapshotCluster(cluster);
    cluster.useWallClock();
    const realMs = cluster.clock.wallMs.bind(cluster.clock);
    cluster.clock.wallMs = () => realMs() + cluster.clock.wallOffsetMs;
    await cluster.propose({ kind: "cluster.upgrade", featureVersion });
    site.changeLeader();
    const errors: unknown[] = [];
    const tuning = { ...defaultTuning, logBytesMax };
    for (const nodeId of ["n1", "n2"]) {
      const node = new LibraryNode(cluster, { nodeId, tuning, diskMsMax: 1 });
      node.snapshots = { findStore: () => site.#storeOf(nodeId) };
      node.servesStreams = true;
      site.nodes.push(node);
      node.start().catch((error: unknown) => errors.push(error));
    }
    await cluster.clock.advance(2_000);
    assert(errors.length === 0, "the nodes start");
    await site.register();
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
    return this.leader.list(backups.name)?.snapshots.filter((one) => !isAnchor(one)) ?? [];
  }

  get anchors(): readonly ListedSnapshot[] {
    return this.leader.list(backups.name)?.snapshots.filter(isAnchor) ?? [];
  }

  get problem(): string | undefined {
    return this.leader.health().repositories[0]?.problem?.message;
  }

  keys(text: string): string[] {
    return [...this.store.objects.keys()].filter((key) => key.includes(text));
  }

  changeLeader(
    changes: { readonly sweepIntervalMs?: number; readonly markerLifeMs?: number } = {},
  ): void {
    const { cluster } = this;
    const snapshotTuning = { stallMs: 30_000, retryMsMax: 1_000, extraGapMs: 20_000, ...changes };
    cluster.controller.close();
    cluster.plane.setLeading(false);
    cluster.replaceMaster({ seed: cluster.random.uint32(), options: { snapshotTuning } });
    cluster.plane.setLeading(true);
  }

  setNodeClocks(leadMs: number): void {
    for (const node of this.nodes) node.clockLeadMs = leadMs;
  }

  async restartNodes(): Promise<void> {
    for (const node of this.nodes) {
      node.crash("power");
      node.start().catch(() => undefined);
    }
    await this.wait(10_000);
  }

  async createIndex(name: string): Promise<void> {
    await this.cluster.createIndex(name, 2, 0);
    await this.until(() => this.cluster.isComplete(name));
  }

  async write(id: string, index = "books"): Promise<void> {
    const source = Buffer.from("{}");
    await this.run(this.#client.write(index, [{ action: "index", id, source }]));
  }

  verify(spec: RepositorySpec): ReturnType<LeaderSnapshots["verify"]> {
    return this.run(this.leader.verify(spec, { isRegistration: true, checksAllNodes: true }));
  }

  async register(repository: RepositorySpec = backups): Promise<void> {
    const { id } = await this.verify(repository);
    await this.cluster.propose({ kind: "repository.set", repository, ...(id && { id }) });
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

  /** Calls a handler with the role admin. */
  async call<Method extends UnaryMethod>(
    method: Method,
    request: RequestOf<Method>,
  ): Promise<ResponseOf<Method>> {
    const { signal } = new AbortController();
    const caller = {
      peerAddress: "admin:1",
      signal,
      deadlineMs: 60_000,
      identity: plainCaller(["admin"]),
    };
    return (await this.run(this.cluster.api(method, request, caller))) as ResponseOf<Method>;
  }

  /** Stores the policy `all`, and waits for its first snapshot and record. */
  async protect(changes: Partial<PolicySpec> = {}): Promise<ListedSnapshot> {
    const policy = { ...yearly, ...changes };
    await this.cluster.propose({ kind: "snapshotPolicy.set", policy });
    await this.run(this.leader.runPolicy(policy.name));
    const snapshot = await this.newest();
    await this.wait(2000);
    return snapshot;
  }

  /** Restores under names that begin with `old-`. Returns the number of documents of each source. */
  async restore(
    moment: number | "latest",
    indices: string[] = [],
  ): Promise<{ counts: Record<string, number>; warnings: string[] }> {
    const renaming = { rename_pattern: "^", rename_replacement: "old-", include_aliases: false };
    const request = {
      repository: backups.name,
      point_in_time: String(moment),
      indices,
      ...renaming,
    };
    const response = await this.call("RestoreSnapshot", request);
    const counts: Record<string, number> = {};
    for (const { name, uuid, source_name: source } of response.indices) {
      await this.until(() => this.cluster.isComplete(name));
      const copies = this.nodes.flatMap((node) =>
        [0, 1].flatMap((shard) => node.find(uuid, shard) ?? []),
      );
      counts[source] = copies.reduce((sum, copy) => sum + copy.documentsCount, 0);
      await this.cluster.propose({ kind: "index.delete", name });
    }
    return { counts, warnings: response.warnings };
  }

  /** Returns the present time, with a margin on both sides. */
  async moment(): Promise<number> {
    await this.wait(600);
    const nowMs = this.cluster.clock.wallMs();
    await this.wait(100);
    return nowMs;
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
    const store = (): SealedStore => sealedStore(this.otherFolders.get(nodeId) ?? this.store);
    const admit = async (
      action: keyof SealedStore,
      key: string,
      signal: AbortSignal,
    ): Promise<void> => {
      this.requests.push({ nodeId, action, key });
      if (this.hangs) await once(signal, "abort");
      signal.throwIfAborted();
      if (this.fails({ nodeId, action, key })) throw new Error("the store is broken");
    };
    return {
      read: (key, signal) => admit("read", key, signal).then(() => store().read(key, signal)),
      write: (key, bytes, signal) =>
        admit("write", key, signal).then(() => store().write(key, bytes, signal)),
      delete: (key, signal) => admit("delete", key, signal).then(() => store().delete(key, signal)),
      list: async (request, signal) => {
        await admit("list", request.prefix, signal);
        const { keys, next } = await store().list(request, signal);
        const { unlisted } = this;
        return {
          keys: keys.filter((key) => unlisted === undefined || !key.includes(unlisted)),
          next,
        };
      },
    };
  }
}
