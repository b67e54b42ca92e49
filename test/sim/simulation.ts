/**
 * One run of one seed: a storm, in which everything of the plan happens while nothing may go
 * wrong, and a calm, in which a random quorum alone, and then everybody, must get on with the work
 * within a bounded time.
 */
import { clusterMembersMax } from "../../src/cluster/limits.js";
import type { MemberOptions } from "../../src/cluster/raft/member-options.js";
import type { Random } from "../../src/base/random.js";
import { CalmRequests } from "./calm-requests.js";
import { ClientChecker } from "./client-checker.js";
import { Clients } from "./clients.js";
import { drawConfig, type ReplacementConfig, type SwarmConfig } from "./config.js";
import { DataNodes } from "./data-nodes.js";
import { Documents } from "./documents.js";
import { Faults } from "./faults.js";
import { isolated } from "./guard.js";
import type { Lane } from "./lane.js";
import { LostIndices } from "./lost-indices.js";
import { drawLostMastersConfig, drawLostMastersPlan } from "./lost-masters/config.js";
import { Losses } from "./lost-masters/losses.js";
import { type Script, Stage } from "./lost-masters/stage.js";
import { VoteChecker } from "./lost-masters/vote-checker.js";
import { SimMaster } from "./master.js";
import type { Outcome } from "./mode.js";
import { SimNetwork } from "./network.js";
import { drawPlan, without, type Plan } from "./plan.js";
import { MemberChanges } from "./member-changes.js";
import { addressesAt, memberOptionsAt } from "./member-options.js";
import { RaftChecker } from "./raft-checker.js";
import { NodeIntents } from "./node-intents.js";
import { Reference } from "./reference.js";
import { Routes } from "./routes.js";
import { between, pick, streamOf } from "./seeded.js";
import { Coverage, Findings } from "./violation.js";
import { WatchChecker } from "./watch-checker.js";
import { World } from "./world.js";

/** How long one step of the calm may take. */
const calmBoundMs = 60_000;
/** The state is compared with what is asked for this often. */
const calmLookMs = 100;
/** For so many quarters of an election timeout the leader hears nobody. */
const isolatedSteps = 12;
/** How many election timeouts long one link is cut. */
const cutElectionTimeouts = 6;
/** Returned masters get their votes back within this time, even after many interruptions. */
const steadyMs = 9000;
/** Who acts as primary is looked at this often. */
const nodesLookMs = 250;

/** Runs a seed, without the faults and requests that have one of the `dropped` numbers. */
export async function simulate(seed: number, dropped: ReadonlySet<number>): Promise<Outcome> {
  const config = drawConfig(seed);
  return simulateWith(seed, config, without(drawPlan(seed, config), dropped));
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
  const simulation = new Simulation(seed, config, plan);
  return isolated(
    () => simulation.run(script),
    (label) => {
      simulation.findings.add("isolation", label);
    },
  );
}

class Simulation {
  readonly findings: Findings;
  readonly #seed: number;
  readonly #config: SwarmConfig;
  readonly #plan: Plan;
  readonly #world = new World();
  readonly #coverage = new Coverage();
  readonly #random: Random;
  readonly #network: SimNetwork;
  readonly #routes: Routes;
  readonly #documents: Documents;
  readonly #reference: Reference;
  readonly #raft: RaftChecker;
  readonly #clientChecker: ClientChecker;
  readonly #watchChecker: WatchChecker;
  readonly #masters: readonly SimMaster[];
  readonly #nodes: DataNodes;
  readonly #clients: Clients;
  readonly #calmRequests: CalmRequests;
  readonly #faults: Faults;
  readonly #members: MemberChanges;
  readonly #intents: NodeIntents;
  readonly #lost: LostIndices;
  /** Undefined if no master is lost for good. */
  readonly #losses: Losses | undefined;
  readonly #votes: VoteChecker | undefined;
  /** Places in whose processes the present event ran something. */
  readonly #touched: number[] = [];

  constructor(seed: number, config: SwarmConfig, plan: Plan) {
    this.#seed = seed;
    this.#config = config;
    this.#plan = plan;
    this.#random = streamOf(seed, "simulation");
    const world = this.#world;
    const coverage = this.#coverage;
    this.findings = new Findings(
      () => world.nowMs,
      () => {
        world.stop();
      },
    );
    const findings = this.findings;
    this.#network = new SimNetwork({
      world,
      coverage,
      random: streamOf(seed, "wire"),
      conditions: {
        latencyMinMs: config.latencyMinMs,
        latencyMeanMs: config.latencyMeanMs,
        lossRate: config.lossRate,
        repeatRate: config.repeatRate,
        overtakes: config.overtakes,
        extraDelayMs: 0,
      },
    });
    this.#routes = new Routes(this.#network);
    this.#reference = new Reference({ findings, coverage });
    const checked = { findings, coverage, reference: this.#reference };
    this.#raft = new RaftChecker(checked);
    this.#clientChecker = new ClientChecker(checked);
    this.#watchChecker = new WatchChecker(checked);
    // Those that come later, too: they may be the only ones left.
    const masterAddresses = Array.from(
      { length: placesCountOf(config) },
      (_, at) => addressesAt(at).grpcAddress,
    );
    this.#nodes = new DataNodes(
      { all: config.dataNodesCount, go: config.goNodesCount },
      {
        seed,
        world,
        findings,
        coverage,
        network: this.#network,
        routes: this.#routes,
        masters: () => this.#masters,
        masterAddresses,
      },
    );
    this.#masters = this.#makeMasters();
    this.#documents = new Documents(seed, world, {
      ...checked,
      nodes: this.#nodes,
      routes: this.#routes,
    });
    this.#lost = new LostIndices(seed, world, {
      ...checked,
      nodes: this.#nodes,
      routes: this.#routes,
      masterAddresses,
    });
    this.#documents.remember(this.#lost.acknowledged);
    this.#clients = new Clients({
      documents: this.#documents,
      config,
      coverage,
      masters: this.#masters,
      reference: this.#reference,
      checker: this.#clientChecker,
      watchChecker: this.#watchChecker,
      nowMs: () => world.nowMs,
    });
    this.#calmRequests = new CalmRequests(this.#clients, this.#random);
    this.#members = new MemberChanges({
      world,
      coverage,
      masters: this.#masters,
      reference: this.#reference,
    });
    this.#intents = new NodeIntents({
      masters: this.#masters,
      nodesCount: config.dataNodesCount,
      reference: this.#reference,
      coverage,
    });
    const { replacement } = config;
    if (replacement !== undefined) {
      const leader = (): number | undefined => this.#leader(this.#masters);
      const shared = { world, coverage, raft: this.#raft, reference: this.#reference };
      this.#losses = new Losses({ ...shared, masters: this.#masters, leader });
      this.#votes = this.#checkVotes(replacement);
    }
    this.#faults = new Faults({
      world,
      losses: this.#losses,
      coverage,
      masters: this.#masters,
      network: this.#network,
      nodes: this.#nodes,
      members: this.#members,
      intents: this.#intents,
      leader: () => this.#leader(this.#masters),
    });
    this.#network.onSent = (from, messages) => {
      this.#raft.onSent(from, messages);
      this.#votes?.onSent(messages);
    };
    this.#network.onJoined = ({ members, clusterUuid }) => {
      this.#reference.found(members);
      this.#votes?.onJoined(clusterUuid);
    };
  }

  #checkVotes({ lostAfterMs }: ReplacementConfig): VoteChecker {
    const { tickMs, electionTimeoutTicks } = this.#config;
    const votes = new VoteChecker({
      ...{ world: this.#world, findings: this.findings, coverage: this.#coverage },
      ...{ reference: this.#reference, raft: this.#raft, masters: () => this.#masters },
      ...{ electionTimeoutMs: electionTimeoutTicks * tickMs, lostAfterMs },
      zoneOf: (place) => this.#zoneOf(place),
    });
    this.#network.hasSearches = true;
    this.#network.onHeard = (place, from) => {
      votes.onHeard(place, from);
    };
    this.#network.onGone = (place, member) => {
      votes.onGone(place, member);
    };
    this.#raft.onMembersProposed = (place, entry) => {
      votes.onProposed(place, entry);
    };
    return votes;
  }

  async run(script: Script | undefined): Promise<Outcome> {
    const world = this.#world;
    for (const master of this.#masters) {
      world.after(between(this.#random, 0, 300), () => {
        master.start();
      });
    }
    world.after(0, () => {
      this.#nodes.start((nodeId) => this.#lost.leftOn(nodeId));
      this.#lost.begin();
    });
    this.#losses?.configure(this.#config.replacement?.lostAfterMs ?? 0);
    for (const fault of this.#plan.faults) {
      world.after(fault.atMs, () => {
        this.#faults.inflict(fault);
      });
    }
    const requests = this.#plan.requests.map((request) =>
      world.after(request.atMs, () => {
        this.#clients.send(request);
      }),
    );
    this.#lookAtNodesOften();
    if (script === undefined) await world.run(this.#config.stormMs, () => this.#look());
    else await this.#stage().play(script);
    for (const request of requests) request.cancel();
    if (!this.findings.isFailed()) await this.#calm();
    if (!this.findings.isFailed()) this.#clientChecker.finish();
    if (!this.findings.isFailed()) this.#documents.finish();
    return {
      violation: this.findings.first,
      traceHash: world.trace.digest(),
      simulatedMs: world.nowMs,
      eventsCount: world.eventsCount,
      counts: this.#coverage.counts,
    };
  }

  #stage(): Stage {
    return new Stage({
      ...{ config: this.#config, world: this.#world, findings: this.findings },
      ...{ masters: this.#masters, network: this.#network, reference: this.#reference },
      ...{ raft: this.#raft, members: this.#members, coverage: this.#coverage },
      ...{ seed: this.#seed, clients: this.#clients, requests: this.#calmRequests },
      leader: () => this.#leader(this.#masters),
      look: () => this.#look(),
    });
  }

  /** Looks at what the last event touched. */
  #look(): boolean {
    const touched = this.#touched;
    for (let place = touched.pop(); place !== undefined; place = touched.pop()) {
      const standing = this.#masters[place]?.standing();
      if (standing === undefined) continue;
      this.#raft.look(place, standing);
      this.#votes?.look(place, standing);
    }
    this.#clientChecker.settle();
    this.#watchChecker.settle();
    return this.findings.isFailed();
  }

  #lookAtNodesOften(): void {
    this.#world.after(nodesLookMs, () => {
      this.#nodes.look();
      this.#lookAtNodesOften();
    });
  }

  /** A quorum alone first, then everybody. */
  async #calm(): Promise<void> {
    this.#faults.heal();
    this.#network.heal();
    await this.#settleVotes();
    const core = this.#drawCore();
    for (const master of this.#masters) {
      master.mendDisk();
      if (core.includes(master)) {
        master.resume();
        master.start();
      } else master.crash("kill");
    }
    this.#nodes.reviveAll();
    await this.#until("a quorum finds a leader", () => this.#leader(core) !== undefined);
    await this.#until("every member of a quorum serves", () => this.#serve(core));
    await this.#until("a quorum agrees", () => this.#agrees(core.filter((one) => this.#isIn(one))));
    const tidied = (): boolean => this.#intents.areGone(this.#leader(core));
    await this.#until("nothing is wanted of any node", tidied);
    const serving = core.filter((one) => this.#isIn(one));
    this.#lost.askOnly(serving.map(({ place }) => addressesAt(place).grpcAddress));
    await this.#until("what was lost is taken over", () => this.#lost.isSettled);
    // A wish that was under way may still come true, and is taken back then.
    const allStarted = (): boolean => tidied() && this.#isAllocated();
    await this.#until("every copy that can be is started", allStarted);
    for (const master of this.#masters) master.start();
    const all = (): SimMaster[] => this.#masters.filter((one) => this.#isIn(one));
    await this.#until("everybody finds a leader", () => this.#leader(all()) !== undefined);
    await this.#isolateLeader();
    this.#calmRequests.startOver();
    this.#clients.keepWatching(placesOf(all()));
    await this.#until("every member serves", () => this.#serve(all()));
    await this.#until("the members are settled", () => this.#isSettled());
    await this.#until("everybody agrees", () => this.#agrees(all()));
    await this.#cutOneLink();
    await this.#until("every watch has told the last version", () => this.#watchesAreDone(all()));
  }

  /**
   * Waits until no automatic change is due. One that begins when only a quorum is left may need the
   * others.
   */
  async #settleVotes(): Promise<void> {
    const { replacement } = this.#config;
    if (replacement === undefined) return;
    this.#losses?.restore();
    for (const master of this.#masters) {
      master.mendDisk();
      master.resume();
      master.start();
    }
    const members = (): SimMaster[] => this.#masters.filter((one) => !one.needsOperator);
    await this.#until("every master is a member", () =>
      members().every((one) => this.#isIn(one) || this.#waitsForPlace(one)),
    );
    let last = { logIndex: 0, atMs: 0 };
    await this.#until("the votes are settled", () => {
      const { nowMs } = this.#world;
      const { membershipLogIndex: logIndex } = this.#reference;
      if (last.logIndex !== logIndex) last = { logIndex, atMs: nowMs };
      return nowMs - last.atMs >= replacement.lostAfterMs + steadyMs;
    });
  }

  /** True for a master without a cluster while other masters hold all places of the cluster. */
  #waitsForPlace(master: SimMaster): boolean {
    const membersCount = this.#masters.filter((one) => one.isUp && this.#isIn(one)).length;
    return master.isUp && master.status() === undefined && membersCount === clusterMembersMax;
  }

  /** Every call has an answer, and those of the calm the one that they ask for. */
  #serve(masters: readonly SimMaster[]): boolean {
    const members = masters.filter((one) => this.#isIn(one));
    const areServed = this.#calmRequests.areServed(placesOf(members));
    return areServed && this.#clients.openCount + this.#members.openCount === 0;
  }

  /** Whether the master is a member by what was agreed last. */
  #isIn({ place }: SimMaster): boolean {
    const { voters, votersOutgoing, learners } = this.#reference.membershipNow;
    const memberId = this.#raft.memberIdOf(place) ?? 0;
    return [...voters, ...votersOutgoing, ...learners].includes(memberId);
  }

  /** A joint configuration is left by itself. */
  #isSettled(): boolean {
    return this.#reference.membershipNow.votersOutgoing.length === 0;
  }

  /**
   * The leader hears nobody, while the others find another one and go on writing: nothing that it
   * still answers may be old.
   */
  async #isolateLeader(): Promise<void> {
    const voters = this.#settledVoters() ?? [];
    const leader = this.#leader(voters);
    const others = this.#masters.filter(({ place }) => place !== leader).map(({ place }) => place);
    const writesAt = voters.find(({ place }) => place !== leader)?.place;
    if (leader === undefined || writesAt === undefined || voters.length < 3) return;
    const heals = others.flatMap((place) => [
      this.#network.cut(leader, place),
      this.#network.cut(place, leader),
    ]);
    const { tickMs, electionTimeoutTicks } = this.#config;
    const stepMs = (electionTimeoutTicks * tickMs) / 4;
    for (let step = 0; step < isolatedSteps && !this.findings.isFailed(); step += 1) {
      this.#calmRequests.ask("get", leader);
      this.#calmRequests.ask("clusterSettings", writesAt);
      await this.#world.run(this.#world.nowMs + stepMs, () => this.#look());
    }
    for (const heal of heals) heal();
    this.#coverage.count("isolated leader asked");
  }

  /**
   * Two voters do not hear each other, and all others hear both. Whoever is cut off from the leader
   * that way must not depose it.
   */
  async #cutOneLink(): Promise<void> {
    if (this.findings.isFailed()) return;
    const voters = this.#settledVoters() ?? [];
    const leader = this.#leader(voters);
    const others = voters.filter(({ place }) => place !== leader);
    if (leader === undefined || others.length < 2) return;
    const { place } = pick(this.#random, others);
    const heals = [this.#network.cut(leader, place), this.#network.cut(place, leader)];
    const { leadersCount } = this.#raft;
    const { membershipNow } = this.#reference;
    const { tickMs, electionTimeoutTicks } = this.#config;
    const endMs = this.#world.nowMs + cutElectionTimeouts * electionTimeoutTicks * tickMs;
    await this.#world.run(endMs, () => this.#look());
    for (const heal of heals) heal();
    // Who leaves the members hands leadership over first.
    if (this.#reference.membershipNow !== membershipNow) return;
    const newCount = this.#raft.leadersCount - leadersCount;
    this.findings.expect(newCount === 0, "stable leader", () => {
      return `${String(newCount)} new leaders while one link was cut; ${this.#describe()}`;
    });
    this.#coverage.count("leader beside a cut link");
  }

  async #until(what: string, holds: () => boolean): Promise<void> {
    if (this.findings.isFailed()) return;
    const endMs = this.#world.nowMs + calmBoundMs;
    while (!holds()) {
      if (this.#world.nowMs >= endMs) {
        this.findings.add("liveness", `never: ${what}; ${this.#describe()}`);
        return;
      }
      await this.#world.run(this.#world.nowMs + calmLookMs, () => this.#look());
      if (this.findings.isFailed()) return;
    }
  }

  #describe(): string {
    return this.#masters
      .map((master) => {
        const status = master.standing();
        if (status === undefined) return `m${String(master.place)} ${master.isUp ? "up" : "down"}`;
        const { role, term, commitLogIndex, appliedLogIndex, lastLogIndex } = status;
        const positions = [commitLogIndex, appliedLogIndex, lastLogIndex].join("/");
        return `m${String(master.place)} ${role} term ${String(term)} at ${positions}`;
      })
      .join(", ")
      .concat(`; agreed ${String(this.#reference.lastLogIndex)}; ${this.#describeCopies()}`);
  }

  #describeCopies(): string {
    const texts: string[] = [];
    for (const index of this.#reference.state.indices.values()) {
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

  /** The masters that are the voters agreed upon; undefined while anything about them is open. */
  #settledVoters(): SimMaster[] | undefined {
    const reference = this.#reference;
    if (reference.lastLogIndex === 0 || reference.mayChangeMembers) return undefined;
    if (this.#members.openCount > 0) return undefined;
    const { voters, learners } = reference.membershipNow;
    const spares = reference.members.filter(({ spare }) => spare).map(({ memberId }) => memberId);
    // Another learner may be about to become a voter, or to take the place of one.
    if (learners.some((id) => !spares.includes(id))) return undefined;
    const found = this.#masters.filter(({ place }) =>
      voters.includes(this.#raft.memberIdOf(place) ?? 0),
    );
    return found.length === voters.length ? found : undefined;
  }

  /**
   * Any quorum of the voters, with any others. Without a formed cluster everybody is needed, and so
   * they are while members change: a change under way may need any of them.
   */
  #drawCore(): SimMaster[] {
    const voters = this.#settledVoters();
    if (voters === undefined) return [...this.#masters];
    this.#coverage.count("a quorum alone");
    const rest = [...voters];
    const core: SimMaster[] = [];
    const draw = (): void => {
      core.push(...rest.splice(this.#random.below(rest.length), 1));
    };
    while (2 * core.length <= voters.length) draw();
    rest.push(...this.#masters.filter((master) => !voters.includes(master)));
    for (let more = this.#random.below(rest.length + 1); more > 0; more -= 1) draw();
    return core;
  }

  #leader(among: readonly SimMaster[]): number | undefined {
    return among.find((one) => one.member?.controlPlane.leader().isSelf === true)?.place;
  }

  #agrees(masters: readonly SimMaster[]): boolean {
    const { lastLogIndex } = this.#reference;
    const hash = this.#reference.hashAt(lastLogIndex);
    return masters.every((master) => {
      const status = master.standing();
      const isCaughtUp = status?.appliedLogIndex === lastLogIndex;
      return isCaughtUp && status.lastLogIndex === lastLogIndex && status.stateHash === hash;
    });
  }

  /** Copies without a place are those for which there is none. */
  #isAllocated(): boolean {
    for (const index of this.#reference.state.indices.values()) {
      for (const { copies } of index.shards) {
        for (const copy of copies) {
          const isThere = copy.state === "STARTED";
          if (!isThere && this.#mustStart(copy.role, copies.length)) return false;
        }
      }
    }
    return true;
  }

  /** Nodes that cannot copy from a peer are not asked for: what they lose stays lost. */
  #mustStart(role: "primary" | "replica", copiesCount: number): boolean {
    if (this.#config.goNodesCount > 0) return false;
    const { capableCount } = this.#nodes;
    return role === "primary" ? capableCount > 0 : copiesCount <= capableCount;
  }

  /** One that a member ended goes on at another one. */
  #watchesAreDone(members: readonly SimMaster[]): boolean {
    const places = placesOf(members);
    this.#clients.keepWatching(places);
    const { version } = this.#reference.state;
    return this.#clients.watches.every(
      (watch) => places.includes(watch.place) && watch.version === version,
    );
  }

  #makeMasters(): SimMaster[] {
    const { driftMax, diskMinMs, diskMeanMs } = this.#config;
    const random = streamOf(this.#seed, "masters");
    return Array.from({ length: placesCountOf(this.#config) }, (_, place) => {
      const conditions = {
        disk: { latencyMinMs: diskMinMs, latencyMeanMs: diskMeanMs, extraMs: 0 },
        clock: {
          rate: 1 + between(random, -driftMax, driftMax),
          wallOffsetMs: random.below(2000) - 1000,
        },
      };
      const shared = { world: this.#world, network: this.#network, checker: this.#raft };
      const deps = {
        ...shared,
        seed: this.#seed,
        findings: this.findings,
        coverage: this.#coverage,
        routes: this.#routes,
        dialDataNode: (from: number, lane: Lane, address: string) =>
          this.#nodes.dial(from, lane, address),
        onTouched: (touched: number) => {
          if (this.#touched.at(-1) !== touched) this.#touched.push(touched);
        },
        wasRemoved: (memberId: number) => this.#reference.wasRemoved(memberId),
        onEnded: (ended: number) => {
          this.#members.onEnded(ended);
          this.#intents.onEnded(ended);
          this.#clients.onEnded(ended);
        },
      };
      return new SimMaster(place, this.#memberOptions(place), deps, conditions);
    });
  }

  #zoneOf(place: number): string | undefined {
    return this.#config.replacement?.hasZones === true ? `zone-${String(place % 3)}` : undefined;
  }

  #memberOptions(place: number): MemberOptions {
    const { mastersCount, replacement } = this.#config;
    const zone = this.#zoneOf(place);
    return {
      ...memberOptionsAt(place, this.#config),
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

function placesOf(masters: readonly SimMaster[]): number[] {
  return masters.map(({ place }) => place);
}
