/**
 * The overview of the dashboard: health, findings (problems of the cluster), masters and totals.
 * The page long-polls it: each version of the overview has a tag, and a request with the current
 * tag waits for a change, such as a new leader. All waiting requests share one overview. The file
 * also provides the dashboard's clock ({@link onClusterTime}).
 */
import type { CancelSignal } from "../../../common/base/cancel-signal.js";
import { MasterError } from "../../../common/base/errors.js";
import { sortedBy } from "../../../common/base/sorted.js";
import type { MembersView, MemberView } from "../../cluster/member.js";
import type { LeaderView, Subscription } from "../../cluster/control-plane.js";
import { clusterHealth, type ClusterHealth } from "../../state/health.js";
import type { ClusterState } from "../../../common/model/model.js";
import { headingOf } from "../../../common/base/finding.js";
import type { FindingsReport } from "../findings-report.js";
import { memberSilentMs } from "../limits.js";
import type { PendingOperation } from "../pending-operations.js";
import { runInSlicesIfLong } from "../slicer.js";
import { roleOf } from "../timeline/member-events.js";
import { changedSettingKeys, restorableTombstones } from "./changes.js";
import { lostZones } from "./zone-map.js";
import type { HttpDeps } from "../rest/route.js";
import type { Leadership, Master, Overview, Pending, Summary } from "./responses.js";
import { dataNodeRows, nodeTotals } from "./data-nodes.js";
import type { NodeStatsById } from "../rest/stats.js";
import { type DashboardStats, orLastIfLate, type Reported } from "./dashboard-stats.js";
import {
  figuresAgeMsMax,
  responseTtlMs,
  leadersKeptCount,
  pendingListedCountMax,
  overviewWaitersMax,
  overviewWaitMs,
  findingsPerKindMax,
} from "./limits.js";
import type { Clock } from "../../../common/base/clock.js";
import { hasSubjectUse } from "../../../common/base/finding-kinds/subjects.js";
import { healthWords } from "./lists.js";
import { publicUuidOf } from "../../../common/model/adopted-cluster.js";

type Content = Omit<Overview, "tag" | "nowMs">;

interface TaggedContent {
  readonly tag: string;
  readonly content: Content;
  /** `content` as JSON. */
  readonly text: string;
}

export class OverviewFeed {
  readonly #deps: HttpDeps;
  readonly #stats: DashboardStats;
  #leader: Leadership;
  /** Predecessors of `#leader` that this master has seen since it started, newest first. */
  #earlierLeaders: readonly Leadership[] = [];
  /** Distinguishes the tags of this process from those of earlier ones. */
  readonly #runId: string;
  readonly #subscription: Subscription;
  #cached: TaggedContent | undefined;
  #tagsCount = 0;
  #building: Promise<TaggedContent> | undefined;
  #builtAtMs = -Infinity;
  #waitersCount = 0;
  /** Undefined until the first findings arrive. */
  #report: FindingsReport | undefined;
  /** One callback for each waiting request, which makes it check for a change. */
  readonly #wakers = new Set<() => void>();

  constructor(deps: HttpDeps, stats: DashboardStats) {
    this.#deps = deps;
    this.#stats = stats;
    const { nodeId, electedAtMs } = deps.controlPlane.leader();
    this.#leader = { nodeId, sinceMs: electedAtMs === 0 ? deps.clock.wallMs() : electedAtMs };
    this.#runId = deps.newId().slice(0, 8);
    this.#subscription = deps.controlPlane.onLeaderChange((leader) => {
      this.#recordLeader(leader);
      this.#builtAtMs = -Infinity;
      for (const wake of [...this.#wakers]) wake();
    });
  }

  /** Waits for an overview whose tag differs from `tag`, but at most for `overviewWaitMs`. */
  async after(tag: string, signal: CancelSignal): Promise<Overview> {
    const { clock } = this.#deps;
    const untilMs = clock.monotonicMs() + overviewWaitMs;
    if (this.#waitersCount >= overviewWaitersMax) {
      const text = `too many open dashboards (${String(overviewWaitersMax)}); use another master`;
      throw new MasterError("overloaded", text);
    }
    this.#waitersCount += 1;
    try {
      for (;;) {
        const latest = await this.#newest();
        const mustReturn =
          signal.aborted || this.#deps.isStopping() || clock.monotonicMs() >= untilMs;
        if (latest.tag !== tag || mustReturn) {
          return { tag: latest.tag, nowMs: clock.wallMs(), ...latest.content };
        }
        await this.#waitForNextCheck(signal);
      }
    } finally {
      this.#waitersCount -= 1;
    }
  }

  /** Includes those that the overview omits. A node, an index and a master may share a name. */
  async findingsAbout(type: "node" | "index", name: string): Promise<Overview["findings"]> {
    await this.#updateFindings();
    const found = this.#report?.findings.filter(
      ({ kind, subjects }) => subjects.includes(name) && hasSubjectUse(kind, type),
    );
    return firstOfEachKind(found ?? []).findings;
  }

  close(): void {
    this.#subscription.close();
    for (const wake of [...this.#wakers]) wake();
  }

  #recordLeader({ nodeId }: LeaderView): void {
    if (nodeId === this.#leader.nodeId) return;
    this.#earlierLeaders = [this.#leader, ...this.#earlierLeaders].slice(0, leadersKeptCount);
    this.#leader = { nodeId, sinceMs: this.#deps.clock.wallMs() };
  }

  #newest(): Promise<TaggedContent> {
    const nowMs = this.#deps.clock.monotonicMs();
    const latest = this.#cached;
    if (latest !== undefined && nowMs - this.#builtAtMs < responseTtlMs) {
      return Promise.resolve(latest);
    }
    this.#building ??= this.#build(nowMs).finally(() => {
      this.#building = undefined;
    });
    return this.#building;
  }

  async #build(startedMs: number): Promise<TaggedContent> {
    // Set before `#collect`, so that a leader change during that call can reset the time, which
    // marks the result as stale.
    this.#builtAtMs = startedMs;
    const content = await this.#collect();
    const text = JSON.stringify(content);
    if (this.#cached?.text !== text) {
      this.#tagsCount += 1;
      this.#cached = { tag: `${this.#runId}-${String(this.#tagsCount)}`, content, text };
    }
    return this.#cached;
  }

  async #collect(): Promise<Content> {
    const { clock, controlPlane, memberAdmin } = this.#deps;
    const stats = this.#stats;
    const [members, nodes, intents] = await Promise.all([
      stats.soon(stats.members),
      stats.soon(stats.nodes),
      stats.soon(stats.intents),
      this.#updateFindings(),
    ]);
    const reported: NodeStatsById = nodes?.value ?? new Map();
    const reports = { nodes: reported, intents: intents?.value ?? [] };
    const rows = await runInSlicesIfLong(dataNodeRows(controlPlane.local().state, reports), clock);
    const findings = this.#report?.findings ?? [];
    const { state, leader } = controlPlane.local();
    const health = clusterHealth(state);
    const known = memberAdmin?.known();
    const masters = mastersOf(members?.value ?? known, leader.nodeId);
    return {
      clusterName: state.clusterName,
      clusterUuid: publicUuidOf(state),
      version: state.version,
      answeredBy: known?.seenBy ?? "",
      health: state.clusterUuid === "" ? "unknown" : healthWords[health.status],
      heading: headingOf(findings),
      ...firstOfEachKind(findings),
      ...this.#summary(state),
      lostZones: lostZones(rows),
      leader: this.#leader,
      earlierLeaders: this.#earlierLeaders,
      figuresAtMs: this.#timeIfOld(nodes?.atMs, leader),
      masters,
      isContactKnown: this.#isContactKnown(members, leader),
      shards: copyCounts(state, health),
      nodes: nodeTotals(rows, reported),
    };
  }

  #isContactKnown(
    members: Reported<MembersView | undefined> | undefined,
    leader: LeaderView,
  ): boolean {
    return members?.value !== undefined && this.#timeIfOld(members.atMs, leader) === null;
  }

  #timeIfOld(atMs: number | undefined, leader: LeaderView): number | null {
    if (atMs === undefined) return null;
    return leader.nodeId === "" || this.#deps.clock.wallMs() - atMs > figuresAgeMsMax ? atMs : null;
  }

  #summary(state: ClusterState): Summary {
    const pending = this.#report?.pending ?? [];
    return {
      pending: pending.slice(0, pendingListedCountMax).map(toPending),
      pendingCount: pending.length,
      changedSettingsCount: changedSettingKeys(state).length,
      deletedIndicesCount: restorableTombstones(state).length,
      lastBackup: state.backups.at(-1) ?? null,
      restorePoints: (this.#report?.restorePoints ?? []).map((point) => ({
        repository: point.repository,
        policy: point.policy,
        isKnown: point.is_known,
        restorableAtMs: point.restorable_at_ms,
        testedAtMs: point.tested_at_ms,
        missingIndicesCount: point.missing_indices_count,
      })),
      isBehind: this.#deps.memberStatus().selfCheck?.fallsBehind === true,
    };
  }

  /**
   * Requests new findings, and waits for them at most `overviewLeaderWaitMs`. The wait has no limit
   * if there are no findings yet, or if they miss a critical problem: the cluster is red or has no
   * leader, but the heading of the findings is not "act now".
   */
  async #updateFindings(): Promise<void> {
    const update = this.#deps.findings(false).then((report) => {
      this.#report = report;
    });
    await orLastIfLate(this.#deps.clock, update, undefined);
    const { state, leader } = this.#deps.controlPlane.local();
    const isCritical = leader.nodeId === "" || clusterHealth(state).status === "RED";
    const isCriticalReported =
      this.#report !== undefined && headingOf(this.#report.findings) === "act now";
    if (this.#report === undefined || (isCritical && !isCriticalReported)) await update;
  }

  async #waitForNextCheck(signal: CancelSignal): Promise<void> {
    await new Promise<void>((resolve) => {
      const wake = (): void => {
        timer.cancel();
        this.#wakers.delete(wake);
        signal.removeEventListener("abort", wake);
        resolve();
      };
      const timer = this.#deps.clock.after(responseTtlMs, wake);
      this.#wakers.add(wake);
      signal.addEventListener("abort", wake, { once: true });
    });
  }
}

/** An operator can give thousands of nodes an intent, and each has a finding. */
function firstOfEachKind(
  all: Overview["findings"],
): Pick<Overview, "findings" | "omittedFindingsCount"> {
  const counts = new Map<string, number>();
  const findings = all.filter(({ kind }) => {
    const count = (counts.get(kind) ?? 0) + 1;
    counts.set(kind, count);
    return count <= findingsPerKindMax;
  });
  return { findings, omittedFindingsCount: all.length - findings.length };
}

function toPending(operation: PendingOperation): Pending {
  const { kind, subject, text, owner, since_ms: sinceMs, ends_at_ms: endsAtMs } = operation;
  return { kind, subject, text, owner, sinceMs, endsAtMs, cancelCommand: operation.cancel_command };
}

function copyCounts(state: ClusterState, health: ClusterHealth): Overview["shards"] {
  const { activeShards, unassignedShards, relocatingShards, initializingShards } = health;
  // `initializingShards` includes the targets of moves, which are not additional copies.
  const initializingCount = Math.max(0, initializingShards - relocatingShards);
  return {
    indicesCount: state.indices.size,
    wantedCount: activeShards + unassignedShards + initializingCount,
    activeCount: activeShards,
    relocatingCount: relocatingShards,
    initializingCount,
    unassignedCount: unassignedShards,
  };
}

function mastersOf(view: MembersView | undefined, leaderId: string): Master[] {
  if (view === undefined) return [];
  const silentMs = memberSilentMs[view.backend ?? "raft"];
  // `seenBy` is absent in the member list that comes from the leader.
  const isOwnView = view.seenBy !== undefined;
  return sortedBy(view.members, ({ nodeId }) => nodeId).map((member) => {
    const isLeader = leaderId !== "" && member.nodeId === leaderId;
    return {
      nodeId: member.nodeId,
      memberId: member.memberId,
      address: member.peerAddress === "" ? member.grpcAddress : member.peerAddress,
      role: isLeader ? "leader" : roleOf(member),
      appliedPosition: member.appliedLogIndex,
      lagEntriesCount: member.lagEntriesCount,
      // Only the leader tracks contact, so if the view is this master's own instead of the
      // leader's, no member is shown as silent.
      silentSeconds: isLeader || isOwnView ? 0 : silentSecondsOf(member, silentMs),
      disk: diskOf(member),
    };
  });
}

function silentSecondsOf({ lastContactMs }: MemberView, silentMs: number): number | null {
  if (lastContactMs === undefined) return null;
  return lastContactMs < silentMs ? 0 : Math.round(lastContactMs / 1_000);
}

function diskOf({ diskLow, diskCritical }: MemberView): Master["disk"] {
  if (diskCritical === true) return "full";
  if (diskLow === undefined) return "unknown";
  return diskLow ? "low" : "room";
}

/**
 * Returns `deps` with a wall clock that shows the cluster time: the clock of the timestamps in the
 * state, which never goes back. After a jump of the system clock, the two can differ by hours, and
 * ages would be wrong or negative. Durations still use the monotonic clock.
 */
export function onClusterTime<Deps extends HttpDeps>(deps: Deps): Deps {
  const { clock, controlPlane } = deps;
  const ofCluster: Clock = {
    wallMs: () => Math.floor(controlPlane.nowMs()),
    monotonicMs: () => clock.monotonicMs(),
    after: (delayMs, callback) => clock.after(delayMs, callback),
  };
  return { ...deps, clock: ofCluster };
}
