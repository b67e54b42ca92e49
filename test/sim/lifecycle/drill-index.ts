/** The first index of a run, which a drill leads to its deletion. */
import { assertDefined } from "../../../src/common/base/assert.js";
import type { WaitCause } from "../../../src/master/state/lifecycle/wait.js";
import type { IndexRecord } from "../../../src/common/model/model.js";
import { findingsMonitorOf } from "../../support/devnode/simulated-findings.js";
import { hourMs, type Target } from "./config.js";
import { withoutRepository } from "./faults.js";
import { createTarget, putPolicy } from "./operator.js";
import { snapshotAction } from "./policies.js";
import type { LifecycleScene } from "./scene.js";
import type { Stage } from "./stage.js";

interface Retention {
  readonly rollsOver?: boolean;
  readonly archives?: boolean;
  readonly keep?: string;
  /** Adds a state in which an expired index waits for two hours. */
  readonly lingers?: boolean;
  /** Counts the time in the first state, and has another action before the deletion. */
  readonly byStateAge?: boolean;
}

export class DrillIndex {
  readonly target: Target;
  readonly name: string;
  readonly #stage: Stage;
  readonly #scene: LifecycleScene;

  constructor(stage: Stage) {
    this.#stage = stage;
    this.#scene = stage.scene;
    this.target = stage.scene.config.targets[0] ?? "logs";
    this.name = this.target === "logs" ? ".ds-logs-000001" : "app-000001";
  }

  get record(): IndexRecord {
    return assertDefined(this.#scene.state.indices.get(this.name), "the index still exists");
  }

  /** By default, the policy rolls over after a day, and deletes after 30 days. */
  async putPolicy(retention: Retention = {}, name: string = this.target): Promise<void> {
    const { rollsOver = true, archives = false, keep = "30d", lingers = false } = retention;
    const actions = [
      ...(rollsOver ? [{ rollover: { min_index_age: "1d" } }] : []),
      ...(archives ? [snapshotAction] : []),
    ];
    const { byStateAge = false } = retention;
    const conditions = byStateAge ? { min_state_age: keep } : { min_index_age: keep };
    const last = [...(byStateAge ? [{ read_only: {} }] : []), { delete: {} }];
    const expiry = { state_name: lingers ? "cold" : "last", conditions };
    const exit = { state_name: "last", conditions: { min_state_age: "2h" } };
    await putPolicy(this.#scene, name, [
      { name: "hot", actions, transitions: [expiry] },
      ...(lingers ? [{ name: "cold", actions: [], transitions: [exit] }] : []),
      { name: "last", actions: last, transitions: [] },
    ]);
    await this.#scene.wait(200);
  }

  async create(retention?: Retention): Promise<void> {
    await this.putPolicy(retention);
    await createTarget(this.#scene, this.target);
    await this.untilWait("condition");
  }

  async fill(): Promise<void> {
    await this.#scene.until("a write succeeds", () => this.#stage.shipper.write(this.target, 3));
  }

  async update(): Promise<void> {
    await this.#scene.until("an update succeeds", () => this.#stage.shipper.update(this.name));
  }

  /** Creates and fills the index, and runs the actions of its first state. */
  async retire(retention?: Retention): Promise<void> {
    await this.create(retention);
    await this.fill();
    await this.rollOver();
  }

  async rollOver(): Promise<void> {
    this.skipToNextStep();
    await this.#scene.until("the index rolls over", () => this.record.rollovers);
    await this.#scene.wait(200);
    await this.untilWait("condition");
  }

  /** An outage of the repository delays the proof, so that the deletion must be announced. */
  async delayProof(): Promise<void> {
    await withoutRepository(this.#scene, async () => {
      this.skipToNextStep();
      await this.untilWait("proof");
      this.#scene.skip(2 * hourMs);
    });
  }

  /** Leads the index into the hour between its proof and its deletion. */
  async prove(): Promise<void> {
    await this.retire({ archives: true });
    await this.delayProof();
    await this.untilWait("late_deletion");
  }

  skipToNextStep(): void {
    this.#scene.skipToNextStep([this.record]);
  }

  async untilWait(cause: WaitCause): Promise<void> {
    const scene = this.#scene;
    await scene.until(`the wait is ${cause}`, () => scene.waitOf(this.name)?.cause === cause);
  }

  async untilDeleted(): Promise<void> {
    const scene = this.#scene;
    await scene.until("the index is deleted", () => {
      if (!scene.state.indices.has(this.name)) return true;
      this.skipToNextStep();
      return false;
    });
  }

  /** The index must outlast this many hours, in which the leader takes each due step. */
  async expectKept(hoursCount: number): Promise<void> {
    const scene = this.#scene;
    for (let hour = 0; hour < hoursCount; hour++) {
      scene.skip(hourMs);
      await scene.wait(1000);
      await scene.untilIdle();
    }
    const isKept = scene.state.indices.has(this.name);
    scene.findings.expect(isKept, "early", () => `${this.name} is already deleted`);
  }

  expectPaused(): void {
    const isPaused = this.record.lifecycle?.paused === true;
    this.#scene.findings.expect(isPaused, "paused", () => `${this.name} is not paused`);
  }

  async expectFinding(kind: string, subject: string = this.name): Promise<void> {
    const monitor = findingsMonitorOf(this.#scene.cluster);
    const { findings } = await monitor.report(false);
    monitor.close();
    const isListed = findings.some((one) => one.kind === kind && one.subjects.includes(subject));
    this.#scene.findings.expect(isListed, "finding", () => `${kind} lacks ${subject}`);
  }
}
