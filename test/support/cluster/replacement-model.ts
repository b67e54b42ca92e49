/**
 * A model of a cluster, for tests of the automatic replacement of lost members. It calls the real
 * membership rules, without Raft. The leader checks the members once per second, and each planned
 * change is committed at once. The log grows by one entry per second.
 */
import { assertDefined } from "../../../src/base/assert.js";
import {
  applyMembershipEntry,
  type Directory,
  foundingDirectory,
} from "../../../src/cluster/machine/member-directory.js";
import { MemberWatch } from "../../../src/cluster/raft-backend/membership/member-watch.js";
import {
  type Plan,
  planPromotion,
  planRejoin,
  type PlanView,
} from "../../../src/cluster/raft-backend/membership/membership-rules.js";
import {
  type Decision,
  nextChange,
  type ReplacementInput,
} from "../../../src/cluster/raft-backend/membership/replacement.js";
import { emptyDiskProblem } from "../../../src/cluster/raft-backend/membership/spare-rules.js";
import {
  decideBootstrap,
  type BootstrapStep,
} from "../../../src/cluster/raft-backend/recovery/cluster-bootstrap.js";
import type { ProbedAddress } from "../../../src/cluster/raft-backend/recovery/probe-peers.js";
import { steadyChecksMin } from "../../../src/cluster/limits.js";
import type {
  BootstrapRecord,
  PeerAddress,
  PeerProbeResponse,
} from "../../../src/net/peers/types.js";
import { encodeMembershipChange } from "../../../src/raft/membership.js";
import { majorityCount } from "../../../src/raft/quorum.js";
import type { MembershipChange } from "../../../src/raft/types.js";
import { membersText } from "./members-text.js";

export interface ModelOptions {
  readonly voters: readonly number[];
  readonly spares?: readonly number[];
  readonly lostAfterChecks?: number;
  readonly zones?: Readonly<Record<number, string>>;
}

/** After a reinstallation, the member ID of a machine is its number plus this offset. */
const newIdOffset = 10;

export class ReplacementModel {
  directory: Directory;
  /** Automatic changes so far. `rule` is the number of the rule in `nextChange` that decided. */
  readonly changes: { readonly atSecond: number; readonly rule: number }[] = [];
  /** Release by member ID. The default is "1". */
  readonly release: Map<number, string> = new Map<number, string>();
  readonly diskLow: Set<number> = new Set<number>();
  /** Members that respond, but write nothing. */
  readonly stuck: Set<number> = new Set<number>();
  /** Members that write everything, but always two entries late. */
  readonly slow: Set<number> = new Set<number>();
  /** Results of `decideBootstrap` on reinstalled machines, oldest first. */
  readonly bootstrapSteps: BootstrapStep[] = [];
  decision: Decision = { kind: "none" };
  featureVersion = 9;
  isBusy = false;
  lostAfterChecks: number;
  #second = 0;
  readonly #stopped = new Set<number>();
  /** Last log position of each member. */
  readonly #match = new Map<number, number>();
  #leader: number | undefined;
  #watch = new MemberWatch();
  readonly #bootstrapRecord: BootstrapRecord;
  /** Processes with empty disks that are not members yet. */
  readonly #waiting = new Set<PeerAddress>();

  constructor({ voters, spares = [], lostAfterChecks = 3, zones = {} }: ModelOptions) {
    this.lostAfterChecks = lostAfterChecks;
    const records = [...voters, ...spares].map((memberId) => {
      const zone = zones[memberId];
      const [record] = foundingDirectory([peer(memberId)]).members;
      const spare = spares.includes(memberId) ? { spare: true } : {};
      return { ...assertDefined(record, "one record"), ...spare, ...(zone && { zone }) };
    });
    this.#bootstrapRecord = { clusterUuid: "c", members: voters.map(peer) };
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

  /** In the notation of {@link membersText}. */
  get text(): string {
    const { members, membership } = this.directory;
    return membersText(
      members.map((record) => ({
        ...record,
        machine: record.memberId % newIdOffset,
        isNew: record.memberId > newIdOffset,
        isVoter: membership.voters.includes(record.memberId),
        isAway: this.isAway(record.memberId),
      })),
    );
  }

  isAway(memberId: number): boolean {
    return this.#stopped.has(memberId);
  }

  stop(...members: readonly number[]): void {
    for (const member of members) this.#stopped.add(member);
  }

  start(...members: readonly number[]): void {
    for (const member of members) this.#stopped.delete(member);
  }

  /** Founders restart with empty disks and their old configuration. */
  reinstall(...machines: readonly number[]): void {
    this.stop(...machines);
    for (const machine of machines) {
      this.#waiting.add({ ...peer(machine), memberId: machine + newIdOffset });
    }
  }

  /** Applies a membership change, and leaves a joint configuration at once. */
  commit(change: MembershipChange): void {
    const next = applyMembershipEntry(this.directory, encodeMembershipChange(change));
    if (typeof next === "string") throw new Error(next);
    this.directory = next;
    if (next.membership.votersOutgoing.length === 0) return;
    this.commit({ transition: "auto", steps: [], context: new Uint8Array() });
  }

  run(plan: Plan): void {
    if (plan.kind !== "change") throw new Error(`the plan changes nothing: ${plan.kind}`);
    this.commit(plan.change);
  }

  pass(seconds: number): void {
    for (let n = 0; n < seconds; n += 1) this.#check();
  }

  #check(): void {
    this.#second += 1;
    this.#elect();
    if (this.#leader === undefined) return;
    this.#changeAutomatically(this.#observe(this.#leader));
    for (const applicant of this.#waiting) this.#tryRejoin(applicant, this.#leader);
  }

  /**
   * A reinstalled machine probes its peers. If the rules permit it, the machine replaces its
   * previous identity.
   */
  #tryRejoin(applicant: PeerAddress, leader: number): void {
    const { memberId: newMemberId, nodeId, address } = applicant;
    const probe = (member: PeerAddress): ProbedAddress => ({
      address: member.address,
      response: this.#probe(member.address),
    });
    const { members: founders } = this.#bootstrapRecord;
    const peers = founders.map((member) => member.address);
    const self = {
      ...applicant,
      nonce: newMemberId,
      peers,
      joining: false,
      clusterUuid: undefined,
    };
    const step = decideBootstrap(founders.map(probe), self, this.directory.members.map(probe));
    this.bootstrapSteps.push(step);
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
    const { awayChecks = 0 } = this.#watch.members.get(memberId) ?? {};
    const absence = { awayChecks, lostAfterChecks: this.lostAfterChecks };
    if (emptyDiskProblem(view, request, absence) !== undefined) return;
    const newcomer = assertDefined(this.#probe(address), "the process responds");
    this.run(planRejoin(view, newcomer, request, !this.isAway(memberId)));
    this.#waiting.delete(applicant);
  }

  #probe(address: string): PeerProbeResponse | undefined {
    const { members, membership, removed } = this.directory;
    const waiting = [...this.#waiting].find((member) => member.address === address);
    const running =
      waiting ??
      members.find((member) => member.address === address && !this.isAway(member.memberId));
    if (running === undefined) return undefined;
    const { memberId, nodeId } = running;
    const empty = {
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
    if (waiting !== undefined) return empty;
    const current = members.map((member) => {
      const suffrage = membership.voters.includes(member.memberId) ? "voter" : "learner";
      return { ...member, suffrage } as const;
    });
    const cluster = { bootstrapRecord: this.#bootstrapRecord, members: current, removed };
    return { ...empty, ...cluster, takesEmptyDisks: true };
  }

  #viewOf(selfId: number): PlanView {
    const { directory, featureVersion } = this;
    return { directory, selfId, clusterUuid: this.#bootstrapRecord.clusterUuid, featureVersion };
  }

  #changeAutomatically(input: ReplacementInput): void {
    const caughtUp = this.directory.members.find(({ memberId }) => {
      const { isJoining = false, steadyChecks = 0 } = input.members.get(memberId) ?? {};
      return isJoining && steadyChecks >= steadyChecksMin;
    });
    if (caughtUp !== undefined) {
      this.run(planPromotion(input.view, caughtUp));
      return;
    }
    this.decision = nextChange(input);
    if (this.decision.kind !== "change") return;
    this.changes.push({ atSecond: this.#second, rule: this.decision.rule });
    this.run(this.decision.plan);
  }

  /**
   * Without a reachable majority, there is no leader. Otherwise a reachable leader stays, or the
   * first reachable voter is elected.
   */
  #elect(): void {
    const { voters } = this.directory.membership;
    const reachable = voters.filter((voter) => !this.#stopped.has(voter));
    const leader = reachable.length >= majorityCount(voters.length) ? reachable[0] : undefined;
    const keepsLeading = leader !== undefined && reachable.includes(this.#leader ?? 0);
    if (keepsLeading) return;
    this.#leader = leader;
    this.#watch = new MemberWatch();
  }

  #observe(selfId: number): ReplacementInput {
    const { members: records, membership } = this.directory;
    const lastLogIndex = this.#second;
    for (const { memberId: id } of records) {
      if (this.#stopped.has(id) || this.stuck.has(id)) continue;
      this.#match.set(id, this.slow.has(id) ? lastLogIndex - 2 : lastLogIndex);
    }
    const observed = records.map(({ memberId, promotes, spare }) => ({
      memberId,
      isReachable: !this.#stopped.has(memberId),
      lagEntriesCount: lastLogIndex - (this.#match.get(memberId) ?? 0),
      isJoining: promotes && spare !== true,
    }));
    const { voters } = membership;
    this.#watch.check(observed, {
      term: 1,
      lastLogIndex,
      voters,
      lostAfterChecks: this.lostAfterChecks,
    });
    const members = [...this.#watch.members].map(([id, counts]) => {
      const release = this.release.get(id) ?? "1";
      return [id, { ...counts, isDiskLow: this.diskLow.has(id), release }] as const;
    });
    return {
      view: this.#viewOf(selfId),
      lostAfterChecks: this.lostAfterChecks,
      isBusy: this.isBusy,
      checksSinceChange: this.#watch.checksSinceChange,
      members: new Map(members),
    };
  }
}

function peer(memberId: number): PeerAddress {
  return { memberId, nodeId: `m${String(memberId)}`, address: `h${String(memberId)}:1` };
}
