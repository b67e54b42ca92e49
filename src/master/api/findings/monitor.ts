/**
 * Collects the facts (the cluster state and the health of masters and data nodes) and computes the
 * findings (problems that `status` shows) from them. The leader does this, and followers fetch its
 * report. Without a leader, each member computes a report from its own state. Periodic checks
 * record when each problem began, and start the simulation of node and zone losses when it is due.
 */
import { Cache } from "../../../common/base/cache.js";
import type { TimerHandle } from "../../../common/base/clock.js";
import { crashLaterIfAssertion } from "../../../common/base/crash-later.js";
import type { Finding } from "../../../common/base/finding.js";
import { isPlaceholderId, type MembersView, type MemberView } from "../../cluster/member.js";
import type { LeaderView, Subscription } from "../../cluster/control-plane.js";
import { immovableCopies } from "../../placement/explain/drain-progress.js";
import { isEmptying } from "../../placement/rules/node-selection.js";
import { type ClusterState, backendOf } from "../../../common/model/model.js";
import { clusterMovedRejection } from "../../state/outcome.js";
import type { ServerDeps } from "../deps.js";
import { memberSilentMs } from "../limits.js";
import { Slicer } from "../slicer.js";
import { canFinish } from "../upgrade.js";
import { leaderReplaced, unlessReplaced } from "../leader-change.js";
import { clusterFindings } from "./cluster-findings.js";
import {
  type FindingsReport,
  fromMessage,
  fromTimedMessage,
  type TimedFinding,
} from "../findings-report.js";
import { findDanglingShards } from "./dangling-findings.js";
import type { ClusterFacts, DataNodeFacts, DrainObstacle, MasterFacts } from "./facts.js";
import { LossChecks } from "./loss-risks.js";
import type { MemberLink, MemberSilence } from "./member-link.js";
import { type CauseGroup, groupMissingCopies } from "./missing-copies.js";
import { ownFindings } from "./master-findings.js";
import { pendingOperations } from "../pending-operations.js";
import type { ShardAdvice, ShardAdvisor } from "./shard-advice.js";
import { restorePoints } from "./snapshot-findings.js";
import { findFeatureNeeds } from "./feature-findings.js";
import { findMixedFields } from "./format-findings.js";

type Deps = Pick<
  ServerDeps,
  | "controlPlane"
  | "leaderQueries"
  | "whatIf"
  | "memberAdmin"
  | "memberStatus"
  | "upgradeAdmin"
  | "ownFindings"
  | "moveAdmin"
  | "self"
  | "clock"
  | "log"
> & {
  /** Explains why copies are unassigned, on the leader only. */
  readonly advisor: Pick<ShardAdvisor, "of" | "isSlow">;
};

type OwnReport = { readonly findings: readonly Finding[] } | MemberSilence;

const firstCheckMs = 1_000;
const checkIntervalMs = 5_000;
/** Time for which a report is cached, so that many readers cause only one computation. */
const reportTtlMs = 1_000;
const memberTimeoutMs = 1_000;
/** Maximum number of groups of missing copies for which one report calls ExplainShard. */
const explainedMax = 3;
/**
 * Time for which the API of a master may be silent before this is reported, because a starting
 * master opens its Raft port before its API.
 */
const apiStartMs = 15_000;

export class FindingsMonitor {
  readonly losses: LossChecks;
  readonly #deps: Deps;
  readonly #link: MemberLink;
  readonly #startTimes = new StartTimes();
  readonly #subscription: Subscription;
  /** Masters whose API does not respond, with the monotonic time of the first failure. */
  readonly #silentApis = new Map<string, number>();
  readonly #reports: Cache<FindingsReport>;
  #timer: TimerHandle | undefined;
  /** Wall clock time at which this member lost the leader. */
  #leaderLostMs: number | undefined;

  constructor(deps: Deps, link: MemberLink) {
    this.#deps = deps;
    this.#link = link;
    this.losses = new LossChecks(deps);
    this.#reports = new Cache(deps.clock, { ttlMs: reportTtlMs });
    this.#subscription = deps.controlPlane.onLeaderChange((leader) => {
      this.#onLeader(leader);
    });
  }

  start(delayMs: number = firstCheckMs): void {
    this.#timer = this.#deps.clock.after(delayMs, () => {
      this.start(checkIntervalMs);
      const { controlPlane, log } = this.#deps;
      const onError = (error: unknown): void => {
        log.error({ event: "findings-failed", error }, "cannot compute the findings");
      };
      this.losses.tick().catch(onError);
      const { isSelf, nodeId } = controlPlane.leader();
      // A follower computes no periodic report, because it fetches the leader's on demand.
      if (isSelf || nodeId === "") this.report(false).catch(onError);
    });
  }

  /** @param isForwarded True if the caller is another member that assumes that this one leads. */
  report(isForwarded: boolean): Promise<FindingsReport> {
    // A forwarded call must not wait for a report that the cache (whose only key is "") is still
    // loading, because this member may be fetching that report from the caller. The two members
    // would then wait for each other.
    if (isForwarded && !this.#reports.isFresh("")) return this.#compute();
    return this.#reports.get("", () => this.#fetchOrCompute());
  }

  close(): void {
    this.#timer?.cancel();
    this.losses.close();
    this.#subscription.close();
    this.#link.close();
  }

  #onLeader({ nodeId, isSelf }: LeaderView): void {
    const { clock } = this.#deps;
    this.#reports.clear();
    if (nodeId === "") this.#leaderLostMs ??= clock.wallMs();
    else this.#leaderLostMs = undefined;
    if (nodeId !== "" && !isSelf) this.#startTimes.reset();
  }

  async #fetchOrCompute(): Promise<FindingsReport> {
    const { isSelf, movedTo, grpcAddress } = this.#deps.controlPlane.leader();
    if (isSelf || movedTo !== undefined || grpcAddress === "") return this.#compute();
    const asked = this.#link.clusterFindings(grpcAddress, 2 * memberTimeoutMs);
    const response = await unlessReplaced(this.#deps.controlPlane, grpcAddress, asked);
    if (response === leaderReplaced) return this.#fetchOrCompute();
    if (response === undefined) return this.#compute();
    const { findings, pending, seen_by: seenBy, now_ms: nowMs } = response;
    return {
      findings: findings.map(fromTimedMessage),
      pending,
      restorePoints: response.restore_points,
      seenBy,
      nowMs,
    };
  }

  async #compute(): Promise<FindingsReport> {
    const { clock, self } = this.#deps;
    const facts = await this.#collectFacts();
    const nowMs = clock.wallMs();
    const findings = this.#startTimes.stamp(clusterFindings(facts), nowMs);
    const pending = pendingOperations(
      facts.state,
      facts.pendingMove !== undefined,
      facts.waitingMasters,
    );
    return { findings, pending, restorePoints: restorePoints(facts), seenBy: self.nodeId, nowMs };
  }

  async #collectFacts(): Promise<ClusterFacts> {
    const { controlPlane, memberStatus, upgradeAdmin, moveAdmin, clock } = this.#deps;
    const { state, leader } = controlPlane.local();
    const { movedTo } = leader;
    const hasLeader = leader.nodeId !== "" && (!leader.isSelf || (await this.#isConfirmed(leader)));
    const view = await this.#members(hasLeader);
    const upgrade = upgradeAdmin?.upgrade();
    const nowMs = controlPlane.nowMs();
    const [masters, dangling, missing, mixedFields, featureNeeds] = await Promise.all([
      this.#collectMasterFacts(view),
      new Slicer(clock).runAll(findDanglingShards(state)),
      new Slicer(clock).runAll(groupMissingCopies(state, nowMs)),
      new Slicer(clock).runAll(findMixedFields(state)),
      new Slicer(clock).runAll(findFeatureNeeds(state)),
    ]);
    return {
      state,
      nowMs,
      masters,
      dangling,
      missing,
      mixedFields,
      featureNeeds,
      advice: leader.isSelf ? await this.#advice(missing) : new Map(),
      leaderId: hasLeader ? leader.nodeId : "",
      leaderLostMs: this.#leaderLostMs,
      backend: backendOf(state),
      ...(moveAdmin?.isMoving === true && {
        pendingMove: { blockedBecause: moveAdmin.blockedBecause },
      }),
      movedTo: movedTo && clusterMovedRejection(movedTo).message,
      waitsBecause: memberStatus().waitsBecause,
      reachedLeaderId: memberStatus().reachedLeaderId,
      dataNodes: this.#dataNodes(state),
      unfinishedDrains: this.#unfinishedDrains(state),
      massLossEndsMs: this.#massLossEnds(),
      losses: this.losses.result,
      ...this.#policyHealth(),
      canFinishUpgrade: upgrade !== undefined && canFinish(upgrade),
      automaticChanges: view?.automaticChanges ?? [],
      waitsForUpgrade: view?.waitsForUpgrade === true,
      waitingMasters: view?.waitingMasters ?? [],
    };
  }

  /** Confirms the leadership with a quorum, because a partitioned leader steps down late. */
  async #isConfirmed({ epoch }: LeaderView): Promise<boolean> {
    const { controlPlane, clock } = this.#deps;
    const deadlineMs = clock.monotonicMs() + memberTimeoutMs;
    try {
      return await controlPlane.confirmLeadership(epoch, { deadlineMs });
    } catch (thrown) {
      crashLaterIfAssertion(thrown, clock);
      return false;
    }
  }

  /**
   * Runs the placement rules for the example shard of a few groups of missing copies, if the
   * cluster state alone does not show the reason or the remedy.
   */
  async #advice(missing: readonly CauseGroup[]): Promise<ReadonlyMap<CauseGroup, ShardAdvice>> {
    const { advisor } = this.#deps;
    const unclear = missing
      .filter(
        ({ cause, example }) =>
          cause === "unassigned" || (cause === "node_lost" && example.isUnusable),
      )
      .sort((a, b) => Number(b.example.isUnusable) - Number(a.example.isUnusable))
      .slice(0, advisor.isSlow ? 1 : explainedMax);
    const advice = new Map<CauseGroup, ShardAdvice>();
    for (const group of unclear) {
      const found = await advisor.of(group.example);
      if (found !== undefined) advice.set(group, found);
    }
    return advice;
  }

  /** The members as the leader sees them or, without a leader, as this member knows them. */
  async #members(hasLeader: boolean): Promise<MembersView | undefined> {
    const { memberAdmin, clock } = this.#deps;
    if (!hasLeader) return memberAdmin?.known();
    try {
      return await memberAdmin?.members({ deadlineMs: clock.monotonicMs() + memberTimeoutMs });
    } catch (thrown) {
      crashLaterIfAssertion(thrown, clock);
      return memberAdmin?.known();
    }
  }

  async #collectMasterFacts(view: MembersView | undefined): Promise<MasterFacts[]> {
    if (view === undefined) return [];
    const selfId = this.#deps.memberAdmin?.known()?.seenBy;
    return Promise.all(
      view.members.map((member) => this.#masterFacts(member, member.nodeId === selfId, view)),
    );
  }

  async #reportOf(address: string): Promise<OwnReport> {
    if (address === "") return { silence: "" };
    const report = await this.#link.report(address, memberTimeoutMs);
    return "findings" in report ? { findings: report.findings.map(fromMessage) } : report;
  }

  async #masterFacts(member: MemberView, isSelf: boolean, view: MembersView): Promise<MasterFacts> {
    const report = isSelf
      ? { findings: ownFindings(this.#deps) }
      : await this.#reportOf(member.grpcAddress);
    const { backend, seenBy } = view;
    const { nodeId, memberId, suffrage, isLeader, lagEntriesCount, lastContactMs } = member;
    const { spare = false, promotes } = member;
    const silentMs = memberSilentMs[backend ?? "raft"];
    const isReporting = "findings" in report;
    // Only the leader's list of members (`seenBy` is undefined) has the time of the last contact,
    // so with any other list, a response to the request for findings counts as contact.
    const hasRecentContact =
      seenBy === undefined ? (lastContactMs ?? Infinity) < silentMs : isReporting;
    const isResponding = isSelf || hasRecentContact || (isLeader && seenBy === undefined);
    return {
      nodeId,
      peerAddress: member.peerAddress,
      lagEntriesCount,
      isResponding,
      isVoter: suffrage === "voter",
      isSpare: spare && !promotes,
      silence: isReporting ? "" : report.silence,
      hasEmptyDisk: !isReporting && report.hasEmptyDisk === true,
      isPlaceholder: isPlaceholderId(memberId),
      hasSilentApi: this.#hasSilentApi(nodeId, isResponding && !isReporting),
      disk: diskOf(member),
      own: isReporting ? report.findings : undefined,
    };
  }

  #hasSilentApi(nodeId: string, isSilent: boolean): boolean {
    const nowMs = this.#deps.clock.monotonicMs();
    if (!isSilent) this.#silentApis.delete(nodeId);
    else if (!this.#silentApis.has(nodeId)) this.#silentApis.set(nodeId, nowMs);
    return nowMs - (this.#silentApis.get(nodeId) ?? nowMs) >= apiStartMs;
  }

  #policyHealth(): Pick<ClusterFacts, "snapshots" | "lifecycle"> {
    const { leaderQueries } = this.#deps;
    return {
      snapshots: leaderQueries.snapshots()?.health(),
      lifecycle: leaderQueries.lifecycle()?.health(),
    };
  }

  #massLossEnds(): ReadonlyMap<string, number> {
    const { leaderQueries, clock } = this.#deps;
    const lost = leaderQueries.view()?.lostNodes;
    const nodeIds = lost?.massLossNodes(clock.monotonicMs()) ?? [];
    return new Map(nodeIds.map((nodeId) => [nodeId, lost?.massLossEnd(nodeId)?.timeMs ?? 0]));
  }

  #unfinishedDrains({ intents }: ClusterState): ReadonlyMap<string, DrainObstacle> {
    const { leaderQueries } = this.#deps;
    const [view, leaderStats] = [leaderQueries.view(), leaderQueries.leaderStats()];
    const obstacles = new Map<string, DrainObstacle>();
    if (view === undefined || leaderStats === undefined) return obstacles;
    for (const { nodeId } of [...intents.values()].filter(isEmptying)) {
      if (immovableCopies({ view, leaderStats }, nodeId).length > 0)
        obstacles.set(nodeId, "last_copy");
      else if (leaderStats.awaitsReport?.(nodeId) === true) obstacles.set(nodeId, "no_report");
    }
    return obstacles;
  }

  #dataNodes({ nodes }: ClusterState): ReadonlyMap<string, DataNodeFacts> {
    const { leaderQueries } = this.#deps;
    const [view, leaderStats] = [leaderQueries.view(), leaderQueries.leaderStats()];
    const facts = new Map<string, DataNodeFacts>();
    if (view === undefined || leaderStats === undefined) return facts;
    for (const { nodeId, nodeType } of nodes.values()) {
      const stats = nodeType === "data" ? leaderQueries.nodeStats(nodeId) : undefined;
      if (stats === undefined) continue;
      const { lastSeenMs, disk, isReachable, heartbeatAgeMs, unopenedCount = 0 } = stats;
      facts.set(nodeId, {
        lastSeenMs,
        disk,
        unopenedCount,
        unconverted: stats.unconverted,
        copiesCount: view.load(nodeId).held.size,
        access: {
          isReachable,
          heartbeatAgeMs,
          hasSentHeartbeat: stats.hasSentHeartbeat === true,
          connectionProblems: stats.connectionProblems ?? [],
        },
      });
    }
    return facts;
  }
}

function diskOf({ diskLow, diskCritical }: MemberView): MasterFacts["disk"] {
  if (diskCritical === true) return "full";
  if (diskLow === undefined) return "unknown";
  return diskLow ? "low" : "ok";
}

type FirstSeen = Pick<TimedFinding, "sinceMs" | "isOlder">;

/** Remembers when each finding was first seen, because most conditions have no recorded start. */
export class StartTimes {
  /** Start times by kind and subject, or undefined before the first check. */
  #seen: Map<string, FirstSeen> | undefined;

  reset(): void {
    this.#seen = undefined;
  }

  /**
   * Adds a start time to each finding, and sets `isOlder` on problems that already existed at the
   * first check, because they may have begun earlier.
   */
  stamp(findings: readonly Finding[], nowMs: number): TimedFinding[] {
    const before = this.#seen;
    const seen = new Map<string, FirstSeen>();
    const first: FirstSeen = { sinceMs: nowMs, isOlder: before === undefined };
    const timed = findings.map(({ startedMs, ...finding }): TimedFinding => {
      // A finding about several nodes began when the first of them was affected.
      const times = keysOf(finding).map((key) => {
        const time = before?.get(key) ?? first;
        seen.set(key, time);
        return time;
      });
      const earliest = times.reduce((a, b) => (b.sinceMs < a.sinceMs ? b : a));
      if (startedMs === undefined || startedMs > nowMs) return { ...finding, ...earliest };
      return { ...finding, sinceMs: Math.round(startedMs), isOlder: false };
    });
    this.#seen = seen;
    return timed;
  }
}

function keysOf({ kind, subjects }: Finding): string[] {
  return subjects.length === 0 ? [kind] : subjects.map((subject) => `${kind}/${subject}`);
}

export type WithFindings = Required<Pick<ServerDeps, "findings">> & {
  readonly advisor: ShardAdvisor;
  readonly monitor: FindingsMonitor;
};
