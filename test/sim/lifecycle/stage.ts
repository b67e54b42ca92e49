/** Connects the cluster of a run to its client and its checkers. */
import { openCluster } from "../controller-run.js";
import type { LifecycleConfig } from "./config.js";
import { DeletionChecker } from "./deletion-checker.js";
import { Ledger } from "./ledger.js";
import { Previews } from "./previews.js";
import { type Entry, LifecycleScene } from "./scene.js";
import { Shipper } from "./shipper.js";
import { checkStep, checkStream, takenStepOf } from "./step-checker.js";

export interface Stage {
  readonly scene: LifecycleScene;
  readonly shipper: Shipper;
  readonly ledger: Ledger;
  readonly deletions: DeletionChecker;
  readonly previews: Previews;
}

export async function openStage(seed: number, config: LifecycleConfig): Promise<Stage> {
  const scene = new LifecycleScene(await openCluster(seed), config, seed);
  const ledger = new Ledger(scene);
  const stage = {
    scene,
    ledger,
    shipper: new Shipper(scene),
    deletions: new DeletionChecker(scene, ledger),
    previews: new Previews(scene),
  };
  scene.onEntry((entry) => {
    checkEntry(stage, entry);
  });
  return stage;
}

/** Returns a function that restores the masters from a backup of this moment. */
export function backUp({ scene, ledger, deletions }: Stage): () => Promise<void> {
  const { state } = scene;
  const revert = deletions.save();
  return async () => {
    for (const index of state.indices.values()) ledger.revive(index);
    revert();
    await scene.restoreMasters(state);
    checkStream(scene.findings, scene.indices);
  };
}

function checkEntry({ scene, deletions, previews }: Stage, entry: Entry): void {
  const { findings, coverage } = scene;
  const { kind } = entry.command;
  coverage.count(`command: ${kind}`);
  const names = entry.changes.flatMap((change) => (change.kind === "index" ? change.name : []));
  if (names.length === 0) return;
  checkStream(findings, scene.indices);
  deletions.onEntry(entry);
  const taken = takenStepOf(entry);
  const name = taken ? (taken.action?.kind ?? taken.step.kind) : kind;
  scene.note(`  ${names.join()}: ${name} ${taken?.next?.lifecycle?.state ?? ""}`);
  if (taken === undefined) return;
  coverage.count(`step: ${name}`);
  checkStep(findings, taken);
  deletions.onStep(taken);
  previews.onStep(taken);
}
