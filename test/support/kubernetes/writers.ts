/**
 * Clients that create and delete indices on every master while a test injects faults. A final check
 * requires that acknowledged writes are present and rejected ones are absent. No deleted index may
 * reappear, which would happen if a creation were written twice.
 */
import { MasterError, type ErrorCode } from "../../../src/base/errors.js";
import { indexCreate } from "../state/commands.js";
import type { KubernetesCluster } from "./kubernetes-cluster.js";

/** State of an index, as far as the clients know. */
type Known = "there" | "gone" | "unsure";

/** Errors with an unknown outcome. All others guarantee that nothing was proposed. */
const unsure: ReadonlySet<ErrorCode> = new Set<ErrorCode>(["leader_lost", "deadline"]);
const budgetMs = 8000;
const pauseMs = 250;
const lanesCount = 2;

export class Writers {
  readonly #cluster: KubernetesCluster;
  readonly #known = new Map<string, Known>();
  readonly #lanes: Promise<void>[];
  #isOver = false;
  #lastMs: number;
  /** Number of writes by outcome: `done`, or the error code. */
  readonly counts: Map<string, number> = new Map<string, number>();
  /** The longest time in which no write was acknowledged. */
  longestGapMs = 0;

  private constructor(cluster: KubernetesCluster) {
    this.#cluster = cluster;
    this.#lastMs = cluster.world.clock.monotonicMs();
    this.#lanes = cluster.places.flatMap((at) =>
      Array.from({ length: lanesCount }, (_, lane) => this.#write(at, lane)),
    );
  }

  /** Waits for a leader, then lets clients write until {@link finish}. */
  static async start(cluster: KubernetesCluster): Promise<Writers> {
    await cluster.leader();
    return new Writers(cluster);
  }

  /** Stops the writes, waits until all masters agree, and checks the state. */
  async finish(): Promise<void> {
    await this.pause();
    const cluster = this.#cluster;
    await cluster.agreement();
    const first = cluster.places.find((at) => cluster.isRunning(at)) ?? 0;
    const read = cluster.plane(first).read("linearizable", { budgetMs });
    const { indices } = (await cluster.settle(read)).state;
    const wrong = [...this.#known].filter(
      ([name, known]) => known !== "unsure" && indices.has(name) !== (known === "there"),
    );
    if (wrong.length === 0) return;
    const texts = wrong.slice(0, 5).map(([name, known]) => `${name} should be ${known}`);
    throw new Error(`${String(wrong.length)} writes went wrong: ${texts.join(", ")}`);
  }

  /** Stops the writes, and waits for their responses. */
  async pause(): Promise<void> {
    this.#isOver = true;
    await this.#cluster.settle(Promise.all(this.#lanes));
  }

  /** Number of acknowledged writes. */
  get doneCount(): number {
    return this.counts.get("done") ?? 0;
  }

  async #write(at: number, lane: number): Promise<void> {
    for (let no = 0; !this.#isOver; no += 1) {
      const name = `i-${String(at)}-${String(lane)}-${String(no)}`;
      const created = await this.#propose(at, { name, wanted: "there" });
      if (created && no % 3 === 0) await this.#propose(at, { name, wanted: "gone" });
      await new Promise<void>((resolve) => {
        this.#cluster.world.clock.after(pauseMs, resolve);
      });
    }
  }

  /** Returns true if the proposal was acknowledged. */
  async #propose(
    at: number,
    { name, wanted }: { readonly name: string; readonly wanted: "there" | "gone" },
  ): Promise<boolean> {
    if (!this.#cluster.isRunning(at)) return false;
    const before = this.#known.get(name) ?? "gone";
    this.#known.set(name, "unsure");
    const command =
      wanted === "there" ? indexCreate(name) : ({ kind: "index.delete", name } as const);
    try {
      const done = await this.#cluster.propose(at, command);
      if (done === undefined) return false;
      const { result } = done;
      if (!result.ok) throw new Error(`${command.kind} ${name}: ${result.code}`);
    } catch (thrown) {
      const { code } = MasterError.from(thrown);
      if (code === "internal") throw thrown;
      this.#count(code);
      if (!unsure.has(code)) this.#known.set(name, before);
      return false;
    }
    this.#known.set(name, wanted);
    this.#count("done");
    const nowMs = this.#cluster.world.clock.monotonicMs();
    this.longestGapMs = Math.max(this.longestGapMs, nowMs - this.#lastMs);
    this.#lastMs = nowMs;
    return true;
  }

  #count(how: string): void {
    this.counts.set(how, (this.counts.get(how) ?? 0) + 1);
  }
}
