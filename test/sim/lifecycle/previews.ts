/** Compares the steps of each index with the first preview in which no step depends on a size. */
import type { LifecycleStepInfo__Output } from "../../../src/common/generated/quidditch/master/LifecycleStepInfo.js";
import type { LifecycleScene } from "./scene.js";
import type { TakenStep } from "./step-checker.js";

interface Preview {
  readonly steps: LifecycleStepInfo__Output[];
  /** The largest delay of an earlier step, which later ages can inherit. */
  delayMs: number;
  /** True if the data nodes have work before the next step. */
  awaitsWork: boolean;
}

const startMsMax = 2000;
/** A preview assumes that moves, snapshots and proofs take no time. */
const workMsMax = 15_000;

export class Previews {
  readonly #scene: LifecycleScene;
  /** By index UUID. */
  readonly #previews = new Map<string, Preview>();

  constructor(scene: LifecycleScene) {
    this.#scene = scene;
  }

  async read(): Promise<void> {
    const scene = this.#scene;
    if (scene.indices.every(({ uuid }) => this.#previews.has(uuid))) return;
    const { state } = scene;
    const { indices } = await scene.insist("ExplainLifecycle", {});
    if (scene.state !== state) return;
    for (const { index_uuid: uuid, timeline: steps } of indices) {
      const isCertain = steps.every((step) => step.condition + step.earlier_if === "");
      if (!isCertain || this.#previews.has(uuid)) continue;
      scene.note(`  ${uuid}: ${steps.map((one) => `${one.action} ${one.at_ms}`).join(", ")}`);
      this.#previews.set(uuid, { steps, delayMs: 0, awaitsWork: false });
    }
  }

  onStep({ index, next, state, step, action, atMs, proposedAtMs }: TakenStep): void {
    const { findings, coverage } = this.#scene;
    const preview = this.#previews.get(index.uuid);
    if (preview === undefined) return;
    if (["blockWrites", "beginSnapshot", "prove"].includes(step.kind)) {
      preview.awaitsWork = true;
      return;
    }
    const { action: kind, state: name, at_ms: plannedMs = 0 } = preview.steps.shift() ?? {};
    const taken = `${action?.kind ?? step.kind} in ${next?.lifecycle?.state ?? state.name}`;
    const planned = `${kind} in ${name}`;
    findings.expect(taken === planned, "preview", () => `${index.name}: ${taken}, not ${planned}`);
    const lateMs = proposedAtMs - plannedMs;
    const lateMsMax = preview.delayMs + (preview.awaitsWork ? workMsMax : startMsMax);
    const isOnTime = atMs >= plannedMs && lateMs <= lateMsMax;
    findings.expect(isOnTime, "preview", () => `${index.name}: ${taken} is ${lateMs} ms late`);
    preview.delayMs = Math.max(preview.delayMs, atMs - plannedMs);
    preview.awaitsWork = kind === "allocation";
    coverage.count(`previewed: ${kind}`);
  }

  /** Checks that no step is outstanding, and ends the comparison. */
  close(): void {
    const { findings, clusterMs } = this.#scene;
    for (const [uuid, { steps, delayMs }] of this.#previews) {
      const missed = steps.find(({ at_ms: atMs = 0 }) => atMs + delayMs + workMsMax < clusterMs);
      findings.expect(!missed, "preview", () => `${uuid} has missed ${missed?.action}`);
    }
    this.#previews.clear();
  }
}
