/**
 * Gives each master a sync time between 1 ms and 4 s, and the links a delay of up to 0.5 s. After
 * each loss of the leader, the connected majority must elect one in time, and keep it.
 */
import type { Random } from "../../../src/common/base/random.js";
import type { Stage } from "../lost-masters/stage.js";
import { between, pick, shuffled } from "../seeded.js";

const losses = ["the leader stops", "the leader is cut off", "all masters restart"] as const;

export const requiredOfSlowDisks: readonly string[] = [
  ...losses.map((loss) => `slow disks: ${loss}`),
  "slow disks: a faster master takes over",
];

/** docs/members.md states this multiple of: 1 s, plus the longest sync, plus the delay. */
const electionFactorMax = 20;
const syncMsMax = 4000;
const keptMs = 40_000;
const writeEveryMs = 2000;
/** A simulated start makes dozens of calls to the disk. */
const startMsMax = 100 * syncMsMax;

export class SlowDisks {
  readonly #stage: Stage;
  readonly #random: Random;
  readonly #all: readonly number[];
  #candidateSinceMs = new Map<number, number>();

  constructor(stage: Stage, random: Random) {
    this.#stage = stage;
    this.#random = random;
    this.#all = stage.parts.masters.map((_, at) => at + 1);
  }

  async run(): Promise<void> {
    const [stage, random] = [this.#stage, this.#random];
    const { masters, network, coverage } = stage.parts;
    const sharedMs = between(random, 1, syncMsMax);
    const drawSyncMs = pick(random, [
      () => sharedMs,
      () => between(random, 1, syncMsMax),
      () => syncMsMax ** between(random, 0, 1),
      () => pick(random, [1, syncMsMax]),
    ]);
    for (const master of masters) master.diskConditions.extraMs = drawSyncMs();
    network.conditions.extraDelayMs = pick(random, [0, 500, between(random, 0, 500)]);
    await stage.pass(5000);
    for (const loss of shuffled(random, losses)) {
      await this.#expectLeader(this.#all);
      coverage.count(`slow disks: ${loss}`);
      await this.#expectLeader(await this.#inflict(loss));
      stage.connect();
      await this.#startAll();
    }
    for (const master of masters) master.diskConditions.extraMs = 0;
  }

  /** Returns the masters that can still reach each other. */
  async #inflict(loss: (typeof losses)[number]): Promise<readonly number[]> {
    const stage = this.#stage;
    if (loss === "all masters restart") {
      stage.stop(...this.#all);
      await this.#startAll();
      return this.#all;
    }
    const leader = this.#leaderAmong(this.#all) ?? 1;
    if (loss === "the leader stops") stage.stop(leader);
    else stage.cutOff(leader);
    return this.#all.filter((one) => one !== leader);
  }

  async #startAll(): Promise<void> {
    const stage = this.#stage;
    stage.start(...this.#all);
    await stage.until("all masters run", startMsMax, () =>
      stage.parts.masters.every((master) => master.standing() !== undefined),
    );
  }

  /** Only a master with a faster disk may follow the first leader. */
  async #expectLeader(connected: readonly number[]): Promise<void> {
    const stage = this.#stage;
    let leader = await this.#elected(connected);
    for (const endMs = stage.nowMs + keptMs; stage.nowMs < endMs;) {
      const { term } = stage.machine(leader).standing() ?? {};
      stage.write(leader);
      await stage.pass(writeEveryMs);
      const now = stage.machine(leader).standing();
      if (now?.role === "leader" && now.term === term) continue;
      const next = await this.#elected(connected);
      const isFaster = this.#syncMsOf(next) < this.#syncMsOf(leader);
      stage.expect(isFaster, `${leader} stays the leader, not ${next}, with ${this.#conditions}`);
      stage.parts.coverage.count("slow disks: a faster master takes over");
      leader = next;
    }
  }

  async #elected(connected: readonly number[]): Promise<number> {
    const stage = this.#stage;
    const syncMs = Math.max(...connected.map((one) => this.#syncMsOf(one)));
    const unitMs = 1000 + syncMs + stage.parts.network.conditions.extraDelayMs;
    const startMs = stage.nowMs;
    // A candidacy that has begun earlier is not checked.
    this.#candidateSinceMs = new Map(connected.map((one) => [one, -Infinity]));
    await stage.until(
      `a majority elects a leader, with ${this.#conditions},`,
      electionFactorMax * unitMs,
      () => {
        for (const one of connected) this.#checkCandidate(one);
        return this.#leaderAmong(connected) !== undefined;
      },
    );
    const factor = Math.ceil((stage.nowMs - startMs) / unitMs);
    if (factor > 0) stage.parts.coverage.count(`slow disks: elected within factor ${factor}`);
    return this.#leaderAmong(connected) ?? 0;
  }

  /** A candidate requests no votes before its own one is on disk. */
  #checkCandidate(number: number): void {
    const stage = this.#stage;
    const { role } = stage.machine(number).standing() ?? {};
    const sinceMs = this.#candidateSinceMs.get(number);
    if (role === "candidate") this.#candidateSinceMs.set(number, sinceMs ?? stage.nowMs);
    else this.#candidateSinceMs.delete(number);
    if (role !== "preCandidate" || sinceMs === undefined) return;
    const hasWaited = stage.nowMs - sinceMs >= 0.9 * this.#syncMsOf(number);
    stage.expect(hasWaited, `${number} waits for its own vote, with ${this.#conditions}`);
  }

  /** A leader counts once it has committed an entry. */
  #leaderAmong(numbers: readonly number[]): number | undefined {
    return numbers.find((one) => this.#stage.machine(one).member?.controlPlane.leader().isSelf);
  }

  #syncMsOf(number: number): number {
    return this.#stage.machine(number).diskConditions.extraMs;
  }

  get #conditions(): string {
    const syncs = this.#all.map((one) => Math.round(this.#syncMsOf(one))).join(", ");
    const delayMs = Math.round(this.#stage.parts.network.conditions.extraDelayMs);
    return `syncs of ${syncs} ms and a delay of ${delayMs} ms`;
  }
}
