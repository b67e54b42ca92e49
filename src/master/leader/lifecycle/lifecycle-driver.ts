/**
 * Carries out the lifecycle policies while this member leads. It checks an index only after an
 * event that can end its wait, so an idle leader does no work per index.
 *
 * Invariant: each managed index is due for a check, has one open proposal, or has a recorded wait.
 * The records of the indices hold all progress, so a new leader simply checks each index once.
 */
import { crashLaterIfAssertion } from "../../../common/base/crash-later.js";
import type { ReportedStats } from "../../placement/view/leader-stats.js";
import type { Change } from "../../state/changes.js";
import { factsOf } from "../../state/lifecycle/facts.js";
import { nextStep } from "../../state/lifecycle/next-step.js";
import type { IndexSizes } from "../../state/lifecycle/timeline.js";
import type { Wait, WaitCause } from "../../state/lifecycle/wait.js";
import { firstReportWait, rejectionWait } from "../../state/lifecycle/waits.js";
import type { IndexRecord } from "../../../common/model/model.js";
import { policyOf } from "../../state/policies/position.js";
import type { NodeTracker } from "../health/node-tracker.js";
import type { Session } from "../session.js";
import type { Archives } from "../snapshots/archives.js";
import type { LeaderLifecycle, LifecycleHealth, WaitingIndex } from "./leader-lifecycle.js";
import { limits } from "./limits.js";
import { type PlannedStep, proposeStep, type StepOutcome } from "./propose-step.js";
import { SizeWatcher } from "./size-watcher.js";
import { WaitTable } from "./wait-table.js";

/** No state has this version, so an index with it is in every round. */
const everyRound = -1;
/** Waits that can end without a change of the state. */
const everyRoundCauses: ReadonlySet<WaitCause> = new Set(["snapshot", "proof", "first_report"]);

export class LifecycleDriver implements LeaderLifecycle {
  readonly #session: Session;
  readonly #archives: Archives;
  readonly #sizes: SizeWatcher;
  readonly #waits: WaitTable;
  /** The name of the policy, by the name of each managed index. */
  readonly #policies = new Map<string, string>();
  readonly #due = new Set<string>();
  readonly #proposed = new Set<string>();
  /** Indices whose wait can end without an event, with the state version of their last check. */
  readonly #polled = new Map<string, number>();
  /** The rest of the current round over `#polled`. It never delays the indices in `#due`. */
  readonly #round = new Set<string>();
  /** Nodes whose dangling shards have reached the state at least once. */
  readonly #reported = new WeakSet<NodeTracker>();
  #nextRoundAtMs = -Infinity;
  #nextFullRoundAtMs = -Infinity;

  constructor(session: Session, archives: Archives) {
    this.#session = session;
    this.#archives = archives;
    this.#sizes = new SizeWatcher(session.trackers);
    this.#waits = new WaitTable(session.clock);
    archives.onChange = (name) => {
      this.#due.add(name);
      session.wake();
    };
    for (const index of session.view.state.indices.values()) this.#noteIndex(undefined, index);
  }

  sizesOf(index: IndexRecord): IndexSizes | undefined {
    return this.#sizes.sizesOf(index);
  }

  waitOf(name: string): WaitingIndex | undefined {
    const waiting = this.#due.has(name) ? undefined : this.#waits.get(name);
    return this.#proposed.has(name) && waiting?.wait.isBlocked !== true ? undefined : waiting;
  }

  health(): LifecycleHealth {
    return { managedCount: this.#policies.size, ...this.#waits.health() };
  }

  note(change: Change): void {
    if (change.kind === "index") {
      this.#noteIndex(change.before, change.after);
    } else if (change.kind === "shard") {
      this.#noteShard(change.indexName);
    } else if (change.kind === "settings" || change.kind === "lifecyclePolicy") {
      for (const [name, policy] of this.#policies) {
        if (change.kind === "settings" || policy === change.name) this.#due.add(name);
      }
    }
  }

  noteProbe(tracker: NodeTracker, stats: ReportedStats): void {
    this.#sizes.noteProbe(tracker, stats);
  }

  noteHeartbeat(tracker: NodeTracker, stats: ReportedStats): void {
    this.#sizes.noteHeartbeat(tracker, stats);
  }

  /** @param keys The shards that differ from the previous report of their node. */
  noteReport(keys: Iterable<string>): void {
    if (this.#sizes.isIdle) return;
    for (const key of keys) this.#noteShard(this.#session.view.place(key)?.index.name ?? "");
  }

  /** Must be called regularly, and be followed by `run`. */
  tick(nowMs: number): void {
    if (this.#policies.size === 0) return;
    const { controlPlane } = this.#session;
    for (const name of this.#waits.takeEnded(controlPlane.nowMs())) this.#due.add(name);
    this.#sizes.requestReports(nowMs);
    if (this.#round.size === 0 && nowMs >= this.#nextRoundAtMs) this.#beginRound(nowMs);
    this.#checkSome(this.#round);
  }

  run(): void {
    if (this.#checkSome(this.#due)) this.#session.wake();
  }

  #noteIndex(before: IndexRecord | undefined, after: IndexRecord | undefined): void {
    const staysManaged = after?.lifecycle !== undefined && after.uuid === before?.uuid;
    if (before?.lifecycle !== undefined && !staysManaged) {
      this.#policies.delete(before.name);
      this.#polled.delete(before.name);
      this.#waits.delete(before.name);
      this.#sizes.forget(before.name);
      this.#archives.forget(before.uuid);
    }
    if (after?.lifecycle === undefined) return;
    this.#policies.set(after.name, after.lifecycle.policy);
    this.#due.add(after.name);
  }

  #noteShard(indexName: string): void {
    if (this.#sizes.watches(indexName)) this.#due.add(indexName);
  }

  #beginRound(nowMs: number): void {
    const { version } = this.#session.view.state;
    const isFull = nowMs >= this.#nextFullRoundAtMs;
    if (isFull) this.#nextFullRoundAtMs = nowMs + limits.retryIntervalMs;
    this.#nextRoundAtMs = nowMs + limits.roundGapMs;
    for (const [name, checkedVersion] of this.#polled) {
      if (isFull || checkedVersion !== version) this.#round.add(name);
    }
  }

  /** Returns true if it has stopped only to let other work run. */
  #checkSome(names: Set<string>): boolean {
    if (names.size === 0) return false;
    const { clock } = this.#session;
    const untilMs = clock.monotonicMs() + limits.sliceMs;
    let checksCount = 0;
    for (const name of names) {
      if (this.#proposed.size >= limits.proposalsCountMax) return false;
      if (this.#proposed.has(name)) continue;
      names.delete(name);
      this.#check(name);
      checksCount += 1;
      if (checksCount >= limits.checksCountMax || clock.monotonicMs() > untilMs) return true;
    }
    return false;
  }

  #check(name: string): void {
    const { state } = this.#session.view;
    const index = state.indices.get(name);
    if (index?.lifecycle === undefined) return;
    this.#polled.delete(name);
    this.#sizes.forget(name);
    const next = this.#decide(index);
    if ("wait" in next) this.#wait(index, next.wait, state.version);
    else this.#propose(index, next.step, state.version);
  }

  #decide(index: IndexRecord): { readonly step: PlannedStep } | { readonly wait: Wait } {
    const { view, controlPlane } = this.#session;
    const isProven = this.#archives.isProven(index);
    const facts = factsOf(view.state, index, { sizes: this.sizesOf(index), isProven });
    const decision = nextStep(policyOf(view.state, index), index, facts, controlPlane.nowMs());
    const holderId = decision.kind === "wait" ? undefined : this.#unreportedHolderId(index);
    if (holderId !== undefined) return { wait: firstReportWait(holderId) };
    if (decision.kind === "snapshot" || decision.kind === "proof") {
      return this.#archives.advance(index, decision);
    }
    this.#archives.forget(index.uuid);
    if (decision.kind === "wait") return decision;
    const nodeId = decision.kind === "rollover" ? this.#unreportedNodeId() : undefined;
    return nodeId === undefined ? { step: decision } : { wait: firstReportWait(nodeId) };
  }

  /** After a restore of the masters, a report can reveal a newer record that protects the index. */
  #unreportedHolderId({ shards }: IndexRecord): string | undefined {
    const isUnreported = (nodeId: string): boolean => {
      const tracker = this.#session.trackers.get(nodeId);
      return tracker?.awaitsFirstReport === true && tracker.held === undefined;
    };
    return shards.flatMap(({ copies }) => copies.map(({ nodeId }) => nodeId)).find(isUnreported);
  }

  /**
   * Restored masters can repeat a rollover whose index is still on the nodes. The next index needs
   * another name, so the state must first list the dangling shards of all healthy nodes.
   */
  #unreportedNodeId(): string | undefined {
    for (const tracker of this.#session.trackers.values()) {
      if (this.#reported.has(tracker)) continue;
      if (tracker.awaitsFirstReport) return tracker.nodeId;
      if (tracker.danglingSettled) this.#reported.add(tracker);
    }
    return undefined;
  }

  #wait(index: IndexRecord, wait: Wait, checkedVersion: number): void {
    const { name } = index;
    const { cause, isBlocked, needsSizes } = wait;
    const policy = this.#policies.get(name);
    // The index was deleted or detached during its proposal.
    if (policy === undefined) return;
    this.#waits.set(name, policy, wait);
    if (needsSizes === true) this.#sizes.watch(index);
    if (everyRoundCauses.has(cause)) this.#polled.set(name, everyRound);
    else if (isBlocked || cause === "moves") this.#polled.set(name, checkedVersion);
  }

  #propose(index: IndexRecord, step: PlannedStep, checkedVersion: number): void {
    const { name } = index;
    const { clock, wake } = this.#session;
    const settle = (outcome: StepOutcome): void => {
      this.#proposed.delete(name);
      if (outcome.kind === "rejected") {
        this.#wait(index, rejectionWait("rejected", outcome.message), checkedVersion);
      } else if (outcome.kind === "unknown") {
        if (this.#policies.has(name)) this.#polled.set(name, everyRound);
      } else if (step.kind !== "beginSnapshot") {
        // All attempts at a snapshot count as one wait, so that repeated failures become a finding.
        this.#waits.delete(name);
      }
      if (this.#due.size > 0) wake();
    };
    this.#proposed.add(name);
    proposeStep(this.#session, index, step).then(settle, (thrown: unknown) => {
      crashLaterIfAssertion(thrown, clock);
      settle({ kind: "rejected", message: String(thrown) });
    });
  }
}
