/** Ends the hold of automatic deletions at its announced time (settings/held-deletions.ts). */
import { dueHoldChange, heldDeletionsKey } from "../../state/settings/held-deletions.js";
import { limits } from "../limits.js";
import type { Session } from "../session.js";

export type HoldKeeperDeps = Pick<Session, "controlPlane" | "view" | "proposer" | "log">;

export class HoldKeeper {
  readonly #deps: HoldKeeperDeps;
  #pausedUntilMs = -Infinity;

  constructor(deps: HoldKeeperDeps) {
    this.#deps = deps;
  }

  run(nowMs: number): void {
    const { controlPlane, view, proposer, log } = this.#deps;
    const changes = dueHoldChange(view.state.settings, controlPlane.nowMs());
    if (changes === undefined || nowMs < this.#pausedUntilMs) return;
    this.#pausedUntilMs = nowMs + limits.proposeBudgetMs;
    proposer.submit({ kind: "cluster.settings", changes }, (result) => {
      if (result?.ok !== true) return;
      this.#pausedUntilMs = -Infinity;
      if (changes[heldDeletionsKey] === null) {
        log.warn({ event: "deletions-released" }, "automatic deletions continue, as announced");
      } else {
        log.warn(
          { event: "deletions-held-again" },
          "the clock has passed the end of the held deletions unnoticed; restarting their wait",
        );
      }
    });
  }
}
