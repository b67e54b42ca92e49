/**
 * A data node with a storage engine, without its network. Read these files in this order:
 *
 * 1. history.ts and shard-log.ts: the log of a copy.
 * 2. write-queue.ts and write-batch.ts: a primary turns requests into entries.
 * 3. replica-group.ts, follower.ts and replica.ts: it sends them to the other copies.
 * 4. recovery.ts: a new or returning copy catches up.
 *
 * This file connects them with the calls of the masters and of other nodes.
 */
import { status } from "@grpc/grpc-js";

import type { Clock } from "../../../common/base/clock.js";
import type { Logger } from "../../../common/base/log.js";
import { pause } from "../../../common/host/pause.js";
import type { UpdateShardRequest__Output } from "../../../common/generated/quidditch/data/UpdateShardRequest.js";
import type { NodeStats } from "../../../common/generated/quidditch/master/NodeStats.js";
import { CallError, invalid, textOf } from "../call-error.js";
import { Fence } from "../copies/fence.js";
import { capabilities, dataCallsOf } from "../copies/master-calls.js";
import { StatsCollector } from "../copies/node-stats.js";
import { Recoveries, type RecoveryAttempt } from "../copies/recoveries.js";
import { Reports } from "../copies/reports.js";
import { ShardRequests } from "../copies/shard-requests.js";
import { probeDisk } from "../disk/disk-probe.js";
import { DiskWatch } from "../disk/disk-watch.js";
import { watchedEngine, watchedFiles } from "../disk/watched-disk.js";
import type { Engine } from "../engine.js";
import type { NodeFiles } from "../files.js";
import { diskPercentOf, type HostLoad } from "../host-load.js";
import type { DataCalls, NodeBehaviour, RecordCalls, SnapshotCalls } from "../network/calls.js";
import type { ConnectionProblems } from "../network/connection-problems.js";
import type { Masters } from "../network/masters.js";
import type { NodeOptions } from "../node-options.js";
import { ByteBudget } from "./byte-budget.js";
import {
  primaryBytesMax,
  readBytesMax,
  reopenPauseMs,
  replicaBytesMax,
  type Tuning,
} from "./limits.js";
import {
  protocolVersion,
  type ReplicationCalls,
  type ReplicationLinks,
  required,
  type Target,
  noBytes,
} from "./messages.js";
import { Primary } from "./primary.js";
import { recordCallsOf } from "./record-calls.js";
import { Recovery } from "./recovery.js";
import { notPrimary } from "./replica-group.js";
import { append } from "./replica.js";
import type { ReplicationDeps } from "./replication-deps.js";
import { RestartCheck } from "./restart-check.js";
import { SpeedLimit } from "./speed-limit.js";
import { StoredCopies } from "./stored-copies.js";
import type { StoredCopy } from "./stored-copy.js";
import { WorkSlices } from "./work-slices.js";
import { refusalOf } from "./write-queue.js";
import { Conversions } from "./conversions.js";
import { DirectoryFormat } from "./directory-format.js";
import { GuessedFields } from "./guessed-fields.js";
import type { IndexVersions } from "../routing/cluster-view.js";
import type { ResponseOf } from "../../../common/net/protocol/methods.js";
import type { StoreFinder } from "../../../common/repository/object-store.js";
import { defaultSnapshotTuning, type SnapshotTuning } from "../snapshots/limits.js";
import { NodeSnapshots, restoreStatsOf } from "../snapshots/node-snapshots.js";

interface AllowedFormats {
  readonly allowed_disk_format?: number;
  readonly allows_disk_format_3?: boolean;
}

export interface ReplicatingNodeDeps {
  readonly options: Pick<NodeOptions, "nodeId" | "dataDir" | "maxShards">;
  /** Unique among all processes of all nodes. */
  readonly processUuid: string;
  readonly engine: Engine;
  readonly tuning: Tuning;
  readonly files: NodeFiles;
  readonly masters: Masters;
  readonly view: IndexVersions;
  /** The node closes these links when it stops. */
  readonly peers: ReplicationLinks;
  readonly problems: Pick<ConnectionProblems, "all">;
  readonly hostLoad: () => Promise<HostLoad>;
  readonly isDiskFull: () => Promise<boolean>;
  /** If omitted, the node lacks the capability `snapshots`. */
  readonly findStore?: StoreFinder | undefined;
  readonly snapshotTuning?: Partial<SnapshotTuning> | undefined;
  /** True if the program enforces the rules of data streams: the capability `data_streams`. */
  readonly servesStreams?: boolean | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class ReplicatingNode implements NodeBehaviour {
  readonly capabilities: readonly string[];
  readonly processUuid: string;
  readonly engineKind: string;
  readonly data: DataCalls & RecordCalls & Partial<SnapshotCalls>;
  readonly copies: StoredCopies;
  readonly fence: Pick<Fence, "record">;
  readonly #nodeId: string;
  readonly #directory: DirectoryFormat;
  readonly #conversions: Conversions;
  readonly #fields: GuessedFields;
  readonly #deps: ReplicationDeps;
  readonly #stats: StatsCollector<StoredCopy>;
  readonly #shardRequests: ShardRequests<StoredCopy>;
  readonly #recoveries: Recoveries<StoredCopy>;
  readonly #snapshots: NodeSnapshots | undefined;
  readonly #primaries = new Map<StoredCopy, Primary>();
  readonly #stopping = new AbortController();
  #idsCount = 0;
  #wasRegistered = false;

  /**
   * Loads the data directory and resumes recoveries. The node neither listens nor registers yet.
   */
  static async open(given: ReplicatingNodeDeps): Promise<ReplicatingNode> {
    const { dataDir } = given.options;
    const watch = new DiskWatch(given.clock, given.tuning.stallMsMax);
    const files = watchedFiles(given.files, watch, dataDir);
    const deps = { ...given, files, engine: watchedEngine(given.engine, watch, dataDir) };
    const node = new ReplicatingNode(deps, await Fence.open(deps.files, deps.options.dataDir));
    if (node.#directory.isSupported) await node.#directory.load();
    await node.copies.load(deps.logger);
    if (node.#directory.isSupported) node.#startFormat2();
    node.#recoveries.resume(node.copies.all());
    const onHang = node.#giveUpPrimaries.bind(node);
    probeDisk({ ...deps, dataDir, onHang }, node.#stopping.signal).catch((error: unknown) => {
      deps.logger.error({ event: "disk-probe-failed", error }, "The disk is no longer checked");
    });
    return node;
  }

  private constructor(parts: ReplicatingNodeDeps, fence: Fence) {
    const { options, processUuid, engine, tuning, files, clock, logger } = parts;
    this.processUuid = processUuid;
    this.engineKind = engine.kind;
    this.#nodeId = options.nodeId;
    const onAuthority = this.#onAuthority.bind(this);
    const onFailed = this.#onFailed.bind(this);
    const directory = new DirectoryFormat(files, options.dataDir, engine);
    this.#directory = directory;
    this.capabilities = capabilitiesOf(parts, directory);
    this.#snapshots = this.#newSnapshots(parts, fence);
    const registry = new StoredCopies(
      { files, engine, directory, onAuthority, onFailed },
      options.dataDir,
    );
    this.copies = registry;
    const reporter = { nodeId: options.nodeId, processUuid };
    const reports = new Reports(reporter, parts.masters, this.#stopping.signal);
    const conversions = new Conversions({ ...parts, directory, registry });
    this.#conversions = conversions;
    const fields = new GuessedFields({
      ...parts,
      reporter,
      registry,
      stopping: this.#stopping.signal,
    });
    this.#fields = fields;
    const stats = new StatsCollector<StoredCopy>({
      ...parts,
      reporter,
      registry,
      bytesOf: (copy) => copy.diskBytes,
      detailsOf: (copy) => ({ ...conversions.statsOf(copy), ...restoreStatsOf(copy) }),
    });
    this.#stats = stats;
    const shared = { ...newLimits(parts), fields, unsentLog: this.#snapshots?.unsentLog };
    this.#deps = { engine, links: parts.peers, reports, stats, tuning, clock, logger, ...shared };
    const limit = new SpeedLimit(clock, tuning.recoveryBytesPerSecMax);
    const recoveries = new Recoveries<StoredCopy>({
      ...this.#deps,
      fetch: (copy, attempt) => {
        const recover = (): Promise<void> => this.#recover(copy, attempt, limit);
        if (!conversions.isOverdue(copy)) return recover();
        return conversions.untilConverted(copy, attempt).then(recover);
      },
    });
    this.#recoveries = recoveries;
    const restartCheck = new RestartCheck(this.#deps, this.#stopping.signal);
    const onUpdated = (copy: StoredCopy, { peers }: UpdateShardRequest__Output): void => {
      this.#primaries.get(copy)?.update();
      restartCheck.update(copy, peers);
    };
    const onCreating = this.#allowFormats.bind(this);
    const requestDeps = { processUuid, registry, fence, recoveries, clock, onUpdated, onCreating };
    this.#shardRequests = new ShardRequests(requestDeps, options.maxShards);
    this.data = {
      ...dataCallsOf({ registry, shardRequests: this.#shardRequests, stats, fence }),
      ...recordCallsOf(registry, this.#shardRequests),
      ...this.#snapshots?.calls,
    };
    this.fence = fence;
  }

  readonly replication: ReplicationCalls = {
    Write: async (request) => {
      const copy = this.#copyFor(request.target);
      const primary = copy === undefined ? undefined : this.#primaries.get(copy);
      return primary?.write(request) ?? refusalOf("REFUSAL_NOT_PRIMARY", -1);
    },
    Read: async (request) => this.#primaryFor(request.target).read(request),
    Search: async (request) => this.#primaryFor(request.target).search(request),
    Ask: async ({ targets, query }) => {
      const ask = async (target: Target): Promise<Buffer> => this.#primaryFor(target).ask(query);
      return { results: await Promise.all(targets.map((one) => ask(one).catch(() => noBytes))) };
    },
    Fetch: async (request) => this.#primaryFor(request.target).fetch(request),
    Join: async (request) => this.#primaryFor(request.target).join(request),
    Append: async (request) => append(this.#deps, this.#copyFor(request.target), request),
  };

  heartbeatStats(): Promise<NodeStats> {
    return this.#stats.heartbeat();
  }

  onRegistered(): void {
    if (this.#wasRegistered) return;
    this.#wasRegistered = true;
    for (const copy of this.copies.all()) if (!copy.readable && !copy.removed) this.#onFailed(copy);
  }

  /** The masters of another cluster must not make the node convert its copies. */
  onHeartbeat(response: ResponseOf<"NodeHeartbeat">): void {
    if (response.cluster_uuid !== this.fence.record.clusterUuid) return;
    this.#allowFormats(response);
    this.#directory.raise().catch(() => undefined);
  }

  halt(): void {
    this.#stopping.abort();
    this.#snapshots?.halt();
    for (const copy of this.copies.all()) {
      copy.standDown();
      copy.stopRecovery();
    }
  }

  prepareStop(): Promise<void> {
    return Promise.resolve();
  }

  async close(): Promise<void> {
    this.halt();
    await this.#shardRequests.idle();
    await this.copies.close();
    await this.#recoveries.idle();
    if (this.#snapshots !== undefined) await this.#snapshots.idle();
    this.#deps.links.close();
  }

  #newSnapshots(parts: ReplicatingNodeDeps, fence: Fence): NodeSnapshots | undefined {
    const { findStore } = parts;
    if (findStore === undefined) return undefined;
    return new NodeSnapshots({
      ...parts,
      findStore,
      fence,
      dataDir: parts.options.dataDir,
      directory: this.#directory,
      tuning: { ...defaultSnapshotTuning, ...parts.snapshotTuning },
      diskPercent: () => parts.hostLoad().then(diskPercentOf, () => 0),
      newId: () => this.#newId(),
      admit: (leader) => this.#shardRequests.admit(leader),
      sourceOf: (indexUuid, shard) => {
        const copy = this.copies.find(indexUuid, shard);
        return copy && this.#primaries.get(copy)?.uploads;
      },
    });
  }

  #allowFormats(given: AllowedFormats): void {
    this.#directory.allow(given.allowed_disk_format);
    if (given.allows_disk_format_3 === true) this.#directory.allowFormat3();
  }

  async #recover(copy: StoredCopy, attempt: RecoveryAttempt, limit: SpeedLimit): Promise<void> {
    const { snapshot } = attempt.source;
    // Without format 3, the first copies of a new node could receive no image.
    await this.#directory.raise();
    if (snapshot === undefined) return new Recovery(this.#deps, limit, copy, attempt).run();
    if (this.#snapshots === undefined) throw invalid("this node cannot restore snapshots");
    return this.#snapshots.restore(copy, snapshot, attempt);
  }

  #startFormat2(): void {
    // An operator can have replaced a damaged mark with one of format 1.
    for (const copy of this.copies.all()) if (copy.readable) this.#directory.allow(copy.log.format);
    const tasks = [
      this.#directory.mark(),
      this.#conversions.run(this.#stopping.signal),
      this.#fields.run(),
    ];
    for (const task of tasks) {
      task.catch((error: unknown) => {
        this.#deps.logger.error(
          { event: "format-task-failed", why: textOf(error) },
          "A task for disk format 2 has failed; restart the node",
        );
      });
    }
  }

  #onAuthority(copy: StoredCopy): void {
    this.#primaries.get(copy)?.end();
    this.#primaries.delete(copy);
    const { authority } = copy;
    if (authority === undefined) return;
    if (!copy.readable || this.#stopping.signal.aborted) {
      copy.standDown();
      return;
    }
    this.#primaries.set(copy, new Primary(this.#deps, copy, authority, this.#newId()));
  }

  #newId(): string {
    this.#idsCount += 1;
    return `${this.processUuid}/${this.#idsCount}`;
  }

  /** A primary without an in-sync replica has no successor, so it serves as long as it can. */
  #giveUpPrimaries(error: Error): void {
    for (const copy of this.copies.all()) {
      if (copy.authority?.peers.some(({ inSync }) => inSync) === true) copy.fail(error);
    }
  }

  #onFailed(copy: StoredCopy): void {
    const { logger } = this.#deps;
    logger.error(
      { event: "shard-failed", shard: copy.key, why: copy.failure },
      "A copy has failed",
    );
    Promise.all([this.#recoveries.reportFailed(copy), this.#reopen(copy)]).catch(
      (error: unknown) => {
        const fields = { event: "reopen-failed", shard: copy.key, why: textOf(error) };
        logger.error(fields, "A failed copy cannot be opened again");
      },
    );
  }

  /** After an error such as a full disk, the files are intact, and may be the only ones. */
  async #reopen(copy: StoredCopy): Promise<void> {
    const { signal } = this.#stopping;
    const isWaiting = (): boolean =>
      !signal.aborted && !copy.removed && !copy.readable && !copy.isDamaged && copy.isFilled;
    while (isWaiting()) {
      await pause(this.#deps.clock, reopenPauseMs, signal);
      await this.#shardRequests.inTurn(copy, async () => {
        if (isWaiting()) await copy.open({ mayCreate: false });
      });
    }
  }

  #primaryFor(target: Target | null): Primary {
    const copy = this.#copyFor(target);
    const primary = copy === undefined ? undefined : this.#primaries.get(copy);
    if (primary !== undefined) return primary;
    throw notPrimary(copy?.key ?? "that shard");
  }

  #copyFor(message: Target | null): StoredCopy | undefined {
    const target = required(message, "target");
    const { kind } = this.#deps.engine;
    if (target.protocol !== protocolVersion || target.engine !== kind) {
      const text =
        `${this.#nodeId} has the engine ${kind} and protocol ${protocolVersion}, but its caller ` +
        `has ${target.engine} and ${target.protocol}; keep each index on one kind of data node`;
      throw new CallError(status.UNIMPLEMENTED, text);
    }
    // From "not found", a primary would wrongly conclude that the other node lacks the copy.
    if (target.node_id !== "" && target.node_id !== this.#nodeId) {
      throw new CallError(
        status.UNAVAILABLE,
        `this is node ${this.#nodeId}, not ${target.node_id}`,
      );
    }
    return this.copies.find(target.index_uuid, target.shard_id);
  }
}

function capabilitiesOf(parts: ReplicatingNodeDeps, directory: DirectoryFormat): string[] {
  return [
    ...capabilities,
    "index_records",
    ...(directory.isSupported ? ["disk_format_2"] : []),
    ...(parts.findStore === undefined ? [] : ["snapshots", "repository_format_2"]),
    ...(parts.servesStreams === true ? ["data_streams"] : []),
  ];
}

function newLimits(
  parts: ReplicatingNodeDeps,
): Pick<ReplicationDeps, "budgets" | "slices" | "isDiskFull"> {
  const { budgetsFactor } = parts.tuning;
  const budgets = {
    writes: new ByteBudget(budgetsFactor * primaryBytesMax),
    replicas: new ByteBudget(budgetsFactor * replicaBytesMax),
    reads: new ByteBudget(budgetsFactor * readBytesMax),
  };
  return { budgets, slices: new WorkSlices(parts.clock), isDiskFull: parts.isDiskFull };
}
