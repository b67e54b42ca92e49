/**
 * Clients that create and delete indices on every master while a test injects faults. `finish`
 * checks that acknowledged writes took effect and rejected ones did not. If a creation was written
 * to the log twice, a deleted index reappears, so `finish` detects that too.
 */
import { MasterError, type ErrorCode } from "../../../src/base/errors.js";
import { pause } from "../../../src/host/pause.js";
import { indexCreate } from "../state/commands.js";
import type { KubernetesCluster } from "./kubernetes-cluster.js";

/** State of an index, as far as the clients know. */
type IndexPresence = "present" | "absent" | "unknown";

/** Errors with an unknown outcome. All others guarantee that nothing was proposed. */
const unknownOutcomeCodes: ReadonlySet<ErrorCode> = new Set<ErrorCode>(["leader_lost", "deadline"]);
const readTimeoutMs = 8000;
const pauseBetweenWritesMs = 250;
const clientsPerMasterCount = 2;

export class Writers {
  readonly #cluster: KubernetesCluster;
  readonly #expected = new Map<string, IndexPresence>();
  readonly #clients: Promise<void>[];
  #isStopped = false;
  #lastAcknowledgedMs: number;
  /** Number of writes by outcome: `done`, or the error code. */
  readonly counts: Map<string, number> = new Map<string, number>();
  /** The longest time in which no write was acknowledged. */
  longestGapMs = 0;

  private constructor(cluster: KubernetesCluster) {
    this.#cluster = cluster;
    this.#lastAcknowledgedMs = cluster.environment.clock.monotonicMs();
    this.#clients = cluster.indexes.flatMap((at) =>
      Array.from({ length: clientsPerMasterCount }, (_, client) => this.#runClient(at, client)),
    );
  }

  /** Waits for a leader, then lets clients write until {@link finish}. */
  static async start(cluster: KubernetesCluster): Promise<Writers> {
    await cluster.leader();
    return new Writers(cluster);
  }

  /** Stops the writes, waits until all masters agree, and checks the state. */
  async finish(): Promise<void> {
    await this.stop();
    const cluster = this.#cluster;
    await cluster.untilAgreed();
    const first = cluster.indexes.find((at) => cluster.isRunning(at)) ?? 0;
    const read = cluster.plane(first).read("linearizable", { budgetMs: readTimeoutMs });
    const { indices } = (await cluster.settle(read)).state;
    const wrong = [...this.#expected].filter(([name, expected]) => {
      const actual = indices.has(name) ? "present" : "absent";
      return expected !== "unknown" && expected !== actual;
    });
    if (wrong.length === 0) return;
    const texts = wrong.slice(0, 5).map(([name, expected]) => `${name} should be ${expected}`);
    throw new Error(`${String(wrong.length)} writes went wrong: ${texts.join(", ")}`);
  }

  /** Stops the writes, and waits for their responses. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#cluster.settle(Promise.all(this.#clients));
  }

  get acknowledgedCount(): number {
    return this.counts.get("done") ?? 0;
  }

  async #runClient(at: number, client: number): Promise<void> {
    for (let sequence = 0; !this.#isStopped; sequence += 1) {
      const name = `i-${String(at)}-${String(client)}-${String(sequence)}`;
      const created = await this.#propose(at, name, "present");
      if (created && sequence % 3 === 0) await this.#propose(at, name, "absent");
      await pause(this.#cluster.environment.clock, pauseBetweenWritesMs);
    }
  }

  /** Returns true if the proposal was acknowledged. */
  async #propose(at: number, name: string, goal: "present" | "absent"): Promise<boolean> {
    if (!this.#cluster.isRunning(at)) return false;
    const before = this.#expected.get(name) ?? "absent";
    this.#expected.set(name, "unknown");
    const command =
      goal === "present" ? indexCreate(name) : ({ kind: "index.delete", name } as const);
    try {
      const proposed = await this.#cluster.propose(at, command);
      if (proposed === undefined) return false;
      const { result } = proposed;
      if (!result.ok) throw new Error(`${command.kind} ${name}: ${result.code}`);
    } catch (thrown) {
      const { code } = MasterError.from(thrown);
      if (code === "internal") throw thrown;
      this.#count(code);
      if (!unknownOutcomeCodes.has(code)) this.#expected.set(name, before);
      return false;
    }
    this.#expected.set(name, goal);
    this.#count("done");
    const nowMs = this.#cluster.environment.clock.monotonicMs();
    this.longestGapMs = Math.max(this.longestGapMs, nowMs - this.#lastAcknowledgedMs);
    this.#lastAcknowledgedMs = nowMs;
    return true;
  }

  #count(outcome: string): void {
    this.counts.set(outcome, (this.counts.get(outcome) ?? 0) + 1);
  }
}
