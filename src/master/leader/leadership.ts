/**
 * Prevents a deposed leader from proposing commands, and from sending requests (to create, update
 * or delete a copy) to data nodes.
 */
import type { Clock } from "../../common/base/clock.js";
import { crashLaterIfAssertion } from "../../common/base/crash-later.js";
import type { ControlPlane } from "../cluster/control-plane.js";
import { limits } from "./limits.js";
import type { Logger } from "../../common/base/log.js";
import { MasterError } from "../../common/base/errors.js";
import type { Command } from "../state/commands.js";
import type { CommandResult } from "../state/outcome.js";

export interface FenceDeps extends Omit<ProposerDeps, "log"> {
  /** If the process pauses for longer than this, another leader may have been elected. */
  readonly gapMs: number;
  /** Called when requests may be sent again. */
  readonly onConfirmed: () => void;
}

/**
 * Stops all requests after a pause in which another leader may have been elected, until a quorum
 * confirms that this member still leads.
 */
export class LeadershipFence {
  readonly #deps: FenceDeps;
  #tickedAtMs: number;
  #confirming = false;

  constructor(deps: FenceDeps) {
    this.#deps = deps;
    this.#tickedAtMs = deps.clock.monotonicMs();
  }

  /** Detects pauses of the process, and must be called regularly. */
  tick(): void {
    const nowMs = this.#deps.clock.monotonicMs();
    if (nowMs - this.#tickedAtMs > this.#deps.gapMs) this.suspend();
    this.#tickedAtMs = nowMs;
  }

  maySend(): boolean {
    const pausedMs = this.#deps.clock.monotonicMs() - this.#tickedAtMs;
    if (pausedMs > this.#deps.gapMs) this.suspend();
    return !this.#confirming && !this.#deps.signal.aborted;
  }

  /** Stops all requests until a quorum has confirmed this leader. */
  suspend(): void {
    if (this.#confirming || this.#deps.signal.aborted) return;
    this.#confirming = true;
    this.#confirmWithRetries();
  }

  /**
   * Returns true if a quorum confirms this leader within `confirmBudgetMs`. Callers must get this
   * confirmation before they send an irreversible request.
   */
  async confirmNow(): Promise<boolean> {
    const { controlPlane, clock, epoch, signal } = this.#deps;
    const options = { deadlineMs: clock.monotonicMs() + limits.confirmBudgetMs, signal };
    try {
      return await controlPlane.confirmLeadership(epoch, options);
    } catch (thrown) {
      crashLaterIfAssertion(thrown, clock);
      return false;
    }
  }

  #confirmWithRetries(): void {
    const { clock, signal, onConfirmed } = this.#deps;
    const settle = (confirmed: boolean): void => {
      if (signal.aborted) return;
      if (confirmed) {
        this.#confirming = false;
        onConfirmed();
      } else {
        clock.after(limits.confirmRetryMs, () => {
          if (!signal.aborted) this.#confirmWithRetries();
        });
      }
    };
    this.confirmNow().then(settle, (thrown: unknown) => {
      crashLaterIfAssertion(thrown, clock);
      settle(false);
    });
  }
}

interface ProposerDeps {
  readonly controlPlane: ControlPlane;
  readonly clock: Clock;
  readonly epoch: number;
  readonly signal: AbortSignal;
  readonly log: Logger;
}

/**
 * Proposes the commands of one leader. Failed proposals are logged but not repeated, because the
 * callers check the state again.
 */
export class Proposer {
  readonly #deps: ProposerDeps;

  constructor(deps: ProposerDeps) {
    this.#deps = deps;
  }

  /**
   * Returns the result after the command was applied. Undefined if the result is unknown, or if
   * this member no longer leads.
   */
  async propose(command: Command): Promise<CommandResult | undefined> {
    const { controlPlane, clock, epoch, signal, log } = this.#deps;
    if (signal.aborted) return undefined;
    const deadlineMs = clock.monotonicMs() + limits.proposeBudgetMs;
    try {
      const options = { deadlineMs, signal, epoch, origin: "controller" };
      const { result } = await controlPlane.propose(command, options);
      if (!result.ok) {
        const { code, message } = result;
        log.debug(
          { event: "command-rejected", command: command.kind, code, message },
          "command rejected",
        );
      }
      return result;
    } catch (thrown) {
      crashLaterIfAssertion(thrown, clock);
      const { code, message } = MasterError.from(thrown);
      log.warn(
        { event: "proposal-failed", command: command.kind, code, message },
        "proposal failed",
      );
      return undefined;
    }
  }

  /** Like {@link propose}, for callers that do not wait. */
  submit(command: Command, onSettled: (result: CommandResult | undefined) => void): void {
    this.propose(command).then(onSettled, (thrown: unknown) => {
      crashLaterIfAssertion(thrown, this.#deps.clock);
      onSettled(undefined);
    });
  }
}
