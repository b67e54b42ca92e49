/** Checks each deletion by a policy against its own history of the index. */
import type { IndexRecord } from "../../../src/common/model/model.js";
import { minuteMs } from "../snapshots/config.js";
import { hourMs } from "./config.js";
import type { Ledger } from "./ledger.js";
import type { Entry, LifecycleScene } from "./scene.js";
import { dueMsOf, mayBeMet, type TakenStep } from "./step-checker.js";

interface History {
  readonly hasSnapshot?: boolean;
  /** Time at which the entry into the present state was due. */
  readonly dueMs?: number;
  /** Jump of the clock during the commit of that entry, unless an announcement has followed. */
  readonly jumpMs?: number;
  /** Time at which an operator last attached, changed or resumed the policy. */
  readonly changedAtMs?: number;
  readonly announcedAtMs?: number;
}

const latenessMsMax = 10 * minuteMs;

export class DeletionChecker {
  /** The indices that were ever deleted. Restored masters can list one whose files are purged. */
  readonly deletedUuids: Set<string> = new Set<string>();
  readonly #scene: LifecycleScene;
  readonly #ledger: Ledger;
  /** By index UUID. */
  #histories = new Map<string, History>();

  constructor(scene: LifecycleScene, ledger: Ledger) {
    this.#scene = scene;
    this.#ledger = ledger;
  }

  /** Returns a function that reverts the histories, for masters that return to this moment. */
  save(): () => void {
    const saved = new Map(this.#histories);
    return () => {
      this.#histories = new Map(saved);
    };
  }

  onEntry({ command, changes, atMs }: Entry): void {
    for (const change of changes) {
      if (change.kind !== "index") continue;
      const { before, after } = change;
      if (after === undefined) this.deletedUuids.add(before?.uuid ?? "");
      else if (command.kind === "lifecycle.remove") this.#histories.delete(after.uuid);
      else if (/^lifecycle.(add|change|retry)/.test(command.kind)) {
        this.#update(after, { changedAtMs: atMs });
      } else if (before === undefined && /undelete|restore|adopt/.test(command.kind)) {
        this.#ledger.revive(after);
        const runs = after.lifecycle !== undefined && !after.lifecycle.paused;
        this.#scene.findings.expect(!runs, "paused", () => `${after.name} returns without a pause`);
      }
    }
  }

  onStep(taken: TakenStep): void {
    const { step, index, state, atMs, proposedAtMs } = taken;
    if (step.kind === "snapshot") this.#update(index, { hasSnapshot: true });
    if (step.kind === "announce") this.#update(index, { announcedAtMs: atMs, jumpMs: 0 });
    if (step.kind === "delete") this.#checkDeletion(taken);
    if (step.kind !== "transition") return;
    const times = state.transitions
      .filter(({ to, condition }) => to === step.to && mayBeMet(taken, condition))
      .map(({ condition }) => dueMsOf(taken, condition) ?? proposedAtMs);
    // A jump of the clock during the commit does not make a timely decision late.
    const jumpMs = atMs - proposedAtMs > minuteMs ? atMs - proposedAtMs : 0;
    this.#update(index, { dueMs: Math.max(...times), jumpMs });
  }

  #checkDeletion(taken: TakenStep): void {
    const { findings, coverage } = this.#scene;
    const { index, after } = taken;
    const { name, uuid, settings, shards } = index;
    const history = this.#histories.get(uuid) ?? {};
    const hasCopy = shards.some(({ copies }) => copies.some(({ state }) => state === "STARTED"));
    const isKept = after.tombstones.get(uuid)?.kept !== undefined;
    findings.expect(isKept || !hasCopy, "tombstone", () => `${name} cannot be undeleted`);
    const isBlocked = settings.custom["index.blocks.delete"] === "true";
    findings.expect(!isBlocked, "delete block", () => `${name} is deleted`);
    this.#checkTime(taken, history);
    this.#scene.checkHold(name);
    if (history.hasSnapshot !== true) return;
    coverage.count("deletion: with a snapshot");
    this.#ledger.checkArchive(index);
  }

  #checkTime({ index, policy, proposedAtMs }: TakenStep, history: History): void {
    const { findings, coverage } = this.#scene;
    const { dueMs = 0, jumpMs = 0, announcedAtMs = 0 } = history;
    const changedAtMs = Math.max(policy.updatedAtMs, history.changedAtMs ?? 0);
    const isLate = proposedAtMs - jumpMs - dueMs > latenessMsMax || dueMs < changedAtMs;
    coverage.count(isLate ? "deletion: late" : "deletion: on time");
    if (!isLate) return;
    const ageMs = proposedAtMs - announcedAtMs;
    if (announcedAtMs < changedAtMs) findings.add("late", `${index.name} has no announcement`);
    const isTimely = ageMs >= hourMs && ageMs - jumpMs <= hourMs + latenessMsMax;
    findings.expect(isTimely, "late", () => `${index.name} was announced ${ageMs} ms ago`);
  }

  #update({ uuid }: IndexRecord, change: History): void {
    this.#histories.set(uuid, { ...this.#histories.get(uuid), ...change });
  }
}
