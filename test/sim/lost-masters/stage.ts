/**
 * The cluster of a scripted run. A script stops and starts machines, and names the committed
 * members after each step, in the notation of {@link membersText}.
 *
 * Member IDs are random, so machines are numbered by their role: the first leader is 1, and spares
 * are numbered in the order in which they get a vote.
 */
import { assertDefined } from "../../../src/common/base/assert.js";
import { steadyChecksMin } from "../../../src/master/cluster/limits.js";
import type { MemberId } from "../../../src/master/raft/types.js";
import { consequencesOf } from "../../support/api/master-consequences.js";
import { membersText } from "../../support/cluster/members-text.js";
import type { CalmRequests } from "../calm-requests.js";
import type { Clients } from "../clients.js";
import type { SwarmConfig } from "../config.js";
import type { SimMaster } from "../master.js";
import type { MemberChanges } from "../member-changes.js";
import type { SimNetwork } from "../network.js";
import type { RaftChecker } from "../raft-checker.js";
import type { Reference } from "../reference.js";
import type { Coverage, Findings } from "../violation.js";
import type { World } from "../world.js";
import type { DataNodes } from "../data-nodes.js";
import type { Documents } from "../documents.js";
import type { ClusterState } from "../../../src/common/model/model.js";
import type { Command } from "../../../src/master/state/commands.js";

export type Script = (stage: Stage) => Promise<void>;

interface StageDeps {
  readonly seed: number;
  readonly config: SwarmConfig;
  readonly world: World;
  readonly findings: Findings;
  readonly coverage: Coverage;
  readonly masters: readonly SimMaster[];
  readonly network: SimNetwork;
  readonly reference: Reference;
  readonly raft: RaftChecker;
  readonly members: MemberChanges;
  readonly clients: Clients;
  readonly nodes: DataNodes;
  readonly documents: Documents;
  readonly requests: CalmRequests;
  readonly leader: () => number | undefined;
  /** Runs all checks after an event. Returns true after a violation. */
  readonly check: () => boolean;
}

/** Number of the machine that is no member at first. */
const unusedMachine = 6;
const formedWithinMs = 20_000;
const silentMs = 3000;

/** Ends a script after a violation. */
class ScriptFailure extends Error {}

export class Stage {
  readonly #deps: StageDeps;
  /** In the order of their numbers, without the unused one. */
  #machines: SimMaster[];
  /** Number of machines that have had a vote. They come first. */
  #votedCount: number;
  #firstIds: readonly MemberId[] = [];
  readonly #cutOff = new Set<SimMaster>();
  #heals: (() => void)[] = [];
  /** Numbers of voters in all committed configurations, since the script started. */
  readonly votersCounts: Set<number> = new Set<number>();

  constructor(deps: StageDeps) {
    this.#deps = deps;
    this.#machines = deps.masters.filter(({ isUnused }) => !isUnused);
    this.#votedCount = deps.config.mastersCount;
  }

  /** Runs the script once all spares are steady. A wrong step is a violation. */
  async play(script: Script): Promise<void> {
    const { reference, masters, leader } = this.#deps;
    try {
      const isComplete = (): boolean => reference.members.length === this.#machines.length;
      await this.until("all masters are members", formedWithinMs, isComplete);
      await this.pass((steadyChecksMin + 3) * 1000);
      const first = assertDefined(masters[leader() ?? masters.length], "there is a leader");
      this.#machines = [first, ...this.#machines.filter((one) => one !== first)];
      this.#firstIds = reference.members.map(({ memberId }) => memberId);
      this.votersCounts.clear();
      await script(this);
    } catch (thrown) {
      if (!(thrown instanceof ScriptFailure)) throw thrown;
    }
  }

  get text(): string {
    const { reference, raft, masters } = this.#deps;
    const { voters } = reference.membershipNow;
    const members = reference.members.map((record) => {
      const master = assertDefined(masters[Number(record.nodeId.slice(1))], "a master");
      return { ...record, master, isVoter: voters.includes(record.memberId) };
    });
    for (const { master, isVoter } of members) if (isVoter) this.#noteVote(master);
    return membersText(
      members.map(({ master, ...member }) => {
        const machine = this.#machines.indexOf(master) + 1 || unusedMachine;
        const isRunning = master.isUp && !raft.isErased(member.memberId);
        const isNew = machine !== unusedMachine && !this.#firstIds.includes(member.memberId);
        return { ...member, machine, isNew, isAway: !isRunning || this.#cutOff.has(master) };
      }),
    );
  }

  get nowMs(): number {
    return this.#deps.world.nowMs;
  }

  get state(): ClusterState {
    return this.#deps.reference.state;
  }

  get parts(): Pick<StageDeps, "masters" | "nodes" | "documents" | "network" | "coverage"> {
    return this.#deps;
  }

  get sparesCount(): number {
    return this.#deps.reference.members.filter(({ spare, promotes }) => spare && !promotes).length;
  }

  get hasLeader(): boolean {
    return this.#deps.leader() !== undefined;
  }

  /** Number of processes that have exited with status 79 because their member was removed. */
  get rejectedCount(): number {
    return this.#deps.coverage.counts.get("removed member ended") ?? 0;
  }

  /** Consequences that `status` reports for the view of the leader. */
  get warnings(): string[] {
    const { masters, leader } = this.#deps;
    const view = masters[leader() ?? masters.length]?.member?.admin.known();
    return consequencesOf(
      assertDefined(view, "there is a leader").members.map((one) => ({
        ...one,
        isVoter: one.suffrage === "voter",
        isResponding: (one.lastContactMs ?? Infinity) < silentMs,
      })),
    );
  }

  machine(number: number): SimMaster {
    return assertDefined(this.#machines[number - 1], "the machine exists");
  }

  idOf(number: number): MemberId {
    return assertDefined(this.#deps.raft.memberIdOf(this.machine(number).place), "it has an ID");
  }

  /** Even seeds kill the process. Odd seeds cut the power, which the others notice later. */
  stop(...numbers: readonly number[]): void {
    const style = this.#deps.seed % 2 === 0 ? "kill" : "torn";
    for (const number of numbers) this.machine(number).crash(style);
  }

  start(...numbers: readonly number[]): void {
    for (const number of numbers) this.machine(number).start();
  }

  /** These machines reach each other, but no other one. */
  cutOff(...numbers: readonly number[]): void {
    const { masters, network } = this.#deps;
    for (const number of numbers) this.#cutOff.add(this.machine(number));
    const others = masters.filter((one) => !this.#cutOff.has(one));
    this.#heals = [...this.#cutOff].flatMap(({ place: inside }) =>
      others.flatMap(({ place }) => [network.cut(inside, place), network.cut(place, inside)]),
    );
  }

  loseFrames(rate: number): void {
    this.#deps.network.conditions.lossRate = rate;
  }

  connect(): void {
    for (const heal of this.#heals.splice(0)) heal();
    this.#cutOff.clear();
  }

  /** Runs `member replace` on machine 1, with the unused machine as the new member. */
  replace(number: number): void {
    const order = { no: 0, atMs: 0, lastsMs: 0, amount: 0, who: this.machine(1).place };
    this.#deps.members.replace({ ...order, kind: "replaceMember" }, this.idOf(number));
  }

  /** Sends a write. The result returns true once it is acknowledged. */
  write(number: number): () => boolean {
    const requestNo = this.#deps.requests.ask("clusterSettings", this.machine(number).place);
    return () => this.#deps.clients.wasServed(requestNo);
  }

  /** Needs a leader that stays. */
  async propose(command: Command): Promise<void> {
    const { masters, leader } = this.#deps;
    const { loop, member } = assertDefined(masters[leader() ?? masters.length], "a master leads");
    let isAccepted = false;
    loop?.run(() => {
      member?.controlPlane.propose(command, { deadlineMs: undefined, origin: "script" }).then(
        ({ result }) => (isAccepted = result.ok),
        () => undefined,
      );
    });
    await this.until(`${command.kind} is accepted`, formedWithinMs, () => isAccepted);
  }

  /** The next changes must lead to exactly these members, one after the other. */
  async becomes(withinMs: number, ...texts: readonly string[]): Promise<void> {
    const { world, reference } = this.#deps;
    const endMs = world.nowMs + withinMs;
    for (const text of texts) {
      const { membershipLogIndex: before } = reference;
      const isChanged = (): boolean => reference.membershipLogIndex > before && !this.#isJoint;
      await this.until(`the members become ${text}`, endMs - world.nowMs, isChanged);
      this.expect(this.text === text, `the members become ${text}`);
    }
  }

  /** No membership entry may be committed in this time. */
  async stays(forMs: number, text: string): Promise<void> {
    const { reference } = this.#deps;
    const { membershipLogIndex: before } = reference;
    await this.pass(forMs);
    const isSame = reference.membershipLogIndex === before && this.text === text;
    this.expect(isSame, `the members stay ${text}`);
  }

  async until(what: string, withinMs: number, holds: () => boolean): Promise<void> {
    await this.#run(withinMs, holds);
    this.expect(holds(), `${what} in time`);
  }

  async pass(ms: number): Promise<void> {
    await this.#run(ms, () => false);
  }

  expect(holds: boolean, what: string): void {
    const { findings } = this.#deps;
    findings.expect(holds, "script", () => `expected: ${what}; the members are ${this.text}`);
    if (findings.isFailed()) throw new ScriptFailure();
  }

  get #isJoint(): boolean {
    return this.#deps.reference.membershipNow.votersOutgoing.length > 0;
  }

  async #run(ms: number, isDone: () => boolean): Promise<void> {
    const { world, reference, findings, check } = this.#deps;
    await world.run(world.nowMs + ms, () => {
      const isFailed = check();
      this.votersCounts.add(reference.membershipNow.voters.length);
      return isFailed || isDone();
    });
    if (findings.isFailed()) throw new ScriptFailure();
  }

  #noteVote(master: SimMaster): void {
    const at = this.#machines.indexOf(master);
    if (at < this.#votedCount) return;
    this.#machines.splice(this.#votedCount, 0, ...this.#machines.splice(at, 1));
    this.#votedCount += 1;
  }
}
