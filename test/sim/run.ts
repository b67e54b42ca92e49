/** The parts of a run that all modes share: violations, coverage, the timeline and the outcome. */
import type { Outcome } from "./mode.js";
import { Coverage, Findings } from "./violation.js";

export abstract class Run {
  readonly coverage: Coverage = new Coverage();
  readonly timeline: string[] = [];
  readonly findings: Findings = new Findings(
    () => this.nowMs,
    () => this.onFailed?.(),
  );

  /** Virtual time since the start of the run. */
  abstract get nowMs(): number;

  /** Called at the first violation. */
  protected onFailed?(): void;

  /** Adds a line to the timeline that `--seed` prints. */
  note(text: string): void {
    this.timeline.push(`${(this.nowMs / 1000).toFixed(3)} ${text}`);
  }

  protected outcomeWith(traceHash: string, eventsCount: number): Outcome {
    return {
      violation: this.findings.first,
      traceHash,
      simulatedMs: this.nowMs,
      eventsCount,
      counts: this.coverage.counts,
      timeline: this.timeline,
    };
  }
}
