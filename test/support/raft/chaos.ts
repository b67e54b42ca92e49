/**
 * Injects seeded random faults into a `RaftCoreCluster`, for unit tests and the simulator. Each
 * step runs one action, such as delivering a message out of order or crashing a member. After the
 * faults end, the cluster must recover.
 */
import { assert, assertDefined } from "../../../src/common/base/assert.js";
import { createRandom, type Random } from "../../../src/common/base/random.js";
import { isJoint, isMember, isVoter } from "../../../src/master/raft/membership.js";
import {
  type MemberId,
  type Membership,
  type MembershipChange,
  type MembershipStep,
  noMember,
  type RaftConfig,
} from "../../../src/master/raft/types.js";
import { RaftCoreCluster } from "./raft-core-cluster.js";
import type { SimMember } from "./sim-member.js";

/** Number of faults, requests and Raft events in a run, by name. Tests check that each occurred. */
export type ChaosCounts = Record<string, number>;

/** Weight (relative frequency) and name of each action. An action is a method of {@link Chaos}. */
const actions = [
  [500, "deliver"],
  [150, "tick"],
  [200, "persist"],
  [150, "apply"],
  [60, "propose"],
  [40, "read"],
  [30, "drop"],
  [20, "repeat"],
  [3, "crash"],
  [15, "restart"],
  [5, "cut"],
  [6, "heal"],
  [6, "transfer"],
  [10, "change"],
  [8, "compact"],
  [8, "campaign"],
  [6, "crashAndRestart"],
  [3, "forgetLeader"],
  [4, "runWithoutFaults"],
  [4, "isolateLeader"],
  [4, "raceElections"],
] as const;

type Action = (typeof actions)[number][1];

/** A run scales each weight by one of these factors, so that some runs combine rare actions. */
const weightFactors = [0, 1, 1, 1, 4] as const;

/** The cluster needs these actions to make progress, so their factors are never zero. */
const essential: ReadonlySet<string> = new Set(["deliver", "tick", "persist", "apply", "restart"]);
const essentialFactors = [0.2, 1, 1, 1, 3] as const;

/** Chooses a random configuration, so that runs also cover small limits and disabled features. */
function pickConfig(random: Random): Partial<RaftConfig> {
  const oneInFour = (): boolean => random.below(4) === 0;
  const appendBytesMax = oneInFour() ? 20 : 1_000_000;
  return {
    preVote: !oneInFour(),
    checkQuorum: !oneInFour(),
    appendEntriesCountMax: 1 + random.below(5),
    appendBytesMax,
    inflightCountMax: 1 + random.below(4),
    inflightBytesMax: appendBytesMax,
    uncommittedBytesMax: oneInFour() ? 200 : 0, // 0 means no limit.
    committedBytesMax: oneInFour() ? 10 : 1_000_000,
  };
}

/**
 * One run with one seed. Below, `member.crash(n)` lets `n` pending writes reach the disk,
 * `member.restart(n)` loses `n` applied entries, and `member.compact(n)` keeps `n` applied entries.
 * `member.processReadys()` takes the output of the Raft core, and sends or queues it.
 */
export class Chaos {
  readonly cluster: RaftCoreCluster;
  readonly counts: ChaosCounts = {};
  readonly #random: Random;
  readonly #ids: readonly MemberId[];
  /** Weight of each of `actions` in this run. */
  readonly #weights: readonly number[];
  #payloadCount = 0;

  constructor(seed: number) {
    this.#random = createRandom(seed);
    const voterCount = 1 + this.#random.below(5);
    const voters = Array.from({ length: voterCount }, (_, at) => at + 1);
    // IDs of members that can be added later. No voter's ID is above 5.
    const joiners = [6, 7];
    this.#weights = actions.map(([weight, name]) => {
      const factors = essential.has(name) ? essentialFactors : weightFactors;
      return Math.ceil(weight * (this.#pick(factors) ?? 1));
    });
    this.#ids = [...voters, ...joiners];
    this.cluster = new RaftCoreCluster({ voters, joiners, seed, config: pickConfig(this.#random) });
  }

  run(stepCount: number): void {
    for (let step = 0; step < stepCount; step += 1) {
      this[this.#randomAction()]();
      if (this.#random.below(3) > 0)
        for (const member of this.cluster.liveMembers) member.processReadys();
    }
    for (const { event: raftEvent } of this.cluster.events) this.#count(raftEvent.event);
  }

  heal(): void {
    this.cluster.healAll();
  }

  /** Ends all faults, and asserts that elections, writes, reads and transfers work again. */
  recover(): void {
    this.heal();
    for (const member of this.cluster.members.values()) if (!member.isUp) member.restart(0);
    this.cluster.settle();
    const leader = this.#waitForStableLeader();
    const payload = this.#nextPayload();
    const proposed = leader.node.propose([payload]);
    assert(proposed.ok, "a stable leader accepts proposals");
    assert(this.cluster.startRead(leader.id) > 0, "a stable leader accepts reads"); // 0: rejected.
    const readsBefore = this.cluster.completedReads.length;
    for (let tick = 0; tick < 100; tick += 1) {
      this.cluster.tickAll();
      this.cluster.leader?.compact(0);
    }
    assert(this.cluster.completedReads.length > readsBefore, "a read is answered");
    this.#assertAllCaughtUp();
    this.#assertTransferSucceeds();
  }

  /** Delivers up to about a quarter of the messages in flight, so that the queue stays short. */
  deliver(): void {
    const count = 1 + this.#random.below(1 + Math.ceil(this.cluster.inFlight.length / 4));
    for (let at = 0; at < count && this.cluster.inFlight.length > 0; at += 1)
      this.#deliverOrReportFailure();
  }

  drop(): void {
    const { inFlight } = this.cluster;
    if (inFlight.length > 0) this.cluster.takeMessage(this.#random.below(inFlight.length));
  }

  /** Duplicates a message in flight. */
  repeat(): void {
    const message = this.#pick(this.cluster.inFlight);
    if (message !== undefined) this.cluster.inFlight.push(message);
  }

  tick(): void {
    const count = 1 + this.#random.below(6);
    const member = this.#randomLiveMember();
    for (let at = 0; at < count; at += 1) this.#tick(member);
  }

  persist(): void {
    this.#runOn(this.#randomLiveMember(), (member) => {
      member.persist(1 + this.#random.below(3));
    });
  }

  apply(): void {
    this.#runOn(this.#randomLiveMember(), (member) => {
      member.apply(1 + this.#random.below(5));
    });
  }

  propose(): void {
    const member = this.#random.below(4) > 0 ? this.cluster.leader : this.#randomLiveMember();
    const count = 1 + this.#random.below(3);
    const payloads = Array.from({ length: count }, () => this.#nextPayload());
    this.#runOn(member, ({ node }) => {
      this.#countResult("proposed", node.propose(payloads));
    });
  }

  read(): void {
    this.#runOn(this.#randomLiveMember(), (member) => this.cluster.startRead(member.id));
  }

  crash(): void {
    const member = this.#randomLiveMember();
    if (member === undefined) return;
    if (this.#random.below(2) === 0) member.processReadys();
    member.crash(this.#random.below(member.pendingBatches.length + 1));
    if (this.#random.below(2) === 0) member.disk.loseUnsynced();
    this.#count("crash");
  }

  restart(): void {
    const down = [...this.cluster.members.values()].filter(({ isUp }) => !isUp);
    const member = this.#pick(down);
    if (member === undefined) return;
    member.restart(this.#random.below(2) === 0 ? 0 : this.#random.below(10));
    this.#count("restart");
  }

  /** Cuts the links from one member to some others, usually in both directions. */
  cut(): void {
    const from = this.#randomId();
    const isOneWay = this.#random.below(3) === 0;
    for (const id of this.#ids) {
      if (id === from || this.#random.below(2) === 0) continue;
      this.cluster.cutLink(from, id);
      if (!isOneWay) this.cluster.cutLink(id, from);
    }
  }

  /** Requests a transfer of the leadership to a random member. */
  transfer(): void {
    const to = this.#randomId();
    this.#runOn(this.#randomLiveMember(), (member) => {
      this.#countResult("transfer", member.node.transferLeadership(to));
    });
  }

  /** Proposes a random membership change. */
  change(): void {
    const member = this.cluster.leader;
    const change = this.#randomChange(member);
    this.#runOn(member, ({ node }) => {
      this.#countResult("change", node.proposeMembership(change));
    });
  }

  compact(): void {
    this.#runOn(this.#randomLiveMember(), (member) => {
      member.compact(this.#random.below(5));
    });
  }

  /** Makes one or two members start an election ("hup", like `MsgHup` in etcd). */
  campaign(): void {
    const count = 1 + this.#random.below(2);
    for (let at = 0; at < count; at += 1) this.#sendLocalToRandomMember("hup");
  }

  /** Crashes a member and restarts it at once. Only pending writes can be lost. */
  crashAndRestart(): void {
    const member = this.#randomLiveMember();
    if (member === undefined) return;
    member.processReadys();
    member.crash(this.#random.below(member.pendingBatches.length + 1));
    member.restart(0);
    this.#count("bounce"); // This action's key in `counts`.
  }

  /** Makes a follower forget its leader, so that it may vote at once, as in etcd. */
  forgetLeader(): void {
    this.#sendLocalToRandomMember("forgetLeader");
  }

  /** Runs without faults for a while, so that faults also hit healthy clusters. */
  runWithoutFaults(): void {
    const tickCount = this.#random.below(30);
    this.cluster.settle();
    for (let tick = 0; tick < tickCount; tick += 1) this.cluster.tickAll();
  }

  /** Isolates the leader, which appends diverging entries while the others elect a new leader. */
  isolateLeader(): void {
    const { leader } = this.cluster;
    if (leader === undefined) return;
    for (const id of this.#ids) {
      if (id === leader.id) continue;
      this.cluster.cutLink(leader.id, id);
      this.cluster.cutLink(id, leader.id);
    }
    this.#proposeSeveral(leader);
    const others = this.cluster.liveMembers.filter(({ id }) => id !== leader.id);
    for (let tick = 0; tick < 40; tick += 1) {
      for (const member of others) this.#tick(member);
      this.cluster.settle();
    }
    const newLeader = this.cluster.leader;
    if (newLeader !== undefined && newLeader !== leader) this.#proposeSeveral(newLeader);
    this.cluster.settle();
    for (const each of [leader, newLeader])
      this.#runOn(each, ({ id }) => this.cluster.startRead(id));
    this.#count("deposed"); // This action's key in `counts`.
  }

  /** Lets two members campaign, while a third repeatedly crashes and loses pending writes. */
  raceElections(): void {
    this.cluster.settle();
    const remaining = [...this.cluster.liveMembers];
    const takeMember = (): SimMember | undefined => {
      const position = this.#random.below(Math.max(1, remaining.length));
      return remaining.splice(position, 1)[0];
    };
    const [first, second, victim] = [takeMember(), takeMember(), takeMember()];
    if (first === undefined || second === undefined || victim === undefined) return;
    for (const { node } of this.cluster.liveMembers) node.stepLocal({ kind: "forgetLeader" });
    for (const { node } of [first, second]) node.stepLocal({ kind: "hup" });
    const stepCount = 40 + this.#random.below(100);
    for (let step = 0; step < stepCount; step += 1) {
      for (const member of this.cluster.liveMembers) member.processReadys();
      const roll = this.#random.below(10);
      if (roll < 6) this.#deliverRandom();
      else if (roll < 9) this.#persistOneOf([first, second]);
      else this.#restartLosingWrites(victim);
    }
    this.#count("storm"); // This action's key in `counts`.
  }

  #tick(member: SimMember | undefined): void {
    this.#runOn(member, ({ node }) => {
      node.tick();
    });
  }

  #sendLocalToRandomMember(kind: "hup" | "forgetLeader"): void {
    this.#runOn(this.#randomLiveMember(), ({ node }) => {
      node.stepLocal({ kind });
    });
  }

  #persistOneOf(members: readonly SimMember[]): void {
    this.#runOn(this.#pick(members), (member) => {
      member.persist(member.pendingBatches.length);
    });
  }

  #restartLosingWrites(member: SimMember): void {
    if (!member.isUp) return;
    member.crash(0);
    member.restart(0);
  }

  #proposeSeveral(member: SimMember): void {
    const count = 1 + this.#random.below(8);
    for (let at = 0; at < count; at += 1) {
      this.#runOn(member, ({ node }) => node.propose([this.#nextPayload()]));
    }
  }

  #deliverRandom(): void {
    const { inFlight } = this.cluster;
    if (inFlight.length === 0) return;
    const message = this.cluster.takeMessage(this.#random.below(inFlight.length));
    this.cluster.deliver(message);
  }

  #randomAction(): Action {
    const totalWeight = this.#weights.reduce((sum, weight) => sum + weight, 0);
    let drawn = this.#random.below(totalWeight);
    for (const [at, [, name]] of actions.entries()) {
      const weight = this.#weights[at] ?? 0;
      if (drawn < weight) return name;
      drawn -= weight;
    }
    throw new Error("unreachable: the random number is less than the sum of the weights");
  }

  /** Delivers one message. If that fails, the sender is notified in half of the cases. */
  #deliverOrReportFailure(): void {
    const { inFlight } = this.cluster;
    const inOrder = this.#random.below(3) > 0;
    const message = this.cluster.takeMessage(inOrder ? 0 : this.#random.below(inFlight.length));
    if (this.cluster.deliver(message) || this.#random.below(2) > 0) return;
    const sender = this.cluster.members.get(message.from);
    if (sender === undefined || !sender.isUp) return;
    if (message.kind === "snapshot") {
      sender.node.stepLocal({ kind: "snapshotStatus", member: message.to, failed: true });
    } else {
      sender.node.stepLocal({ kind: "unreachable", member: message.to });
    }
    this.cluster.checker.observe(sender);
  }

  #randomChange(member: SimMember | undefined): MembershipChange {
    const isInJointConfig = member !== undefined && isJoint(member.node.inspect().membership);
    const kinds = ["addVoter", "addVoter", "addLearner", "remove", "update"] as const;
    const transitions = ["auto", "auto", "jointImplicit", "jointExplicit"] as const;
    // A joint configuration accepts only the empty change, which ends it.
    const count = isInJointConfig ? 0 : 1 + this.#random.below(3);
    const steps: MembershipStep[] = Array.from({ length: count }, () => ({
      kind: this.#pick(kinds) ?? "update",
      member: this.#randomId(),
    }));
    const transition = isInJointConfig ? "auto" : (this.#pick(transitions) ?? "auto");
    return { transition, steps, context: new Uint8Array(0) };
  }

  /** Runs `action` if the member is up, and then checks the invariants. */
  #runOn(member: SimMember | undefined, action: (member: SimMember) => void): void {
    if (member === undefined || !member.isUp) return;
    action(member);
    this.cluster.checker.observe(member);
  }

  #pick<T>(items: readonly T[]): T | undefined {
    return items[this.#random.below(Math.max(1, items.length))];
  }

  #randomLiveMember(): SimMember | undefined {
    return this.#pick(this.cluster.liveMembers);
  }

  #randomId(): MemberId {
    return assertDefined(this.#pick(this.#ids), "there are members");
  }

  #nextPayload(): Uint8Array {
    this.#payloadCount += 1;
    return new TextEncoder().encode(`p${String(this.#payloadCount)}`);
  }

  #countResult(name: string, { ok }: { readonly ok: boolean }): void {
    this.#count(ok ? `${name}-ok` : `${name}-refused`);
  }

  #count(name: string): void {
    this.counts[name] = (this.counts[name] ?? 0) + 1;
  }

  /** Waits at least 100 ticks, which is 10 election timeouts. */
  #waitForStableLeader(): SimMember {
    for (let tick = 0; tick < 400; tick += 1) {
      this.cluster.tickAll();
      const { leader } = this.cluster;
      if (leader === undefined) continue;
      leader.compact(0);
      const { membership, commit, lastLogIndex, transferTarget } = leader.node.inspect();
      const isLeaderVoter = isVoter(membership, leader.id);
      const isIdle = commit === lastLogIndex && transferTarget === noMember;
      // A removed leader may be configured not to step down. It then needs an explicit transfer.
      if (!isLeaderVoter) leader.node.transferLeadership(membership.voters[0] ?? noMember);
      else if (isJoint(membership)) this.#leaveJoint(leader);
      else if (isIdle && tick > 100) {
        this.#stopNonMembers(membership);
        return leader;
      }
    }
    throw new Error("no stable leader after the faults ended");
  }

  /** Stops non-members. Without PreVote and CheckQuorum, they would disrupt the leader. */
  #stopNonMembers(membership: Membership): void {
    for (const member of this.cluster.liveMembers) {
      if (!isMember(membership, member.id)) member.crash(0);
    }
  }

  /** Ends a joint configuration with the empty change. With `autoLeave`, that is automatic. */
  #leaveJoint(leader: SimMember): void {
    if (leader.node.inspect().membership.autoLeave) return;
    leader.node.proposeMembership({ transition: "auto", steps: [], context: new Uint8Array(0) });
  }

  /** Asserts that a leadership transfer to another voter succeeds, even during a write. */
  #assertTransferSucceeds(): void {
    const leader = assertDefined(this.cluster.leader, "there is a leader");
    const successor = leader.node.inspect().membership.voters.find((id) => id !== leader.id);
    if (successor === undefined) return;
    assert(leader.node.transferLeadership(successor).ok, "a stable leader starts a transfer");
    leader.node.propose([this.#nextPayload()]);
    this.cluster.settle();
    assert(this.cluster.leader?.id === successor, `member ${String(successor)} became the leader`);
  }

  #assertAllCaughtUp(): void {
    const leader = assertDefined(this.cluster.leader, "there is a leader");
    const { membership, commit, lastLogIndex } = leader.node.inspect();
    assert(!isJoint(membership), "the cluster is not in a joint configuration");
    assert(commit === lastLogIndex, "everything is committed");
    for (const id of [...membership.voters, ...membership.learners]) {
      const member = this.cluster.member(id);
      assert(member.applied === commit, `member ${String(id)} has applied everything`);
      const status = member.node.inspect();
      assert(status.leader === leader.id, `member ${String(id)} follows the leader`);
    }
  }
}
