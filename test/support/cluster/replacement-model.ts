/**
 * A model of a cluster, for tests of the automatic replacement of lost members. It calls the real
 * membership rules, without Raft. The leader checks the members once per second, and each planned
 * change is committed at once. The log grows by one entry per second.
 */
import { assertDefined } from "../../../src/common/base/assert.js";
import {
  applyMembershipEntry,
  currentMembers,
  type Directory,
  foundingDirectory,
} from "../../../src/master/cluster/machine/member-directory.js";
import { MemberWatch } from "../../../src/master/cluster/raft-backend/membership/member-watch.js";
import {
  type Plan,
  planPromotion,
  planRejoin,
  type PlanView,
} from "../../../src/master/cluster/raft-backend/membership/membership-rules.js";
import {
  caughtUpLearner,
  type Decision,
  nextChange,
  type ReplacementInput,
} from "../../../src/master/cluster/raft-backend/membership/replacement.js";
import { emptyDiskProblem } from "../../../src/master/cluster/raft-backend/membership/spare-rules.js";
import {
  decideBootstrap,
  type BootstrapStep,
} from "../../../src/master/cluster/raft-backend/recovery/cluster-bootstrap.js";
import type { ProbedAddress } from "../../../src/master/cluster/raft-backend/recovery/probe-peers.js";
import type {
  BootstrapRecord,
  PeerAddress,
  PeerProbeResponse,
} from "../../../src/master/peers/types.js";
import { encodeMembershipChange } from "../../../src/master/raft/membership.js";
import { majorityCount } from "../../../src/master/raft/quorum.js";
import { type MembershipChange, noMember } from "../../../src/master/raft/types.js";
import { membersText } from "./members-text.js";

export interface ModelOptions {
  /** Member IDs, from 1 to 9. */
  readonly voters: readonly number[];
  /** Standby learners, which can replace lost voters. */
  readonly spares?: readonly number[];
  /** Number of checks after which an unreachable member counts as lost. */
  readonly lostAfterChecks?: number;
  readonly zones?: Readonly<Record<number, string>>;
}

/** Machine 3 has the member ID 3. After a reinstallation, it has the ID 3 + `newIdOffset`. */
const newIdOffset = 10;

export class ReplacementModel {
  /** The membership, with a record for each member. */
  directory: Directory;
  /** Automatic changes so far. `rule` is the number of the rule that `nextChange` applied. */
  readonly changes: { readonly atSecond: number; readonly rule: number }[] = [];
  /** Software release of each member, by member ID. The default is "1". */
  readonly releaseByMember: Map<number, string> = new Map<number, string>();
  readonly membersWithLowDisk: Set<number> = new Set<number>();
  /** Members that respond, but append no entries to their logs. */
  readonly stuck: Set<number> = new Set<number>();
  /** Members whose logs are always two entries behind the leader's. */
  readonly slow: Set<number> = new Set<number>();
  /** Bootstrap decisions of reinstalled machines, oldest first. */
  readonly bootstrapSteps: BootstrapStep[] = [];
  /** The latest result of `nextChange`, with which the leader decides on an automatic change. */
  decision: Decision = { kind: "none" };
  /** Spares need at least feature version 9. */
  featureVersion = 9;
  /** True while the leader runs another membership change. */
  isBusy = false;
  lostAfterChecks: number;
  #second = 0;
  readonly #stopped = new Set<number>();
  /** Index of the last log entry of each member, by member ID. */
  readonly #matchIndexes = new Map<number, number>();
  #leader: number | undefined;
  /** Counts for how many checks each member was unreachable or behind. Each leader starts anew. */
  #memberWatch = new MemberWatch();
  readonly #bootstrapRecord: BootstrapRecord;
  readonly #awaitingRejoin = new Set<PeerAddress>();

  constructor({ voters, spares = [], lostAfterChecks = 3, zones = {} }: ModelOptions) {
    this.lostAfterChecks = lostAfterChecks;
    const records = [...voters, ...spares].map((memberId) => {
      const zone = zones[memberId];
      const [record] = foundingDirectory([peerOf(memberId)]).members;
      const spare = spares.includes(memberId) ? { spare: true } : {};
      return { ...assertDefined(record, "one record"), ...spare, ...(zone && { zone }) };
    });
    this.#bootstrapRecord = { clusterUuid: "c", members: voters.map(peerOf) };
    const { membership } = foundingDirectory(this.#bootstrapRecord.members);
    this.directory = {
      membership: { ...membership, learners: spares },
      members: records.sort((a, b) => a.memberId - b.memberId),
      removed: [],
    };
  }

  get leader(): number | undefined {
    return this.#leader;
  }

  /** The current members, in the notation of {@link membersText}. */
  get text(): string {
    const { members, membership } = this.directory;
    return membersText(
      members.map((record) => ({
        ...record,
        machine: record.memberId % newIdOffset,
        isNew: record.memberId > newIdOffset,
        isVoter: membership.voters.includes(record.memberId),
        isAway: this.isStopped(record.memberId),
      })),
    );
  }

  isStopped(memberId: number): boolean {
    return this.#stopped.has(memberId);
  }

  stop(...members: readonly number[]): void {
    for (const member of members) this.#stopped.add(member);
  }

  start(...members: readonly number[]): void {
    for (const member of members) this.#stopped.delete(member);
  }

  /** Restarts founding members with empty disks, new member IDs and their old configuration. */
  reinstall(...machines: readonly number[]): void {
    this.stop(...machines);
    for (const machine of machines) {
      this.#awaitingRejoin.add({ ...peerOf(machine), memberId: machine + newIdOffset });
    }
  }

  /** Applies a membership change completely, including both phases of joint consensus. */
  commit(change: MembershipChange): void {
    const next = applyMembershipEntry(this.directory, encodeMembershipChange(change));
    if (typeof next === "string") throw new Error(next);
    this.directory = next;
    if (next.membership.votersOutgoing.length === 0) return;
    // Committing an empty change ends joint consensus.
    this.commit({ transition: "auto", steps: [], context: new Uint8Array() });
  }

  commitPlan(plan: Plan): void {
    if (plan.kind !== "change") throw new Error(`the plan changes nothing: ${plan.kind}`);
    this.commit(plan.change);
  }

  advanceSeconds(seconds: number): void {
    for (let n = 0; n < seconds; n += 1) this.#passOneSecond();
  }

  #passOneSecond(): void {
    this.#second += 1;
    this.#elect();
    if (this.#leader === undefined) return;
    this.#changeAutomatically(this.#replicateAndObserve(this.#leader));
    for (const rejoiner of this.#awaitingRejoin) this.#tryRejoin(rejoiner, this.#leader);
  }

  /** Lets a reinstalled machine probe its peers. Replaces its old member ID if the rules allow. */
  #tryRejoin(rejoiner: PeerAddress, leader: number): void {
    const { memberId: newMemberId, nodeId, address } = rejoiner;
    const probe = (member: PeerAddress): ProbedAddress => ({
      address: member.address,
      response: this.#probeResponseAt(member.address),
    });
    const { members: founders } = this.#bootstrapRecord;
    const peers = founders.map((member) => member.address);
    const self = {
      ...rejoiner,
      nonce: newMemberId, // Identifies the process in probe responses.
      peers,
      joining: false,
      clusterUuid: undefined,
    };
    const step = decideBootstrap(founders.map(probe), self, this.directory.members.map(probe));
    this.bootstrapSteps.push(step);
    // The machine waits until the leader has replaced its previous identity, `memberToReplace`.
    if (step.kind !== "wait" || step.memberToReplace === undefined) return;
    const { memberId, reason } = step.memberToReplace;
    const request = {
      kind: "rejoin",
      memberId,
      newMemberId,
      nodeId,
      peerAddress: address,
      reason,
    } as const;
    const view = this.#viewOf(leader);
    const { awayChecks = 0 } = this.#memberWatch.members.get(memberId) ?? {};
    const absence = { awayChecks, lostAfterChecks: this.lostAfterChecks };
    if (emptyDiskProblem(view, request, absence) !== undefined) return;
    const newcomer = assertDefined(this.#probeResponseAt(address), "the process responds");
    this.commitPlan(planRejoin(view, newcomer, request, !this.isStopped(memberId)));
    this.#awaitingRejoin.delete(rejoiner);
  }

  /** Returns the probe response of the process at `address`, or undefined if none runs there. */
  #probeResponseAt(address: string): PeerProbeResponse | undefined {
    const { members: records, removed } = this.directory;
    const rejoiner = [...this.#awaitingRejoin].find((member) => member.address === address);
    const running =
      rejoiner ??
      records.find((member) => member.address === address && !this.isStopped(member.memberId));
    if (running === undefined) return undefined;
    const { memberId, nodeId } = running;
    const emptyDiskResponse = {
      nonce: memberId,
      memberId,
      nodeId,
      bootstrapRecord: undefined,
      joining: false,
      replaces: undefined,
      members: [],
      removed: [],
      leaderEpoch: 0,
      leavesIfInvited: false,
      wantedClusterUuid: undefined,
      featureVersion: this.featureVersion,
      peers: this.#bootstrapRecord.members.map((member) => member.address),
    };
    if (rejoiner !== undefined) return emptyDiskResponse;
    const members = currentMembers(this.directory);
    const clusterFields = { bootstrapRecord: this.#bootstrapRecord, members, removed };
    // With `takesEmptyDisks`, a reinstalled machine may replace its old member ID automatically.
    return { ...emptyDiskResponse, ...clusterFields, takesEmptyDisks: true };
  }

  #viewOf(selfId: number): PlanView {
    const { directory, featureVersion } = this;
    return { directory, selfId, clusterUuid: this.#bootstrapRecord.clusterUuid, featureVersion };
  }

  /** Promotes a learner that has caught up, or else commits the change from `nextChange`. */
  #changeAutomatically(input: ReplacementInput): void {
    const caughtUp = caughtUpLearner(input);
    if (caughtUp !== undefined) {
      this.commitPlan(planPromotion(input.view, caughtUp));
      return;
    }
    this.decision = nextChange(input);
    if (this.decision.kind !== "change") return;
    this.changes.push({ atSecond: this.#second, rule: this.decision.rule });
    this.commitPlan(this.decision.plan);
  }

  /** Replaces a stopped leader with the first running voter, if a majority runs. */
  #elect(): void {
    const { voters } = this.directory.membership;
    const reachable = voters.filter((voter) => !this.#stopped.has(voter));
    const candidate = reachable.length >= majorityCount(voters.length) ? reachable[0] : undefined;
    const keepsLeading = candidate !== undefined && reachable.includes(this.#leader ?? noMember);
    if (keepsLeading) return;
    this.#leader = candidate;
    this.#memberWatch = new MemberWatch();
  }

  /** Replicates one new log entry, checks the members, and returns the input of `nextChange`. */
  #replicateAndObserve(leader: number): ReplacementInput {
    const { members: records, membership } = this.directory;
    const lastLogIndex = this.#second;
    for (const { memberId: id } of records) {
      if (this.#stopped.has(id) || this.stuck.has(id)) continue;
      this.#matchIndexes.set(id, this.slow.has(id) ? lastLogIndex - 2 : lastLogIndex);
    }
    const observed = records.map(({ memberId, promotes, spare }) => ({
      memberId,
      isReachable: !this.#stopped.has(memberId),
      lagEntriesCount: lastLogIndex - (this.#matchIndexes.get(memberId) ?? 0),
      isJoining: promotes && spare !== true,
    }));
    const { voters } = membership;
    this.#memberWatch.check(observed, {
      term: 1,
      lastLogIndex,
      voters,
      lostAfterChecks: this.lostAfterChecks,
    });
    const members = [...this.#memberWatch.members].map(([id, counts]) => {
      const release = this.releaseByMember.get(id) ?? "1";
      return [id, { ...counts, isDiskLow: this.membersWithLowDisk.has(id), release }] as const;
    });
    return {
      view: this.#viewOf(leader),
      lostAfterChecks: this.lostAfterChecks,
      isBusy: this.isBusy,
      checksSinceChange: this.#memberWatch.checksSinceChange,
      members: new Map(members),
    };
  }
}

function peerOf(memberId: number): PeerAddress {
  return { memberId, nodeId: `m${String(memberId)}`, address: `h${String(memberId)}:1` };
}
