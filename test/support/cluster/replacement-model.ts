/**
 * A model of a cluster for the policy of automatic changes. Members are numbers, one check is one
 * second, and every planned change is committed at once. The log grows by one entry per second.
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

/** A machine with an empty disk runs under its number plus this. */
const newIdOffset = 10;

export class ReplacementModel {
  directory: Directory;
  /** Automatic changes, each with its time in seconds. */
  readonly changes: { readonly atSecond: number; readonly rule: number }[] = [];
  readonly release: Map<number, string> = new Map<number, string>();
  readonly diskLow: Set<number> = new Set<number>();
  /** Members that respond, but write nothing. */
  readonly stuck: Set<number> = new Set<number>();
  /** Members that write everything, but always two entries late. */
  readonly slow: Set<number> = new Set<number>();
  /** Results of all searches for a cluster on machines with empty disks. */
  readonly formationSteps: BootstrapStep[] = [];
  decision: Decision = { kind: "none" };
  featureVersion = 9;
  isBusy = false;
  #lostAfterChecks: number;
  #second = 0;
  readonly #away = new Set<number>();
  /** Last log position of each member. */
  readonly #match = new Map<number, number>();
  #leader: number | undefined;
  #watch = new MemberWatch();
  readonly #bootstrapRecord: BootstrapRecord;
  /** Processes with empty disks that are not members yet. */
  readonly #waiting = new Set<PeerAddress>();

  constructor({ voters, spares = [], lostAfterChecks = 3, zones = {} }: ModelOptions) {
    this.#lostAfterChecks = lostAfterChecks;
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
    return this.#away.has(memberId);
  }

  set lostAfterChecks(checks: number) {
    this.#lostAfterChecks = checks;
  }

  stop(...members: readonly number[]): void {
    for (const member of members) this.#away.add(member);
  }

  start(...members: readonly number[]): void {
    for (const member of members) this.#away.delete(member);
  }

  /** Founders restart with empty disks and their old configuration. */
  reinstall(...machines: readonly number[]): void {
    this.stop(...machines);
    for (const machine of machines) {
      this.#waiting.add({ ...peer(machine), memberId: machine + newIdOffset });
    }
  }

  /** An operator's change. */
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
    for (const process of this.#waiting) this.#seekCluster(process, this.#leader);
  }

  /** The process probes its peers and the members, and requests the place that these offer. */
  #seekCluster(process: PeerAddress, leader: number): void {
    const { memberId: newMemberId, nodeId, address } = process;
    const probe = (one: PeerAddress): ProbedAddress => ({
      address: one.address,
      response: this.#probe(one.address),
    });
    const { members: founders } = this.#bootstrapRecord;
    const peers = founders.map((one) => one.address);
    const self = { ...process, nonce: newMemberId, peers, joining: false, clusterUuid: undefined };
    const step = decideBootstrap(founders.map(probe), self, this.directory.members.map(probe));
    this.formationSteps.push(step);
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
    const absence = { awayChecks, lostAfterChecks: this.#lostAfterChecks };
    if (emptyDiskProblem(view, request, absence) !== undefined) return;
    const newcomer = assertDefined(this.#probe(address), "the process responds");
    this.run(planRejoin(view, newcomer, request, !this.isAway(memberId)));
    this.#waiting.delete(process);
  }

  #probe(address: string): PeerProbeResponse | undefined {
    const { members, membership, removed } = this.directory;
    const waiting = [...this.#waiting].find((one) => one.address === address);
    const running =
      waiting ?? members.find((one) => one.address === address && !this.isAway(one.memberId));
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
      peers: this.#bootstrapRecord.members.map((one) => one.address),
    };
    if (waiting !== undefined) return empty;
    const current = members.map((one) => {
      const suffrage = membership.voters.includes(one.memberId) ? "voter" : "learner";
      return { ...one, suffrage } as const;
    });
    const cluster = { bootstrapRecord: this.#bootstrapRecord, members: current, removed };
    return { ...empty, ...cluster, takesEmptyDisks: true };
  }

  #viewOf(selfId: number): PlanView {
    const { directory, featureVersion } = this;
    return { directory, selfId, clusterUuid: this.#bootstrapRecord.clusterUuid, featureVersion };
  }

  #changeAutomatically(sight: ReplacementInput): void {
    const joined = this.directory.members.find(({ memberId }) => {
      const { isJoining = false, steadyChecks = 0 } = sight.members.get(memberId) ?? {};
      return isJoining && steadyChecks >= steadyChecksMin;
    });
    if (joined !== undefined) {
      this.run(planPromotion(sight.view, joined));
      return;
    }
    this.decision = nextChange(sight);
    if (this.decision.kind !== "change") return;
    this.changes.push({ atSecond: this.#second, rule: this.decision.rule });
    this.run(this.decision.plan);
  }

  /** The voter with the lowest ID leads if most voters respond. */
  #elect(): void {
    const { voters } = this.directory.membership;
    const there = voters.filter((voter) => !this.#away.has(voter));
    const leader = there.length >= majorityCount(voters.length) ? there[0] : undefined;
    const keepsLeading = leader !== undefined && there.includes(this.#leader ?? 0);
    if (keepsLeading) return;
    this.#leader = leader;
    this.#watch = new MemberWatch();
  }

  #observe(selfId: number): ReplacementInput {
    const { members: records, membership } = this.directory;
    const lastLogIndex = this.#second;
    for (const { memberId: id } of records) {
      if (this.#away.has(id) || this.stuck.has(id)) continue;
      this.#match.set(id, this.slow.has(id) ? lastLogIndex - 2 : lastLogIndex);
    }
    const observed = records.map(({ memberId, promotes, spare }) => ({
      memberId,
      isReachable: !this.#away.has(memberId),
      lagEntriesCount: lastLogIndex - (this.#match.get(memberId) ?? 0),
      isJoining: promotes && spare !== true,
    }));
    const { voters } = membership;
    this.#watch.check(observed, {
      term: 1,
      lastLogIndex,
      voters,
      lostAfterChecks: this.#lostAfterChecks,
    });
    const members = [...this.#watch.members].map(
      ([id, counts]) =>
        [
          id,
          {
            ...counts,
            isDiskLow: this.diskLow.has(id),
            release: this.release.get(id) ?? "1",
          },
        ] as const,
    );
    return {
      view: this.#viewOf(selfId),
      lostAfterChecks: this.#lostAfterChecks,
      isBusy: this.isBusy,
      checksSinceChange: this.#watch.checksSinceChange,
      members: new Map(members),
    };
  }
}

function peer(memberId: number): PeerAddress {
  return { memberId, nodeId: `m${String(memberId)}`, address: `h${String(memberId)}:1` };
}
