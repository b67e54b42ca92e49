/**
 * Maintains intents: requests of operators for a node, such as a drain or a restart. The leader
 * records the copies and bytes on the node when an intent begins, so that progress can be shown,
 * and removes expired intents. The placement rules decide how intents affect copies.
 */
import type { NodeIntent } from "../../../common/model/model.js";
import type { Command } from "../../state/commands.js";
import { limits } from "../limits.js";
import type { Session } from "../session.js";

export type IntentKeeperDeps = Pick<
  Session,
  "epoch" | "controlPlane" | "view" | "trackers" | "sizes" | "proposer" | "clock" | "log"
>;

interface Expiry {
  readonly expiresAtMs: number;
  /** Expiry on the monotonic clock, calculated when this leader first saw the intent. */
  readonly dueAtMs: number;
}

export class IntentKeeper {
  readonly #deps: IntentKeeperDeps;
  /**
   * Intents for which the copies and bytes at the start are not recorded yet, with the monotonic
   * time at which this leader first saw each.
   */
  readonly #unrecorded = new Map<string, number>();
  /**
   * Expiries use the monotonic clock, so that a jump of the system time does not end an intent
   * early.
   */
  readonly #expiries = new Map<string, Expiry>();
  #nextDueAtMs = Infinity;
  readonly #proposed = new Set<string>();

  constructor(deps: IntentKeeperDeps) {
    this.#deps = deps;
    // Uses the earlier time, because `controlPlane.nowMs()` can be too late if the clock of an
    // earlier leader was ahead.
    const timeMs = Math.min(deps.clock.wallMs(), deps.controlPlane.nowMs());
    for (const [key, intent] of deps.view.state.intents.entries()) {
      this.noteIntent(key, intent, timeMs);
    }
  }

  /**
   * Tracks a changed intent (undefined if it was removed), and schedules its expiry relative to the
   * current wall-clock time `timeMs`.
   */
  noteIntent(
    key: string,
    intent: NodeIntent | undefined,
    timeMs: number = this.#deps.controlPlane.nowMs(),
  ): void {
    const nowMs = this.#deps.clock.monotonicMs();
    if (intent === undefined || intent.copiesAtStart >= 0) this.#unrecorded.delete(key);
    else if (!this.#unrecorded.has(key)) this.#unrecorded.set(key, nowMs);
    const { expiresAtMs = 0, sinceMs = 0 } = intent ?? {};
    if (this.#expiries.get(key)?.expiresAtMs === expiresAtMs) return;
    this.#expiries.delete(key);
    if (expiresAtMs === 0) return;
    // The wait never exceeds the full duration of the intent, even if `timeMs` is too early.
    const dueAtMs = nowMs + Math.min(expiresAtMs - timeMs, expiresAtMs - sinceMs);
    this.#expiries.set(key, { expiresAtMs, dueAtMs });
    this.#nextDueAtMs = Math.min(this.#nextDueAtMs, dueAtMs);
  }

  run(nowMs: number): void {
    for (const [key, sinceMs] of this.#unrecorded) this.#recordStart(key, nowMs - sinceMs);
    if (nowMs >= this.#nextDueAtMs) this.#clearExpired(nowMs);
  }

  #recordStart(key: string, waitedMs: number): void {
    const { epoch, view, trackers, sizes } = this.#deps;
    const intent = view.state.intents.get(key);
    if (intent === undefined) return;
    const { nodeId, kind } = intent;
    // Shard sizes are unknown until the first report of the node.
    const awaitsReport = trackers.get(nodeId)?.awaitsFirstReport === true;
    if (awaitsReport && waitedMs < limits.intentNoteWaitMs) return;
    const { held } = view.load(nodeId);
    let bytes = 0;
    for (const shard of held) bytes += sizes.of(shard);
    const copies = held.size;
    this.#propose(key, { kind: "node.intentNoted", epoch, nodeId, intent: kind, copies, bytes });
  }

  #clearExpired(nowMs: number): void {
    const { epoch, view, controlPlane, log } = this.#deps;
    const timeMs = controlPlane.nowMs();
    this.#nextDueAtMs = Infinity;
    for (const [key, { expiresAtMs, dueAtMs }] of this.#expiries) {
      // `#nextDueAtMs` includes intents that are already due, so that the next run proposes their
      // removal again if the command is lost.
      this.#nextDueAtMs = Math.min(this.#nextDueAtMs, dueAtMs);
      const intent = view.state.intents.get(key);
      // The wall-clock expiry must have passed too, because the state machine compares it with the
      // timestamp of the command. The two clocks disagree if the system time was set back.
      const isExpired = dueAtMs <= nowMs && expiresAtMs <= timeMs;
      if (intent === undefined || !isExpired || this.#proposed.has(key)) continue;
      const { nodeId, kind, owner, reason } = intent;
      log.info({ event: "intent-expired", nodeId, intent: kind, owner, reason }, "intent expired");
      const command = { kind: "node.intentClear", nodeId, intent: kind, epoch } as const;
      this.#propose(key, { ...command, onlyExpired: true });
    }
  }

  #propose(key: string, command: Command): void {
    if (this.#proposed.has(key) || this.#proposed.size >= limits.intentProposalsCountMax) return;
    this.#proposed.add(key);
    this.#deps.proposer.submit(command, () => this.#proposed.delete(key));
  }
}
