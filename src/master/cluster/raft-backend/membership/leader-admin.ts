/**
 * Runs membership changes on the leader: requests that member-admin.ts forwards, and the automatic
 * changes that replacement.ts selects at each check of the members (once a second). The directory
 * is the replicated list of members, and a spare is a standby learner that can replace a lost
 * voter.
 */
import type { MemberView } from "../../../../common/base/members.js";
import type { Clock, TimerHandle } from "../../../../common/base/clock.js";
import { MasterError } from "../../../../common/base/errors.js";
import type { Logger } from "../../../../common/base/log.js";
import { type MemberId, noMember, type ProgressView } from "../../../raft/types.js";
import type {
  AdministerResult,
  MemberRequest,
  MembersDescription,
  PeerProbeResponse,
  Transport,
} from "../../../peers/types.js";
import { replaceLostMastersAfterMs } from "../../../state/settings/allocation-settings.js";
import { emptyDiskReason, type MembersView, type WaitingMaster } from "../../member.js";
import { Deadline, isExpired } from "../../machine/deadline.js";
import {
  memberCheckIntervalMs,
  newcomerProbeTimeoutMs,
  promoteLagEntriesMax,
  successorLagEntriesMax,
  successorWaitMs,
  staleContactMs,
} from "../../limits.js";
import { entriesBehind } from "../replica/entries-behind.js";
import { EmptyDisks, emptyDiskText } from "./empty-disks.js";
import type { Replica } from "../replica/replica.js";
import { MemberWatch } from "./member-watch.js";
import {
  type ChangePlan,
  labelOf,
  type LearnerProgress,
  type Plan,
  planAdd,
  planPromote,
  planPromotion,
  planRejoin,
  planRemove,
  planReplace,
  planUpdate,
  type PlanView,
  quorumProblem,
} from "./membership-rules.js";
import { emptyDiskProblem, lostSpareToReplace, planZones, timeText } from "./spare-rules.js";
import type { Upgrades } from "./upgrades.js";
import {
  caughtUpLearner,
  type Decision,
  type ObservedMember,
  mixedReleasesReason,
  nextChange,
  type ReplacementInput,
} from "./replacement.js";

export interface LeaderAdminDeps {
  readonly replica: Replica;
  readonly upgrades: Pick<Upgrades, "required">;
  readonly clusterUuid: string;
  readonly transport: Transport;
  readonly disks: { diskOf(id: MemberId): Pick<MemberView, "diskLow" | "diskCritical"> };
  readonly clock: Clock;
  readonly logger: Logger;
  /** A member without a message for this long is not reachable. */
  readonly electionTimeoutMs: number;
}

/**
 * Runs one membership change at a time: plans it with membership-rules.ts, proposes it to the Raft
 * core, and waits until it is applied and durable. Promotions run from a timer, so that a new
 * leader continues where the last one stopped.
 */
export class LeaderAdmin {
  readonly #deps: LeaderAdminDeps;
  readonly #watch = new MemberWatch();
  #timer: TimerHandle | undefined;
  #isBusy = false;
  readonly #emptyDisks: EmptyDisks;
  #lastDecision: Decision | undefined;
  #lastChange: { readonly what: string; readonly atMs: number } | undefined;
  /** Last reason why an automatic change failed, so that each is logged once. */
  #lastFailure = "";

  constructor(deps: LeaderAdminDeps) {
    this.#deps = deps;
    this.#emptyDisks = new EmptyDisks(deps.clock);
  }

  start(): void {
    this.#timer = this.#deps.clock.after(memberCheckIntervalMs, () => {
      this.#changeAutomatically();
      this.start();
    });
  }

  close(): void {
    this.#timer?.cancel();
  }

  get isBusy(): boolean {
    return this.#isBusy;
  }

  async execute(request: MemberRequest, deadlineMs: number): Promise<AdministerResult> {
    const deadline = new Deadline({ deadlineMs }, this.#deps.clock);
    try {
      const memberId = await this.#run(request, deadline);
      return { accepted: true, memberId, after: this.describe() };
    } catch (thrown) {
      const { code, message } = MasterError.from(thrown);
      return { accepted: false, code, message };
    } finally {
      deadline.close();
    }
  }

  describe(): MembersDescription & Pick<MembersView, "waitingMasters"> {
    const { replica, clusterUuid } = this.#deps;
    const { directory } = replica;
    const view = replica.view();
    const progress = new Map(view.progress.map((one) => [one.member, one]));
    const { leader: leaderId } = replica.driver.softState;
    const members = directory.members.map((record): MemberView => {
      const { memberId, nodeId, address, promotes, replaces, spare, zone } = record;
      const isLearner = directory.membership.learners.includes(memberId);
      const isOther = memberId !== replica.identity.memberId;
      const isSilent = isOther && replica.roster.silentMs(memberId) > staleContactMs;
      return {
        memberId,
        nodeId,
        peerAddress: address,
        promotes,
        replaces,
        ...(spare && { spare }),
        zone,
        grpcAddress: this.#deps.transport.factsOf(memberId)?.grpcAddress ?? "",
        suffrage: isLearner ? "learner" : "voter",
        isLeader: memberId === leaderId,
        ...this.#positionsOf(memberId),
        lagEntriesCount: this.#lagOf(progress.get(memberId), this.#positionsOf(memberId)),
        lastContactMs: this.#lastContactMs(memberId),
        ...(isSilent && { isSilent }),
        ...this.#deps.disks.diskOf(memberId),
      };
    });
    const waitingMasters = this.#emptyDisks.waitingIn(directory, (id) => this.#isReachable(id));
    const automaticChanges = replica.leader().isSelf ? this.#describeChanges(waitingMasters) : [];
    const waitsForUpgrade =
      this.#lastDecision?.kind === "none" &&
      this.#lastDecision.reason === mixedReleasesReason &&
      !this.#areAllVotersReachable;
    return {
      clusterUuid,
      epoch: view.term,
      members,
      isJoint: directory.membership.votersOutgoing.length > 0,
      removed: directory.removed,
      automaticChanges,
      ...(waitsForUpgrade && { waitsForUpgrade }),
      ...(waitingMasters.length > 0 && { waitingMasters }),
    };
  }

  get #areAllVotersReachable(): boolean {
    const { voters } = this.#deps.replica.directory.membership;
    return voters.every((voter) => this.#isReachable(voter));
  }

  #describeChanges(waiting: readonly WaitingMaster[]): string[] {
    const { clock } = this.#deps;
    const texts: string[] = [];
    if (this.#lastChange !== undefined) {
      const { what, atMs } = this.#lastChange;
      const ago = timeText((clock.monotonicMs() - atMs) / memberCheckIntervalMs);
      texts.push(`Last automatic change, ${ago} ago: ${what}.`);
    }
    if (waiting.length > 0) return [...texts, ...waiting.map(emptyDiskText)];
    if (this.#areAllVotersReachable || this.#lastDecision?.kind !== "none") return texts;
    const { reason = "the leader must check all members first", earliestInChecks } =
      this.#lastDecision;
    const next =
      earliestInChecks === undefined
        ? "No automatic change is possible now"
        : `Next automatic change in ${timeText(earliestInChecks)}`;
    return [...texts, `${next}: ${reason}.`];
  }

  async #run(request: MemberRequest, deadline: Deadline): Promise<MemberId> {
    this.#requireLeadership();
    if (request.kind === "list") return noMember;
    if (request.kind === "transfer") return this.#transfer(request.memberId, deadline);
    if (this.#isBusy) throw busy();
    this.#isBusy = true;
    try {
      const plan = await this.#plan(request);
      // Leadership may have changed while `#plan` waited for a probe of the member's address.
      this.#requireLeadership();
      return await this.#runPlan(plan, deadline);
    } finally {
      this.#isBusy = false;
    }
  }

  async #plan(request: Exclude<MemberRequest, { kind: "list" | "transfer" }>): Promise<Plan> {
    if (request.kind === "remove")
      return planRemove(this.#planView(request.origin), request.memberId);
    if (request.kind === "promote") {
      const { memberId, origin } = request;
      const progress = this.#progressOf(memberId);
      return planPromote(this.#planView(origin), memberId, progress, promoteLagEntriesMax);
    }
    const probed = await this.#probe(request.peerAddress);
    const view = this.#planView(request.origin);
    switch (request.kind) {
      case "add": {
        const { members } = this.#watch;
        const lost =
          request.spare === true
            ? lostSpareToReplace(view.directory, members, this.#lostAfterChecks())
            : undefined;
        if (lost === undefined) return planAdd(view, probed, request);
        const { memberId } = lost;
        return planReplace(view, probed, { ...request, kind: "replace", memberId });
      }
      case "replace":
        return planReplace(view, probed, request);
      case "rejoin": {
        const plan = planRejoin(view, probed, request, this.#isReachable(request.memberId));
        if (plan.kind !== "change" || request.reason !== emptyDiskReason) return plan;
        // A master with an empty disk may replace its previous identity (its old member ID) only
        // once that identity has been absent long enough to count as lost.
        const { awayChecks = 0 } = this.#watch.members.get(request.memberId) ?? {};
        const absence = { awayChecks, lostAfterChecks: this.#lostAfterChecks() };
        const message = emptyDiskProblem(view, request, absence);
        if (message === undefined) return plan;
        this.#emptyDisks.onRequest(view.directory, request, absence);
        return { kind: "refuse", code: "wrong_state", message };
      }
      case "update":
        return planUpdate(view, probed, request);
    }
  }

  async #runPlan(plan: Plan, deadline: Deadline): Promise<MemberId> {
    switch (plan.kind) {
      case "refuse":
        throw new MasterError(plan.code, plan.message);
      case "done":
        return plan.memberId;
      case "handOver":
        await this.#handOver(deadline);
        // This error makes member-admin.ts send the request to the new leader.
        throw new MasterError("not_leader", "leadership was transferred before the change");
      case "change": {
        const { logIndex, term } = this.#propose(plan);
        await this.#awaitChange(logIndex, term, deadline);
        return plan.memberId;
      }
    }
  }

  #propose(plan: ChangePlan): { readonly logIndex: number; readonly term: number } {
    const { replica, logger } = this.#deps;
    if (replica.directory.membership.votersOutgoing.length > 0) throw busy();
    const problem = quorumProblem(replica.directory, plan, (id) => this.#isReachable(id));
    if (problem !== undefined) throw new MasterError("wrong_state", problem);
    const result = replica.driver.withNode((node) => node.proposeMembership(plan.change));
    if (result.ok) {
      const { firstLogIndex: logIndex, term } = result;
      logger.info({ event: "members-changing", what: plan.what, logIndex }, "changing the members");
      return { logIndex, term };
    }
    switch (result.reason) {
      case "changePending":
      case "unapplied":
        throw busy();
      case "transferring":
      case "notLeader":
        throw new MasterError("not_leader", "leadership is being transferred");
      case "uncommittedFull":
        throw new MasterError("overloaded", "too many entries are uncommitted; try again later");
      default:
        throw new MasterError("wrong_state", `${plan.what} was rejected: ${result.reason}`);
    }
  }

  /** Waits until the change is applied and durable, and a joint configuration has ended. */
  async #awaitChange(logIndex: number, term: number, deadline: Deadline): Promise<void> {
    const { replica } = this.#deps;
    const leads = (): boolean =>
      replica.driver.softState.role === "leader" && replica.driver.softState.term === term;
    const isDone = (): boolean =>
      replica.settled.logIndex >= logIndex &&
      replica.settled.directory.membership.votersOutgoing.length === 0;
    const inTime = await this.#waitUntil(() => isDone() || !leads(), deadline);
    if (isDone() && leads()) return;
    if (!inTime) throw new MasterError("deadline", "the change did not take effect in time");
    throw new MasterError("leader_lost", "the leader changed during the operation");
  }

  async #transfer(to: MemberId, deadline: Deadline): Promise<MemberId> {
    const { replica } = this.#deps;
    const { directory } = replica;
    const { memberId: selfId } = replica.identity;
    if (to === selfId) return selfId;
    if (to !== noMember) {
      const label = labelOf(directory, to);
      const isVoter = directory.membership.voters.includes(to);
      if (!isVoter && directory.membership.learners.includes(to)) {
        throw new MasterError("wrong_state", `${label} has no vote and cannot lead`);
      }
      if (!isVoter) throw new MasterError("node_not_found", `there is no member ${String(to)}`);
      if (!this.#isReachable(to)) {
        throw new MasterError("wrong_state", `${label} cannot lead: it is not reachable`);
      }
    }
    await this.#handOver(deadline, to);
    const { leader } = replica.driver.softState;
    if (to === noMember || leader === to) return leader;
    const [other, label] = [labelOf(directory, leader), labelOf(directory, to)];
    throw new MasterError("wrong_state", `${other} became the leader instead of ${label}`);
  }

  async #handOver(deadline: Deadline, to: MemberId = noMember): Promise<void> {
    const { replica, clock } = this.#deps;
    const target = to === noMember ? this.successor() : to;
    if (target === undefined) {
      const message = "this member is the leader, and no other voter is reachable: start one first";
      throw new MasterError("wrong_state", message);
    }
    const transfer = replica.driver.withNode((node) => node.transferLeadership(target));
    if (!transfer.ok)
      throw new MasterError(
        "wrong_state",
        `leadership was not transferred: ${transfer.reason ?? ""}`,
      );
    const transferWait = new Deadline({ deadlineMs: clock.monotonicMs() + successorWaitMs }, clock);
    const { leader: selfId } = replica.driver.softState;
    const hasNewLeader = (): boolean =>
      replica.driver.softState.leader !== selfId && replica.driver.softState.leader !== noMember;
    const inTime = await this.#waitUntil(hasNewLeader, transferWait);
    transferWait.close();
    if (inTime) return;
    if (deadline.isOver)
      throw new MasterError("deadline", "leadership was not transferred in time");
    const label = labelOf(replica.directory, target);
    throw new MasterError("wrong_state", `${label} did not become the leader in time`);
  }

  /**
   * Selects the next leader: the reachable voter with the longest log. A voter with a nearly full
   * disk would transfer leadership again, so it is selected only if no reachable voter has both
   * enough space and a small lag.
   */
  successor(among?: readonly MemberId[]): MemberId | undefined {
    const { replica, disks } = this.#deps;
    const { voters } = replica.directory.membership;
    const { progress, lastLogIndex } = replica.view();
    const candidates = progress.filter(
      (one) =>
        voters.includes(one.member) &&
        among?.includes(one.member) !== false &&
        one.member !== replica.identity.memberId &&
        this.#isReachable(one.member),
    );
    const isGood = ({ member, match }: ProgressView): boolean =>
      disks.diskOf(member).diskLow !== true && lastLogIndex - match <= successorLagEntriesMax;
    candidates.sort((a, b) => Number(isGood(b)) - Number(isGood(a)) || b.match - a.match);
    return candidates[0]?.member;
  }

  #changeAutomatically(): void {
    const { replica, clock, logger } = this.#deps;
    if (!replica.leader().isSelf) {
      this.#watch.forget();
      this.#lastDecision = undefined;
      this.#lastChange = undefined;
      return;
    }
    const plan = this.#nextPlan(this.#observe());
    if (plan === undefined || this.#isBusy) return;
    this.#isBusy = true;
    this.#runAutomatically(plan)
      .then(
        () => {
          this.#lastFailure = "";
          if (plan.kind !== "change") return;
          this.#lastChange = { what: plan.what, atMs: clock.monotonicMs() };
        },
        (thrown: unknown) => {
          const { code, message } = MasterError.from(thrown);
          if (message === this.#lastFailure) return;
          this.#lastFailure = message;
          logger.warn(
            { event: "promotion-waits", code, reason: message },
            "cannot change the members automatically yet",
          );
        },
      )
      .finally(() => {
        this.#isBusy = false;
      });
  }

  #nextPlan(input: ReplacementInput): Plan | undefined {
    const joined = caughtUpLearner(input);
    if (joined !== undefined) return planPromotion(input.view, joined);
    this.#lastDecision = nextChange(input);
    if (this.#lastDecision.kind === "change") return this.#lastDecision.plan;
    const { transport } = this.#deps;
    return planZones(input.view, (memberId) => {
      const reported = transport.factsOf(memberId);
      return reported && (reported.zone ?? "");
    });
  }

  #observe(): ReplacementInput {
    const { replica, transport, disks } = this.#deps;
    const { members, membership } = replica.directory;
    const observed = members.map(({ memberId, promotes, spare }) => {
      const isJoining = promotes && spare !== true;
      return { memberId, isJoining, ...this.#progressOf(memberId) };
    });
    const { term, lastLogIndex } = replica.view();
    const { voters } = membership;
    const lostAfterChecks = this.#lostAfterChecks();
    this.#watch.check(observed, { term, lastLogIndex, voters, lostAfterChecks });
    const withReports = [...this.#watch.members].map(
      ([memberId, counts]): [MemberId, ObservedMember] => {
        const isDiskLow = disks.diskOf(memberId).diskLow === true;
        const release = transport.factsOf(memberId)?.release;
        return [memberId, { ...counts, isDiskLow, release }];
      },
    );
    return {
      view: this.#planView(),
      lostAfterChecks,
      isBusy: this.#isBusy,
      checksSinceChange: this.#watch.checksSinceChange,
      members: new Map(withReports),
    };
  }

  /**
   * Number of checks (one per `memberCheckIntervalMs`) after which an absent member counts as lost.
   * Returns 0 if the automatic replacement of lost members is turned off.
   */
  #lostAfterChecks(): number {
    const { replica, electionTimeoutMs } = this.#deps;
    const lostAfterMs = replaceLostMastersAfterMs(replica.local(true).state.settings);
    if (lostAfterMs === 0) return 0;
    return Math.ceil(Math.max(lostAfterMs, 2 * electionTimeoutMs) / memberCheckIntervalMs);
  }

  async #runAutomatically(plan: Plan): Promise<void> {
    const { clock } = this.#deps;
    const deadline = new Deadline({ deadlineMs: clock.monotonicMs() + successorWaitMs }, clock);
    try {
      if (plan.kind === "handOver") await this.#handOver(deadline);
      else await this.#runPlan(plan, deadline);
    } finally {
      deadline.close();
    }
  }

  async #probe(address: string): Promise<PeerProbeResponse> {
    try {
      return await this.#deps.transport.probe(address, newcomerProbeTimeoutMs);
    } catch (thrown) {
      const message =
        `no member responds at ${address}: start it first, a new one with --join, ` +
        "and use its Raft port, 9300 by default";
      throw new MasterError("invalid_argument", message, { address }, thrown);
    }
  }

  /** Checks `condition` whenever the members or the leader change, and returns false on timeout. */
  async #waitUntil(condition: () => boolean, deadline: Deadline): Promise<boolean> {
    const waited = await deadline.wait<true>((resolve) => {
      const check = (): void => {
        if (condition()) resolve(true);
      };
      const stop = this.#deps.replica.onProgress(check);
      check();
      return stop;
    });
    return !isExpired(waited);
  }

  #requireLeadership(): void {
    if (this.#deps.replica.leader().isSelf) return;
    throw new MasterError("not_leader", "this member is not the leader");
  }

  #planView(origin = "leader"): PlanView {
    const { replica, clusterUuid, upgrades } = this.#deps;
    const { directory, identity } = replica;
    const { featureVersion } = replica.local(true).state;
    const versions = { featureVersion, requiredVersion: upgrades.required };
    return { directory, selfId: identity.memberId, clusterUuid, ...versions, origin };
  }

  #progressOf(memberId: MemberId): LearnerProgress {
    const progress = this.#deps.replica.view().progress.find((one) => one.member === memberId);
    const { lastLogIndex } = this.#deps.replica.view();
    const lagEntriesCount = Math.max(0, lastLogIndex - (progress?.match ?? lastLogIndex));
    return {
      isReachable: this.#isReachable(memberId),
      lagEntriesCount,
      hasLog: progress?.match !== 0,
    };
  }

  /**
   * Returns the number of entries that a member lacks. Until the leader knows the member's match
   * index, it uses the last log position that the member has `reported`.
   */
  #lagOf(progress: ProgressView | undefined, reported: { readonly lastLogIndex: number }): number {
    if (progress === undefined) return 0;
    const match = progress.match === 0 ? reported.lastLogIndex : progress.match;
    return entriesBehind(this.#deps.replica.view(), match);
  }

  #isReachable(memberId: MemberId): boolean {
    const { replica, electionTimeoutMs } = this.#deps;
    if (memberId === replica.identity.memberId) return true;
    return replica.roster.isReachable(memberId, electionTimeoutMs);
  }

  #lastContactMs(memberId: MemberId): number | undefined {
    const { replica, clock } = this.#deps;
    if (memberId === replica.identity.memberId) return 0;
    const heardMs = replica.roster.heardMs(memberId);
    if (heardMs === undefined) return undefined;
    const ageMs = clock.monotonicMs() - heardMs;
    // A recent message from before this leadership must not count as contact with this leader.
    return heardMs >= replica.ledSinceMs || ageMs > staleContactMs ? ageMs : undefined;
  }

  #positionsOf(
    memberId: MemberId,
  ): Pick<MemberView, "term" | "lastLogIndex" | "commitLogIndex" | "appliedLogIndex"> {
    const { replica } = this.#deps;
    if (memberId === replica.identity.memberId) {
      const { term, lastLogIndex, commit, applied } = replica.view();
      return { term, lastLogIndex, commitLogIndex: commit, appliedLogIndex: applied };
    }
    const report = replica.roster.reportOf(memberId);
    return {
      term: report?.term ?? 0,
      lastLogIndex: report?.lastLogIndex ?? 0,
      commitLogIndex: report?.commitLogIndex ?? 0,
      appliedLogIndex: report?.appliedLogIndex ?? 0,
    };
  }
}

function busy(): MasterError {
  const message = "another change of the members is running: try again later";
  return new MasterError("wrong_state", message);
}
