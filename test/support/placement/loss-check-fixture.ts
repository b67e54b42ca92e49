/** The leader's hourly check, which simulates the loss of each node and zone. In virtual time. */
import { LossChecks, lossFindings } from "../../../src/api/findings/loss-risks.js";
import type { WhatIfRunner } from "../../../src/api/deps.js";
import type { Finding } from "../../../src/base/finding.js";
import type { LeaderQueries } from "../../../src/data-nodes/controller.js";
import { inlineWhatIf } from "../api/inline-what-if.js";
import { silentLogger } from "../cluster/silent-logger.js";
import { VirtualClock } from "../virtual-clock.js";
import { FakeControlPlane } from "../fake-control-plane.js";

export const hourMs = 3_600_000;

export class LossCheckFixture {
  readonly clock: VirtualClock = VirtualClock.repeatable(1_000_000);
  readonly plane: FakeControlPlane = FakeControlPlane.withInvariantChecks();
  readonly checks: LossChecks;
  /** Errors logged by `checks`, or thrown by its first `tick`. */
  readonly errors: unknown[] = [];
  checksCount = 0;
  /** Performs one check in this thread. Tests replace this function to inject failures. */
  run: WhatIfRunner["losses"] = (input, signal) => inlineWhatIf.losses(input, signal);

  constructor(leaderQueries: Pick<LeaderQueries, "view" | "leaderStats">) {
    const losses: WhatIfRunner["losses"] = (input, signal) => {
      this.checksCount += 1;
      return this.run(input, signal);
    };
    const log = { ...silentLogger, error: (fields: unknown) => void this.errors.push(fields) };
    const { plane: controlPlane, clock } = this;
    this.checks = new LossChecks({ controlPlane, clock, log, leaderQueries, whatIf: { losses } });
    this.plane.setLeading(true);
    this.checks.tick().catch((error: unknown) => this.errors.push(error));
  }

  /** Advances the clock, runs a check if one is due, and returns the warnings for operators. */
  async findingsAfter(elapsedMs: number): Promise<Finding[]> {
    this.clock.stall(elapsedMs);
    await this.checks.tick();
    return lossFindings(this.checks.result);
  }
}
