/** Operators can change a cluster setting for a limited time. The leader proposes its expiry. */
import { nextExpiryMs } from "../../common/model/settings-history.js";
import type { Session } from "./session.js";

export type SettingsExpiryDeps = Pick<
  Session,
  "controlPlane" | "view" | "proposer" | "clock" | "log"
>;

export class SettingsExpiry {
  readonly #deps: SettingsExpiryDeps;
  /**
   * Maps each wall-clock expiry to a monotonic time, which must also have passed, so that a jump of
   * the wall clock does not expire a setting early.
   */
  #dueMs = new Map<number, number>();
  #isProposalPending = false;

  constructor(deps: SettingsExpiryDeps) {
    this.#deps = deps;
    this.noteSettings();
  }

  noteSettings(): void {
    const { view, clock, controlPlane } = this.#deps;
    const wallNowMs = controlPlane.nowMs();
    const times = Object.values(view.state.settingsHistory.expiries).map(({ atMs }) => atMs);
    const nowMs = clock.monotonicMs();
    this.#dueMs = new Map(
      times.map((atMs) => [atMs, this.#dueMs.get(atMs) ?? nowMs + atMs - wallNowMs]),
    );
  }

  run(nowMs: number): void {
    if (this.#isProposalPending || this.#dueMs.size === 0) return;
    const { view, controlPlane, proposer, log } = this.#deps;
    const { settingsHistory } = view.state;
    const untilMs = nextExpiryMs(settingsHistory);
    if (nowMs < (this.#dueMs.get(untilMs) ?? Infinity) || controlPlane.nowMs() < untilMs) return;
    const due = Object.entries(settingsHistory.expiries).filter(([, one]) => one.atMs === untilMs);
    const keys = due.map(([key]) => key).join(" ");
    log.info({ event: "cluster-settings-expired", keys }, "cluster settings have expired");
    this.#isProposalPending = true;
    proposer.submit({ kind: "cluster.expireSettings", untilMs }, () => {
      this.#isProposalPending = false;
    });
  }
}
