/**
 * Clients that create and delete indices on every master while a test injects faults. At the end,
 * `stopAndCheck` checks that acknowledged writes took effect and rejected ones did not. Deletions
 * reveal a creation that the masters applied twice, because the deleted index then reappears.
 */
import { MasterError, type ErrorCode } from "../../../src/common/base/errors.js";
import { pause } from "../../../src/common/host/pause.js";
import { indexCreate } from "../state/commands.js";
import type { KubernetesCluster } from "./kubernetes-cluster.js";

/** Expected state of an index. It is `unknown` if the last write may or may not be applied. */
type IndexPresence = "present" | "absent" | "unknown";

/** After these errors, a write may have taken effect. After all others, it has not. */
const unknownOutcomeCodes: ReadonlySet<ErrorCode> = new Set<ErrorCode>(["leader_lost", "deadline"]);
const readTimeoutMs = 8000;
const pauseBetweenWritesMs = 250;
const clientsPerMaster = 2;

export class Writers {
  readonly #cluster: KubernetesCluster;
  readonly #expectedByIndex = new Map<string, IndexPresence>();
  readonly #clientLoops: Promise<void>[];
  #isStopped = false;
  #lastAcknowledgedMs: number;
  /** Number of writes by outcome: `done`, or the error code. */
  readonly countsByOutcome: Map<string, number> = new Map<string, number>();
  /** The longest time in which no write was acknowledged. */
  longestGapMs = 0;

  private constructor(cluster: KubernetesCluster) {
    this.#cluster = cluster;
    this.#lastAcknowledgedMs = cluster.environment.clock.monotonicMs();
    this.#clientLoops = cluster.masterNumbers.flatMap((master) =>
      Array.from({ length: clientsPerMaster }, (_, client) => this.#runClient(master, client)),
    );
  }

  /** Waits for a leader, then lets clients write until {@link stopAndCheck}. */
  static async start(cluster: KubernetesCluster): Promise<Writers> {
    await cluster.leader();
    return new Writers(cluster);
  }

  /** Stops the writes, waits until all masters agree, and checks the state. */
  async stopAndCheck(): Promise<void> {
    await this.stop();
    const cluster = this.#cluster;
    await cluster.untilAgreed();
    const runningMaster = cluster.masterNumbers.find((master) => cluster.isRunning(master)) ?? 0;
    const read = cluster.plane(runningMaster).read("linearizable", { budgetMs: readTimeoutMs });
    const { indices } = (await cluster.settle(read)).state;
    const mismatches = [...this.#expectedByIndex].filter(([name, expected]) => {
      const actual = indices.has(name) ? "present" : "absent";
      return expected !== "unknown" && expected !== actual;
    });
    if (mismatches.length === 0) return;
    const texts = mismatches.slice(0, 5).map(([name, expected]) => `${name} should be ${expected}`);
    throw new Error(`${String(mismatches.length)} writes went wrong: ${texts.join(", ")}`);
  }

  /** Starts no further writes, and waits for the responses to those in progress. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#cluster.settle(Promise.all(this.#clientLoops));
  }

  get acknowledgedCount(): number {
    return this.countsByOutcome.get("done") ?? 0;
  }

  /** Creates indices until it is stopped, and deletes every third one again. */
  async #runClient(master: number, client: number): Promise<void> {
    for (let sequence = 0; !this.#isStopped; sequence += 1) {
      const name = `i-${String(master)}-${String(client)}-${String(sequence)}`;
      const isCreated = await this.#write(master, name, "present");
      if (isCreated && sequence % 3 === 0) await this.#write(master, name, "absent");
      await pause(this.#cluster.environment.clock, pauseBetweenWritesMs);
    }
  }

  /** Creates or deletes the index. Returns true if the master acknowledged the write. */
  async #write(master: number, name: string, goal: "present" | "absent"): Promise<boolean> {
    if (!this.#cluster.isRunning(master)) return false;
    const before = this.#expectedByIndex.get(name) ?? "absent";
    this.#expectedByIndex.set(name, "unknown");
    const command =
      goal === "present" ? indexCreate(name) : ({ kind: "index.delete", name } as const);
    try {
      const response = await this.#cluster.propose(master, command);
      if (response === undefined) return false; // The master was killed before it responded.
      const { result } = response;
      if (!result.ok) throw new Error(`${command.kind} ${name}: ${result.code}`);
    } catch (thrown) {
      const { code } = MasterError.from(thrown);
      if (code === "internal") throw thrown; // Includes the plain Error thrown above.
      this.#countOutcome(code);
      if (!unknownOutcomeCodes.has(code)) this.#expectedByIndex.set(name, before);
      return false;
    }
    this.#expectedByIndex.set(name, goal);
    this.#countOutcome("done");
    const nowMs = this.#cluster.environment.clock.monotonicMs();
    this.longestGapMs = Math.max(this.longestGapMs, nowMs - this.#lastAcknowledgedMs);
    this.#lastAcknowledgedMs = nowMs;
    return true;
  }

  #countOutcome(outcome: string): void {
    this.countsByOutcome.set(outcome, (this.countsByOutcome.get(outcome) ?? 0) + 1);
  }
}
