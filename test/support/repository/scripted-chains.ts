/**
 * A {@link ScriptedShard} with a repository that the masters do not know. The test sends the orders
 * of a leader, so it controls the exact order of uploads and faults.
 */
import { assertDefined } from "../../../src/common/base/assert.js";
import type { CallRepositoryRequest } from "../../../src/common/generated/quidditch/data/CallRepositoryRequest.js";
import type { ChainOrder } from "../../../src/common/generated/quidditch/data/ChainOrder.js";
import type { ChainReport__Output } from "../../../src/common/generated/quidditch/data/ChainReport.js";
import type { DataNodeStats__Output } from "../../../src/common/generated/quidditch/data/DataNodeStats.js";
import type { Repository } from "../../../src/common/generated/quidditch/data/Repository.js";
import type { RestoreTestReport__Output } from "../../../src/common/generated/quidditch/data/RestoreTestReport.js";
import type { ShardSnapshot__Output } from "../../../src/common/generated/quidditch/data/ShardSnapshot.js";
import type { SnapshotSource } from "../../../src/common/generated/quidditch/data/SnapshotSource.js";
import type { SyncSnapshotsRequest } from "../../../src/common/generated/quidditch/data/SyncSnapshotsRequest.js";
import type { SyncSnapshotsResponse__Output } from "../../../src/common/generated/quidditch/data/SyncSnapshotsResponse.js";
import { pause } from "../../../src/common/host/pause.js";
import type { SnapshotTuning } from "../../../src/node/library/snapshots/limits.js";
import { formatKey, formatTexts, manifestFolder } from "../../../src/common/repository/keys.js";
import { type Manifest, manifestObjects } from "../../../src/common/repository/manifest.js";
import type { SealedStore } from "../../../src/common/repository/object-store.js";
import { seal, sealedStore } from "../../../src/common/repository/sealing.js";
import type { LibraryNode } from "../node-library/library-node.js";
import { documentLinesOf } from "../node-library/memory-engine.js";
import { ScriptedShard } from "../node-library/scripted-shard.js";
import { MemoryStore } from "./memory-store.js";

export interface Taken {
  readonly chain: string;
  readonly uploadedBytes: number;
  readonly source: SnapshotSource;
}

const requestMs = 10;
const pollsCountMax = 100;

export class ScriptedChains {
  readonly shard: ScriptedShard;
  readonly store: MemoryStore = new MemoryStore(7);
  readonly repository: Repository = { name: "backups", type: "fs", path: "backups" };
  readonly leader: { cluster_uuid: string; epoch: number };
  readonly readKeys: string[] = [];
  /** While defined, writes fail, and are collected here. A test can let them arrive later. */
  failedWrites: Map<string, Uint8Array> | undefined;
  readonly #indexUuid: string;
  #count = 0;

  private constructor(shard: ScriptedShard, stats: DataNodeStats__Output) {
    this.shard = shard;
    this.leader = { cluster_uuid: stats.cluster_uuid ?? "", epoch: stats.epoch ?? 0 };
    this.#indexUuid = shard.primary.copies[0]?.record.indexUuid ?? "";
    this.put(formatKey(this.leader.cluster_uuid), Buffer.from(formatTexts[1]));
  }

  /** The shard has two copies with 100 documents, and trims its log as early as possible. */
  static async open(tuning: Partial<SnapshotTuning> = {}): Promise<ScriptedChains> {
    const snapshots = {
      findStore: (): SealedStore => chains.#slowStore(),
      snapshotTuning: { objectBytesTarget: 1000, uploadIntervalMs: 5000, ...tuning },
    };
    const shard = await ScriptedShard.open(2, { logBytesMax: 1 }, { snapshots });
    await shard.fill(0, 100);
    const stats = await shard.resultOf(shard.primary.handle("GetNodeStats", {}));
    const chains = new ScriptedChains(shard, stats as DataNodeStats__Output);
    return chains;
  }

  put(key: string, content: Uint8Array): void {
    this.store.objects.set(key, seal(key, content));
  }

  /** Returns the keys in the order of their creation. */
  keysWith(text: string): string[] {
    return [...this.store.objects.keys()].filter((key) => key.includes(text));
  }

  call(request: CallRepositoryRequest): Promise<object> {
    return this.#send("CallRepository", { repository: this.repository, ...request });
  }

  async sync(request: SyncSnapshotsRequest): Promise<SyncSnapshotsResponse__Output> {
    const defaults = { number: ++this.#count, repositories: [this.repository], wait_ms: 5000 };
    const response = await this.#send("SyncSnapshots", { ...defaults, ...request });
    return response as SyncSnapshotsResponse__Output;
  }

  async order(order: ChainOrder, waitMs = 5000): Promise<ChainReport__Output> {
    const chains = [{ repository: "backups", index_uuid: this.#indexUuid, ...order }];
    const [report] = (await this.sync({ chains, wait_ms: waitMs })).chains;
    return assertDefined(report, "each order has a report");
  }

  flush({ chain }: Taken): Promise<ChainReport__Output> {
    return this.order({ chain, follows: true, flush_id: `f${++this.#count}` });
  }

  /** Takes a snapshot, and writes its manifest. Afterwards, the node has no orders. */
  async take(last?: Taken, id = `s${++this.#count}`): Promise<Taken> {
    for (let count = 0; count < pollsCountMax; count++) {
      const report = await this.order({ chain: last?.chain ?? "", snapshot_id: id });
      if (!report.result) continue;
      const folder = manifestFolder(this.leader.cluster_uuid, id, { epoch: 1, version: 1 }, "r");
      const manifest = manifestOf(this.#indexUuid, report.result);
      for (const { key, content } of manifestObjects(folder, manifest, 1000))
        this.put(key, content);
      await this.sync({});
      const { repository } = this;
      const source = { repository, manifest_folder: folder, index_uuid: this.#indexUuid };
      return { chain: report.result.chain, uploadedBytes: report.uploaded_bytes, source };
    }
    throw new Error("the snapshot does not end");
  }

  async test({ source }: Taken): Promise<RestoreTestReport__Output | undefined> {
    return (await this.sync({ tests: [{ id: `t${++this.#count}`, source }] })).tests[0];
  }

  /** Returns the restored documents, or throws the failure of the copy. */
  async restore({ source }: Taken, options: SnapshotSource = {}): Promise<string[]> {
    const uuid = `restored${++this.#count}`;
    await this.createCopy(this.shard.primary, uuid, { ...source, ...options });
    return this.restored(this.shard.primary, uuid);
  }

  /** Without a snapshot, it orders a stale primary. */
  async createCopy(node: LibraryNode, uuid: string, snapshot?: SnapshotSource): Promise<void> {
    const copy = { index_uuid: uuid, allocation_id: `a${++this.#count}`, primary_term: 1 };
    const request = {
      index_name: uuid,
      is_primary: true,
      shard_version: 1000,
      order: { ...this.leader, ...copy },
      source: snapshot ? "RECOVERY_SOURCE_SNAPSHOT" : "RECOVERY_SOURCE_STALE",
      snapshot,
    };
    await this.shard.resultOf(node.handle("CreateShard", request));
  }

  async restored(node: LibraryNode, uuid: string): Promise<string[]> {
    const copy = assertDefined(node.find(uuid, 0), "the node has the copy");
    await this.shard.until(() => copy.isFilled || copy.failure !== "");
    if (!copy.isFilled) throw new Error(copy.failure);
    const documents = copy.log.use((store) => store.scan("", Infinity));
    return documentLinesOf(await this.shard.resultOf(documents));
  }

  /** Returns the present documents of the primary. */
  content(): Promise<string[]> {
    return this.restored(this.shard.primary, this.#indexUuid);
  }

  #send(method: string, request: object): Promise<object> {
    const { shard, leader } = this;
    return shard.resultOf(shard.primary.handle(method, { leader, ...request }));
  }

  #slowStore(): SealedStore {
    const store = sealedStore(this.store);
    const { clock } = this.shard.cluster;
    return {
      ...store,
      read: async (key, signal) => {
        await pause(clock, requestMs);
        this.readKeys.push(key);
        return store.read(key, signal);
      },
      write: async (key, content, signal) => {
        await pause(clock, requestMs);
        if (this.failedWrites === undefined) return store.write(key, content, signal);
        this.failedWrites.set(key, content);
        throw new Error("the store does not respond");
      },
    };
  }
}

function manifestOf(uuid: string, result: ShardSnapshot__Output): Manifest {
  const { chain, position, sequence, log_bytes: bytes, run_id: runId } = result;
  const shard = {
    number: 0,
    chain,
    mark: { position, sequence, bytes, runId },
    docsCount: result.docs_count,
    timeMs: result.time_ms,
    totalBytes: result.total_bytes,
    totalObjectsCount: result.total_objects_count,
    addedBytes: 0,
    addedObjectsCount: 0,
  };
  // A node uses nothing of the summary.
  const names = { id: "", name: "", clusterUuid: "", clusterName: "", policy: "" };
  const numbers = { featureVersion: 0, number: 0, startedAtMs: 0, endedAtMs: 0 };
  const details = { reason: "", metadataJson: "", includesGlobalState: false, isExtra: false };
  return {
    summary: { ...names, ...numbers, ...details, result: "SUCCESS" },
    indices: [{ name: "books", uuid, version: 1, shards: [shard], failures: [] }],
    state: [],
  };
}
