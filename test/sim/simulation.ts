/** The modes `raft` and `lost-masters`. In the calm, a random quorum runs alone, then all masters. */
import { clusterMembersMax } from "../../src/master/cluster/limits.js";
import type { MemberOptions } from "../../src/master/cluster/raft-backend/member-options.js";
import { drawConfig, type ReplacementConfig, type SwarmConfig } from "./config.js";
import type { FaultKind } from "./fault-kinds.js";
import { Faults } from "./faults.js";
import { Journals } from "./journal/journals.js";
import { LostIndices } from "./lost-indices.js";
import { drawLostMastersConfig, drawLostMastersPlan } from "./lost-masters/config.js";
import { Losses } from "./lost-masters/losses.js";
import { type Script, Stage } from "./lost-masters/stage.js";
import { VoteChecker } from "./lost-masters/vote-checker.js";
import { SimMaster } from "./master.js";
import type { Outcome } from "./mode.js";
import { drawRaftPlan, without, type Plan } from "./plan.js";
import { MemberChanges } from "./member-changes.js";
import { addressesAt, memberOptionsAt } from "./member-options.js";
import { RaftChecker } from "./raft-checker.js";
import { pick, streamOf } from "./seeded.js";
import { placesOf, StormRun } from "./storm-run.js";

/** Duration of the cut of one link, in election timeouts. */
const cutElectionTimeouts = 6;
/** Returned masters get their votes back within this time, even after many interruptions. */
const steadyMs = 9000;

/** Runs a seed, without the faults and requests that have one of the `dropped` numbers. */
export async function simulate(seed: number, dropped: ReadonlySet<number>): Promise<Outcome> {
  const config = drawConfig(seed);
  return simulateWith(seed, config, without(drawRaftPlan(seed, config), dropped));
}

/** Like {@link simulate}, with lost masters that are replaced. */
export async function simulateLosses(seed: number, dropped: ReadonlySet<number>): Promise<Outcome> {
  const config = drawLostMastersConfig(seed);
  return simulateWith(seed, config, without(drawLostMastersPlan(seed, config), dropped));
}

/** With a script, the storm lasts until that ends. */
export function simulateWith(
  seed: number,
  config: SwarmConfig,
  plan: Plan,
  script?: Script,
): Promise<Outcome> {
  return new Simulation(seed, config, script).run(plan);
}

class Simulation extends StormRun<SwarmConfig, SimMaster, FaultKind> {
  protected readonly faults: Faults;
  readonly #script: Script | undefined;
  readonly #raft: RaftChecker;
  readonly #members: MemberChanges;
  readonly #lost: LostIndices;
  readonly #journals: Journals;
  /** Undefined if no master is lost for good. */
  readonly #losses: Losses | undefined;
  readonly #votes: VoteChecker | undefined;

  constructor(seed: number, config: SwarmConfig, script: Script | undefined) {
    // Includes the unused places, because their masters may be the only ones left at the end.
    const masterAddresses = Array.from(
      { length: placesCountOf(config) },
      (_, at) => addressesAt(at).grpcAddress,
    );
    super(seed, config, masterAddresses);
    const { world, findings, coverage, network, routes, reference, masters, nodes } = this;
    const checked = { findings, coverage, reference };
    const leader = (): number | undefined => this.leader();
    this.#script = script;
    this.#raft = new RaftChecker(checked);
    masters.push(...this.#makeMasters());
    this.#journals = new Journals({ ...checked, seed, network, masters });
    this.#lost = new LostIndices(seed, world, { ...checked, nodes, routes, masterAddresses });
    this.documents.remember(this.#lost.acknowledged);
    this.#members = new MemberChanges({ world, coverage, masters, reference });
    if (config.replacement !== undefined) {
      this.#losses = new Losses({ world, coverage, raft: this.#raft, reference, masters, leader });
      this.#votes = this.#checkVotes(config.replacement);
    }
    this.faults = new Faults({
      world,
      losses: this.#losses,
      coverage,
      masters,
      network,
      nodes,
      members: this.#members,
      intents: this.intents,
      reference,
      leader,
    });
    network.onSent = (from, messages) => {
      this.#raft.onSent(from, messages);
      this.#votes?.onSent(messages);
    };
    network.onJoined = ({ members, clusterUuid }) => {
      reference.found(members);
      this.#votes?.onJoined(clusterUuid);
    };
  }

  #checkVotes({ lostAfterMs }: ReplacementConfig): VoteChecker {
    const { tickMs, electionTimeoutTicks } = this.config;
    const votes = new VoteChecker({
      world: this.world,
      findings: this.findings,
      coverage: this.coverage,
      reference: this.reference,
      raft: this.#raft,
      masters: () => this.masters,
      electionTimeoutMs: electionTimeoutTicks * tickMs,
      lostAfterMs,
      zoneOf: (place) => this.#zoneOf(place),
    });
    this.network.tracksConnections = true;
    this.network.onReceived = (place, from) => {
      votes.onReceived(place, from);
    };
    this.network.onResetSeen = (place, member) => {
      votes.onGone(place, member);
    };
    this.#raft.onMembersProposed = (place, entry) => {
      votes.onProposed(place, entry);
    };
    return votes;
  }

  protected begin(): void {
    this.world.after(0, () => {
      this.nodes.start((nodeId) => this.#lost.leftOn(nodeId));
      this.#lost.begin();
    });
    this.#losses?.configure(this.config.replacement?.lostAfterMs ?? 0);
  }

  protected override storm(): Promise<void> {
    return this.#script === undefined ? super.storm() : this.#stage().play(this.#script);
  }

  protected override onEnded(place: number): void {
    this.#members.onEnded(place);
    super.onEnded(place);
  }

  #stage(): Stage {
    return new Stage({
      config: this.config,
      world: this.world,
      findings: this.findings,
      masters: this.masters,
      network: this.network,
      reference: this.reference,
      raft: this.#raft,
      members: this.#members,
      coverage: this.coverage,
      seed: this.seed,
      clients: this.clients,
      nodes: this.nodes,
      documents: this.documents,
      requests: this.calmRequests,
      leader: () => this.leader(),
      check: () => this.check(),
    });
  }

  protected checkMaster(master: SimMaster): void {
    const standing = master.standing();
    if (standing !== undefined) {
      this.#raft.check(master.place, standing);
      this.#votes?.check(master.place, standing);
    }
    this.#journals.step(master, standing?.role === "leader");
  }

  protected async calm(): Promise<void> {
    this.faults.heal();
    this.network.heal();
    await this.#settleVotes();
    const core = this.#drawCore();
    for (const master of this.masters) {
      master.mendDisk();
      if (core.includes(master)) {
        master.resume();
        master.start();
      } else master.crash("kill");
    }
    this.nodes.reviveAll();
    await this.until("a quorum finds a leader", () => this.leader(core) !== undefined);
    await this.until("every member of a quorum serves", () => this.#serve(core));
    await this.until("a quorum agrees", () => this.#agrees(core.filter((one) => this.#isIn(one))));
    const tidied = (): boolean => this.intents.areGone(this.leader(core));
    await this.until("no node has an intent", tidied);
    const serving = core.filter((one) => this.#isIn(one));
    this.#lost.askOnly(serving.map(({ place }) => addressesAt(place).grpcAddress));
    await this.until("the lost index is adopted", () => this.#lost.isSettled);
    // An intent that was in flight may still be committed. It is then cancelled, too.
    const allStarted = (): boolean => tidied() && this.#isAllocated();
    await this.until("all assignable copies are started", allStarted);
    for (const master of this.masters) master.start();
    const all = (): SimMaster[] => this.masters.filter((one) => this.#isIn(one));
    await this.until("all masters find a leader", () => this.leader(all()) !== undefined);
    await this.#isolateLeader();
    this.calmRequests.startOver();
    this.clients.keepWatching(placesOf(all()));
    await this.until("every member serves", () => this.#serve(all()));
    await this.until("the members are settled", () => this.#isSettled());
    await this.until("all masters agree", () => this.#agrees(all()));
    await this.#cutOneLink();
    await this.until("every watch has delivered the last version", () =>
      this.areWatchesDone(all()),
    );
    if (!this.findings.isFailed()) await this.#journals.finish(all());
  }

  /**
   * Waits until no automatic change is due. One that begins when only a quorum is left may need the
   * others.
   */
  async #settleVotes(): Promise<void> {
    const { replacement } = this.config;
    if (replacement === undefined) return;
    this.#losses?.restore();
    for (const master of this.masters) {
      master.mendDisk();
      master.resume();
      master.start();
    }
    const members = (): SimMaster[] => this.masters.filter((one) => !one.needsOperator);
    await this.until("every master is a member", () =>
      members().every((one) => this.#isIn(one) || this.#waitsForPlace(one)),
    );
    let last = { logIndex: 0, atMs: 0 };
    await this.until("the votes are settled", () => {
      const { nowMs } = this.world;
      const { membershipLogIndex: logIndex } = this.reference;
      if (last.logIndex !== logIndex) last = { logIndex, atMs: nowMs };
      return nowMs - last.atMs >= replacement.lostAfterMs + steadyMs;
    });
  }

  /** True for a master without a cluster while other masters hold all places of the cluster. */
  #waitsForPlace(master: SimMaster): boolean {
    const membersCount = this.masters.filter((one) => one.isUp && this.#isIn(one)).length;
    return master.isUp && master.status() === undefined && membersCount === clusterMembersMax;
  }

  #serve(masters: readonly SimMaster[]): boolean {
    const members = masters.filter((one) => this.#isIn(one));
    return this.areServing(members) && this.#members.openCount === 0;
  }

  /** True if the last committed configuration includes the master. */
  #isIn({ place }: SimMaster): boolean {
    const { voters, votersOutgoing, learners } = this.reference.membershipNow;
    const memberId = this.#raft.memberIdOf(place) ?? 0;
    return [...voters, ...votersOutgoing, ...learners].includes(memberId);
  }

  /** The leader leaves a joint configuration automatically. */
  #isSettled(): boolean {
    return this.reference.membershipNow.votersOutgoing.length === 0;
  }

  async #isolateLeader(): Promise<void> {
    const voters = this.#settledVoters() ?? [];
    const leader = this.leader(voters);
    const others = this.masters.filter(({ place }) => place !== leader).map(({ place }) => place);
    const writesAt = voters.find(({ place }) => place !== leader)?.place;
    if (leader === undefined || writesAt === undefined || voters.length < 3) return;
    const heals = others.flatMap((place) => [
      this.network.cut(leader, place),
      this.network.cut(place, leader),
    ]);
    const { tickMs, electionTimeoutTicks } = this.config;
    await this.readAtIsolated(leader, writesAt, (electionTimeoutTicks * tickMs) / 4);
    for (const heal of heals) heal();
  }

  /** Cuts the link between the leader and one voter. That voter must not depose the leader. */
  async #cutOneLink(): Promise<void> {
    if (this.findings.isFailed()) return;
    const voters = this.#settledVoters() ?? [];
    const leader = this.leader(voters);
    const others = voters.filter(({ place }) => place !== leader);
    if (leader === undefined || others.length < 2) return;
    const { place } = pick(this.random, others);
    const heals = [this.network.cut(leader, place), this.network.cut(place, leader)];
    const { leadersCount } = this.#raft;
    const { membershipNow } = this.reference;
    const { tickMs, electionTimeoutTicks } = this.config;
    await this.pass(cutElectionTimeouts * electionTimeoutTicks * tickMs);
    for (const heal of heals) heal();
    // A leader that is removed transfers its leadership first.
    if (this.reference.membershipNow !== membershipNow) return;
    const newCount = this.#raft.leadersCount - leadersCount;
    this.findings.expect(newCount === 0, "stable leader", () => {
      return `${String(newCount)} new leaders while one link was cut; ${this.describe()}`;
    });
    this.coverage.count("leader beside a cut link");
  }

  protected describe(): string {
    return this.masters
      .map((master) => {
        const status = master.standing();
        if (status === undefined) return `m${String(master.place)} ${master.isUp ? "up" : "down"}`;
        const { role, term, commitLogIndex, appliedLogIndex, lastLogIndex } = status;
        const positions = [commitLogIndex, appliedLogIndex, lastLogIndex].join("/");
        return `m${String(master.place)} ${role} term ${String(term)} at ${positions}`;
      })
      .join(", ")
      .concat(`; agreed ${String(this.reference.lastLogIndex)}; ${this.#describeCopies()}`);
  }

  #describeCopies(): string {
    const texts: string[] = [];
    for (const index of this.reference.state.indices.values()) {
      for (const shard of index.shards) {
        for (const copy of shard.copies) {
          if (copy.state === "STARTED") continue;
          const why = copy.state === "UNASSIGNED" ? `${copy.reason} ${copy.detail}` : "";
          const where = `${index.name}/${String(shard.number)}`;
          texts.push(`${where} ${copy.role} ${copy.state} ${copy.nodeId} ${why}`);
        }
      }
    }
    return texts.slice(0, 8).join("; ");
  }

  /** Returns the committed voters, or undefined while the members may change. */
  #settledVoters(): SimMaster[] | undefined {
    const reference = this.reference;
    if (reference.lastLogIndex === 0 || reference.mayChangeMembers) return undefined;
    if (this.#members.openCount > 0) return undefined;
    const { voters, learners } = reference.membershipNow;
    const spares = reference.members.filter(({ spare }) => spare).map(({ memberId }) => memberId);
    // Another learner may be about to become a voter, or to take the place of one.
    if (learners.some((id) => !spares.includes(id))) return undefined;
    const found = this.masters.filter(({ place }) =>
      voters.includes(this.#raft.memberIdOf(place) ?? 0),
    );
    return found.length === voters.length ? found : undefined;
  }

  /**
   * Returns a random quorum of the voters, and random other masters. Returns all masters before the
   * cluster has formed and while the members change, because a change may need any of them.
   */
  #drawCore(): SimMaster[] {
    const voters = this.#settledVoters();
    if (voters === undefined) return [...this.masters];
    this.coverage.count("a quorum alone");
    const rest = [...voters];
    const core: SimMaster[] = [];
    const draw = (): void => {
      core.push(...rest.splice(this.random.below(rest.length), 1));
    };
    while (2 * core.length <= voters.length) draw();
    rest.push(...this.masters.filter((master) => !voters.includes(master)));
    for (let more = this.random.below(rest.length + 1); more > 0; more -= 1) draw();
    return core;
  }

  #agrees(masters: readonly SimMaster[]): boolean {
    const { lastLogIndex } = this.reference;
    const hash = this.reference.hashAt(lastLogIndex);
    return masters.every((master) => {
      const status = master.standing();
      const isCaughtUp = status?.appliedLogIndex === lastLogIndex;
      return isCaughtUp && status.lastLogIndex === lastLogIndex && status.stateHash === hash;
    });
  }

  /** True if each copy is started, unless no node can hold it. */
  #isAllocated(): boolean {
    for (const index of this.reference.state.indices.values()) {
      for (const { copies } of index.shards) {
        for (const copy of copies) {
          const isThere = copy.state === "STARTED";
          if (!isThere && this.#mustStart(copy.role, copies.length)) return false;
        }
      }
    }
    return true;
  }

  /** Go nodes cannot recover from a peer, so a run with them requires no copy to start. */
  #mustStart(role: "primary" | "replica", copiesCount: number): boolean {
    if (this.config.goNodesCount > 0) return false;
    const { capableCount } = this.nodes;
    return role === "primary" ? capableCount > 0 : copiesCount <= capableCount;
  }

  #makeMasters(): SimMaster[] {
    const { diskMinMs, diskMeanMs } = this.config;
    const random = streamOf(this.seed, "masters");
    const deps = {
      ...this.masterDeps,
      checker: this.#raft,
      walMergedBytesMax: this.config.walMergedBytesMax,
      wasRemoved: (memberId: number) => this.reference.wasRemoved(memberId),
    };
    return Array.from({ length: placesCountOf(this.config) }, (_, place) => {
      const conditions = {
        disk: { latencyMinMs: diskMinMs, latencyMeanMs: diskMeanMs, extraMs: 0 },
        clock: this.drawClock(place, random),
      };
      return new SimMaster(place, this.#memberOptions(place), deps, conditions);
    });
  }

  #zoneOf(place: number): string | undefined {
    return this.config.replacement?.hasZones === true ? `zone-${String(place % 3)}` : undefined;
  }

  #memberOptions(place: number): MemberOptions {
    const { mastersCount, replacement } = this.config;
    const zone = this.#zoneOf(place);
    return {
      ...memberOptionsAt(place, this.config),
      join: place >= mastersCount,
      joinsAsSpare: place >= mastersCount && place < mastersCount + (replacement?.sparesCount ?? 0),
      ...(zone !== undefined && { zone }),
      peers: Array.from({ length: mastersCount }, (_, at) => addressesAt(at).peerAddress),
    };
  }
}

function placesCountOf({ mastersCount, unusedCount, replacement }: SwarmConfig): number {
  return mastersCount + (replacement?.sparesCount ?? 0) + unusedCount;
}
