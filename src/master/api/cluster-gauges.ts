/**
 * Prometheus gauges about the cluster and this member, computed from the applied state for each
 * scrape. The number of series has a limit: the indices, shards and node versions that exceed it
 * are added up under the label `_other`. Gauges with thousands of series yield to the event loop,
 * so that a scrape does not block it.
 */
import { Gauge } from "prom-client";

import { severities } from "../../common/base/finding-kinds/section.js";
import { clusterHealth, indexHealth, type ShardTotals } from "../state/health.js";
import type { ClusterState, IndexRecord } from "../../common/model/model.js";
import type { ReportedShardStats } from "../placement/view/leader-stats.js";
import type { LossRisk } from "../placement/explain/loss-check.js";
import type { SelfCheckStats } from "../cluster/member.js";
import type { KubernetesStats, RaftStatus, ServerDeps, WalUsageStats } from "./deps.js";
import { dataNodesOf } from "./data-node-records.js";
import { exposeLifecycle } from "./lifecycle-gauges.js";
import { Slicer } from "./slicer.js";
import { exposeSnapshots } from "./snapshot-gauges.js";
import { metricIndicesMax, metricShardsMax, metricVersionsMax } from "./limits.js";
import { canFinish } from "./upgrade.js";
import { compareNumbers, compareStrings } from "../../common/base/sorted.js";

const otherLabel = "_other";

type MemberLag = SelfCheckStats["lags"][number];

type Deps = Pick<
  ServerDeps,
  | "controlPlane"
  | "memberStatus"
  | "raftStatus"
  | "kubernetesStats"
  | "metrics"
  | "clock"
  | "nodeReports"
  | "upgradeAdmin"
  | "lossReport"
  | "leaderQueries"
> &
  Required<Pick<ServerDeps, "findings">>;

/** Registers all gauges and starts to measure elections, so a process must call it only once. */
export function exposeCluster(deps: Deps): void {
  exposeHealth(deps);
  exposeFindings(deps);
  exposeLossRisks(deps);
  exposeSnapshots(deps);
  exposeLifecycle(deps.metrics.registry, () => deps.leaderQueries.lifecycle()?.health());
  exposeState(deps);
  exposeUpgrade(deps);
  exposeShards(deps);
  // The log is stored either by Raft or in the Kubernetes API. The gauges of the unused backend are
  // omitted, because zeros would look like measurements.
  const { raftStatus, kubernetesStats } = deps;
  if (raftStatus !== undefined) {
    exposeRaft(deps, raftStatus);
    exposeSelfChecks(deps, raftStatus);
  }
  if (kubernetesStats !== undefined) exposeKubernetes(deps, kubernetesStats);
  measureElections(deps);
}

function exposeHealth({ controlPlane, metrics }: Deps): void {
  const stateOf = (): ClusterState => controlPlane.local().state;
  new Gauge({
    name: "quidditch_master_cluster_status",
    help: "Cluster health: 1 for the current status, 0 for the others; absent until a cluster has formed",
    labelNames: ["status"],
    registers: [metrics.registry],
    collect() {
      this.reset();
      const state = stateOf();
      if (state.clusterUuid === "") return;
      const { status } = clusterHealth(state);
      for (const one of ["GREEN", "YELLOW", "RED"]) {
        this.set({ status: one.toLowerCase() }, Number(one === status));
      }
    },
  });
  const name = "quidditch_master_cluster_red_shards";
  const help = "Shards without an active primary, excluding newly created shards";
  gauge(metrics, name, help, () => clusterHealth(stateOf()).redShards);
}

/**
 * Every member exposes the number of findings (problems that `status` shows). A follower fetches
 * them from the leader, or computes them from its own state if no leader responds.
 */
function exposeFindings({ metrics, findings }: Deps): void {
  new Gauge({
    name: "quidditch_master_findings",
    help: "Problems and notices that quidditch-admin status shows, by severity",
    labelNames: ["severity"],
    registers: [metrics.registry],
    async collect() {
      const report = await findings(false);
      for (const severity of severities) {
        const found = report.findings.filter((finding) => finding.severity === severity);
        this.set({ severity }, found.length);
      }
    },
  });
}

/**
 * Only the leader exposes these gauges, after it has simulated the loss of each data node and zone
 * (findings/loss-risks.ts). The loss of a zone counts as harmless (`isExpected`) if the affected
 * shards keep a copy in each remaining zone.
 */
function exposeLossRisks({ metrics, lossReport }: Deps): void {
  const perLoss = (
    name: string,
    help: string,
    of: (risk: LossRisk | undefined) => number,
  ): void => {
    new Gauge({
      name,
      help,
      labelNames: ["loss"],
      registers: [metrics.registry],
      collect() {
        this.reset();
        const report = lossReport?.();
        if (report === undefined) return;
        for (const loss of ["node", "zone"] as const) {
          this.set({ loss }, of(report[loss]?.isExpected === false ? report[loss] : undefined));
        }
      },
    });
  };
  perLoss(
    "quidditch_master_loss_harm_days",
    "Days until losing one data node or zone would destroy shards or leave too little capacity to rebuild their copies; +Inf if not predicted (leader only)",
    (risk) => (risk === undefined ? Infinity : (risk.days ?? 0)),
  );
  perLoss(
    "quidditch_master_loss_harm_shards",
    "Shards that would lose all copies, or have no capacity to rebuild a copy, if the most critical data node or zone were lost (leader only)",
    (risk) => (risk === undefined ? 0 : risk.unplacedCount + risk.destroyedCount),
  );
}

function exposeState({ controlPlane, metrics, memberStatus, clock }: Deps): void {
  const registers = [metrics.registry];
  const stateOf = (): ClusterState => controlPlane.local().state;
  new Gauge({
    name: "quidditch_master_cluster_nodes",
    help: "Registered nodes",
    labelNames: ["node_type", "status"],
    registers,
    collect() {
      this.reset();
      for (const node of stateOf().nodes.values()) {
        this.inc({ node_type: node.nodeType, status: node.status });
      }
    },
  });
  new Gauge({
    name: "quidditch_master_cluster_shards",
    help: "Shard copies per index",
    labelNames: ["index", "state"],
    registers,
    async collect() {
      this.reset();
      for (const [index, totals] of shardCountsByIndex(stateOf())) {
        for (const [state, count] of shardStates(totals)) this.set({ index, state }, count);
      }
      await new Slicer(clock).pause();
    },
  });
  new Gauge({
    name: "quidditch_node_count",
    help: "Nodes by role; for the role master, only voting masters count",
    labelNames: ["role"],
    registers,
    collect() {
      this.reset();
      this.set({ role: "master" }, memberStatus().votersCount);
      for (const node of stateOf().nodes.values()) this.inc({ role: node.nodeType });
    },
  });
  new Gauge({
    name: "quidditch_node_version_count",
    help: "Data nodes by version",
    labelNames: ["version"],
    registers,
    collect() {
      this.reset();
      for (const [version, count] of versionSeries(stateOf())) this.set({ version }, count);
    },
  });
  new Gauge({
    name: "quidditch_shard_count",
    help: "Shard copies of all indices, by state",
    labelNames: ["state"],
    registers,
    collect() {
      for (const [state, count] of shardStates(clusterHealth(stateOf()))) {
        this.set({ state }, count);
      }
    },
  });
  const indices = "quidditch_master_cluster_indices_total";
  gauge(metrics, indices, "Indices in the cluster", () => stateOf().indices.size);
  const name = "quidditch_master_cluster_state_version";
  gauge(metrics, name, "Last applied cluster state version", () => stateOf().version);
}

function exposeUpgrade({ controlPlane, upgradeAdmin, metrics }: Deps): void {
  const name = "quidditch_master_cluster_feature_version";
  gauge(metrics, name, "Feature version that the cluster uses", () => {
    return controlPlane.local().state.featureVersion;
  });
  const pending = "quidditch_master_cluster_upgrade_can_finish";
  const help =
    "1 if all members support a newer feature version; to enable it, run quidditch-admin upgrade finish";
  gauge(metrics, pending, help, () => {
    const view = upgradeAdmin?.upgrade();
    return Number(view !== undefined && canFinish(view));
  });
}

/** Only the leader exposes values, because only it has the reports of data nodes. */
function exposeShards({ controlPlane, nodeReports, metrics, clock }: Deps): void {
  const registers = [metrics.registry];
  let reading: Promise<readonly ShardSeries[]> | undefined;
  /** Reads the reports once per scrape, and shares the result among the gauges below. */
  const read = (): Promise<readonly ShardSeries[]> => {
    const names = oldestFirst(controlPlane.local().state, metricShardsMax).map(({ name }) => name);
    reading ??= readShards(nodeReports.shardStats(names), new Slicer(clock)).finally(() => {
      reading = undefined;
    });
    return reading;
  };
  new Gauge({
    name: "quidditch_master_cluster_documents_total",
    help: "Documents in all indices, as reported by data nodes (leader only)",
    registers,
    async collect() {
      const all = await read();
      // Omits the value, because a zero would look like lost documents.
      if (all.length === 0 && controlPlane.local().state.indices.size > 0) this.remove();
      else this.set(all.reduce((sum, { docsCount }) => sum + docsCount, 0));
    },
  });
  const perShard = (name: string, help: string, of: (series: ShardSeries) => number): void => {
    new Gauge({
      name: `quidditch_master_${name}`,
      help,
      labelNames: ["index", "shard_id"],
      registers,
      async collect() {
        const all = await read();
        const slicer = new Slicer(clock);
        await slicer.pause();
        this.reset();
        for (const series of all) {
          this.set({ index: series.indexName, shard_id: series.shard }, of(series));
        }
        await slicer.pause();
      },
    });
  };
  perShard("shard_documents", "Documents per shard (leader only)", ({ docsCount }) => docsCount);
  perShard("shard_size_bytes", "Primary shard size (leader only)", ({ sizeBytes }) => sizeBytes);
}

/** Values of one shard, or the totals of all shards beyond the limit `metricShardsMax`. */
interface ShardSeries extends Pick<ReportedShardStats, "indexName" | "docsCount" | "sizeBytes"> {
  readonly shard: string;
}

async function readShards(
  stats: Iterable<readonly ReportedShardStats[]>,
  slicer: Slicer,
): Promise<readonly ShardSeries[]> {
  const each: ShardSeries[] = [];
  const rest = { indexName: otherLabel, shard: otherLabel, docsCount: 0, sizeBytes: 0 };
  let restCount = 0;
  for (const ofIndex of stats) {
    for (const { indexName, shard, docsCount, sizeBytes } of ofIndex) {
      if (each.length < metricShardsMax) {
        each.push({ indexName, shard: String(shard), docsCount, sizeBytes });
        continue;
      }
      restCount += 1;
      rest.docsCount += docsCount;
      rest.sizeBytes += sizeBytes;
    }
    if (slicer.due()) await slicer.pause();
  }
  return restCount === 0 ? each : [...each, rest];
}

function exposeRaft({ controlPlane, metrics }: Deps, raftStatus: () => RaftStatus): void {
  const of = (name: string, help: string, value: () => number): void => {
    gauge(metrics, `quidditch_master_raft_${name}`, help, value);
  };
  of("leader", "1 if this member is the Raft leader", () => Number(raftStatus().isLeader));
  of("term", "Current Raft term", () => raftStatus().term);
  of("commit_index", "Last committed Raft index", () => raftStatus().commitIndex);
  of("applied_index", "Last applied Raft index", () => raftStatus().appliedIndex);
  of("voters", "Voting Raft members", () => raftStatus().votersCount);
  of(
    "dropped_messages",
    "Raft messages that this member has dropped since the process started",
    () => raftStatus().droppedMessages,
  );
  const wal = (name: string, help: string, value: (stats: WalUsageStats) => number): void => {
    gauge(metrics, `quidditch_master_wal_${name}`, help, () => {
      const stats = raftStatus().wal;
      return stats === undefined ? 0 : value(stats);
    });
  };
  wal("batches", "WAL batches synced since startup", (stats) => stats.batchesCount);
  wal("written_bytes", "Bytes written to the WAL since startup", (stats) => stats.writtenBytes);
  wal("queued", "WAL appends waiting to be written to disk", (stats) => stats.queuedCount);
  wal("last_sync_seconds", "Last WAL sync duration", (stats) => stats.lastSyncMs / 1000);
  wal("max_sync_seconds", "Longest WAL sync since startup", (stats) => stats.maxSyncMs / 1000);
  of("leader_known", "1 if this member knows the current leader", () =>
    Number(controlPlane.leader().nodeId !== ""),
  );
}

function exposeSelfChecks({ metrics }: Deps, raftStatus: () => RaftStatus): void {
  const of = (name: string, help: string, value: (selfCheck: SelfCheckStats) => number): void => {
    gauge(metrics, `quidditch_${name}`, help, () => {
      const { selfCheck } = raftStatus();
      return selfCheck === undefined ? 0 : value(selfCheck);
    });
  };
  // Omits an unknown value, because a zero would look like a full disk.
  const free = "quidditch_data_disk_free_bytes";
  const help = "Free space on the disk of the data directory";
  gauge(metrics, free, help, () => raftStatus().selfCheck?.diskFreeBytes);
  of("data_disk_low", "1 if the data disk is nearly full", (selfCheck) =>
    Number(selfCheck.diskLow),
  );
  of(
    "raft_dropped_appends",
    "Raft appends dropped because the disk of the data directory was nearly full",
    (selfCheck) => selfCheck.droppedAppendsCount,
  );
  of(
    "raft_differing_members",
    "Members whose cluster state differs from the state of this member",
    (selfCheck) => selfCheck.differingMembersCount,
  );
  const suspect = "quidditch_raft_member_suspect";
  gauge(metrics, suspect, "1 if this member's data may be damaged or outdated", () =>
    Number(raftStatus().isSuspect),
  );
  const lag = (name: string, help: string, value: (lag: MemberLag) => number): void => {
    new Gauge({
      name: `quidditch_raft_replication_lag_${name}`,
      help,
      labelNames: ["member"],
      registers: [metrics.registry],
      collect() {
        this.reset();
        for (const one of raftStatus().selfCheck?.lags ?? []) {
          this.set({ member: String(one.memberId) }, value(one));
        }
      },
    });
  };
  lag(
    "entries",
    "Raft entries that a follower is missing (leader only)",
    ({ entriesCount }) => entriesCount,
  );
  lag(
    "seconds",
    "Age of the oldest Raft entry that a follower is missing (leader only)",
    ({ seconds }) => seconds,
  );
}

function measureElections({ controlPlane, metrics, clock }: Deps): void {
  let lostMs = controlPlane.leader().nodeId === "" ? clock.monotonicMs() : undefined;
  controlPlane.onLeaderChange((leader) => {
    if (leader.nodeId === "") {
      lostMs ??= clock.monotonicMs();
    } else if (lostMs !== undefined) {
      metrics.election((clock.monotonicMs() - lostMs) / 1000);
      lostMs = undefined;
    }
  });
}

function shardCountsByIndex(state: ClusterState): readonly (readonly [string, ShardCounts])[] {
  const shown = oldestFirst(state, metricIndicesMax).slice(0, metricIndicesMax);
  const series = shown.map((record) => [record.name, indexHealth(record)] as const);
  if (state.indices.size <= metricIndicesMax) return series;
  const all = clusterHealth(state);
  const restOf = (count: keyof ShardCounts): number =>
    series.reduce((rest, [, totals]) => rest - totals[count], all[count]);
  const rest = {
    activeShards: restOf("activeShards"),
    relocatingShards: restOf("relocatingShards"),
    initializingShards: restOf("initializingShards"),
    unassignedShards: restOf("unassignedShards"),
  };
  return [...series, [otherLabel, rest]];
}

type ShardCounts = Pick<
  ShardTotals,
  "activeShards" | "relocatingShards" | "initializingShards" | "unassignedShards"
>;

type Counts = readonly (readonly [label: string, count: number])[];

function shardStates(totals: ShardCounts): Counts {
  return [
    ["STARTED", totals.activeShards - totals.relocatingShards],
    ["RELOCATING", totals.relocatingShards],
    ["INITIALIZING", totals.initializingShards],
    ["UNASSIGNED", totals.unassignedShards],
  ];
}

/** Nodes can report any version, so only the most frequent ones get separate series. */
function versionSeries(state: ClusterState): Counts {
  const byVersion = Map.groupBy(dataNodesOf(state), ({ attributes }) => attributes.version);
  const counts = [...byVersion].map(([version, nodes]) => [version, nodes.length] as const);
  const sorted = counts.sort((a, b) => b[1] - a[1] || compareStrings(a[0], b[0]));
  const rest = sorted.slice(metricVersionsMax).reduce((sum, [, count]) => sum + count, 0);
  const shown = sorted.slice(0, metricVersionsMax);
  return rest === 0 ? shown : [...shown, [otherLabel, rest]];
}

/** The gauge has no series while `value` returns undefined. */
function gauge(
  metrics: Deps["metrics"],
  name: string,
  help: string,
  value: () => number | undefined,
): void {
  new Gauge({
    name,
    help,
    registers: [metrics.registry],
    collect() {
      const current = value();
      if (current === undefined) this.remove();
      else this.set(current);
    },
  });
}

/** These gauges have no value until this member takes part in the cluster. */
function exposeKubernetes(
  { memberStatus, metrics }: Deps,
  statsOf: () => KubernetesStats | undefined,
): void {
  const of = (name: string, help: string, value: (stats: KubernetesStats) => number): void => {
    gauge(metrics, `quidditch_master_kubernetes_${name}`, help, () => {
      const stats = statsOf();
      return stats && value(stats);
    });
  };
  of("leader", "1 if this member is the leader", () => Number(memberStatus().isLeader));
  of("epoch", "Latest leader epoch known to this member, like a Raft term", ({ epoch }) => epoch);
  of("log_position", "Last applied log position", () => memberStatus().appliedIndex);
  of("written_bytes", "Bytes written to the Kubernetes API since startup", ({ writes }) => {
    return writes.writtenBytes;
  });
  new Gauge({
    name: "quidditch_master_kubernetes_log_writes",
    help: "Writes to the cluster log in Kubernetes since startup, by outcome; 'taken' means that another master wrote that log position first",
    labelNames: ["outcome"],
    registers: [metrics.registry],
    collect() {
      this.reset();
      const writes = statsOf()?.writes;
      if (writes === undefined) return;
      this.set({ outcome: "written" }, writes.writtenCount);
      this.set({ outcome: "taken" }, writes.takenCount);
      this.set({ outcome: "refused" }, writes.refusedCount);
      this.set({ outcome: "unknown" }, writes.unknownCount);
    },
  });
}

/**
 * Returns all indices, with the `countMax` oldest ones first, in order of creation. Because of this
 * order, a new index never replaces the series of an existing one, and all members select the same
 * indices.
 */
function oldestFirst({ indices }: ClusterState, countMax: number): readonly IndexRecord[] {
  const all = [...indices.values()];
  // Finds the latest creation time among the `countMax` oldest indices by sorting only the
  // timestamps, which is fast even for thousands of indices.
  const times = Float64Array.from(all, ({ createdAtMs }) => createdAtMs).sort();
  const limitMs = times[countMax - 1] ?? Infinity;
  const early = all.filter(({ createdAtMs }) => createdAtMs <= limitMs);
  early.sort(
    (a, b) => compareNumbers(a.createdAtMs, b.createdAtMs) || compareStrings(a.name, b.name),
  );
  return [...early, ...all.filter(({ createdAtMs }) => createdAtMs > limitMs)];
}
