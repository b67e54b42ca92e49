/** Runs the leader's hourly simulation of the loss of each node and zone, in virtual time. */
import { LossChecks, lossFindings } from "../../../src/master/api/findings/loss-risks.js";
import type { WhatIfRunner } from "../../../src/master/api/deps.js";
import type { Finding } from "../../../src/common/base/finding.js";
import type { LeaderQueries } from "../../../src/master/leader/controller.js";
import { inlineWhatIf } from "../api/inline-what-if.js";
import { silentLogger } from "../cluster/silent-logger.js";
import { VirtualClock } from "../virtual-clock.js";
import { FakeControlPlane } from "../fake-control-plane.js";

export const hourMs = 3_600_000;

export class LossCheckFixture {
  readonly clock: VirtualClock = VirtualClock.repeatable(1_000_000); // Start time in ms.
  readonly plane: FakeControlPlane = FakeControlPlane.withInvariantChecks();
  readonly scheduler: LossChecks;
  /** Errors logged by `scheduler`, or thrown by its first `tick`. */
  readonly errors: unknown[] = [];
  checksCount = 0;
  /** Performs one check in this thread. Tests replace this function to inject failures. */
  checkHook: WhatIfRunner["losses"] = (input, signal) => inlineWhatIf.losses(input, signal);

  constructor(leaderQueries: Pick<LeaderQueries, "view" | "leaderStats">) {
    const countAndCheck: WhatIfRunner["losses"] = (input, signal) => {
      this.checksCount += 1;
      return this.checkHook(input, signal);
    };
    const log = { ...silentLogger, error: (fields: unknown) => void this.errors.push(fields) };
    const { plane: controlPlane, clock } = this;
    const whatIf = { losses: countAndCheck };
    this.scheduler = new LossChecks({ controlPlane, clock, log, leaderQueries, whatIf });
    this.plane.setLeading(true);
    // The first tick of a new leader only schedules the first check.
    this.scheduler.tick().catch((error: unknown) => this.errors.push(error));
  }

  /** Advances the clock, runs a check if one is due, and returns the warnings for operators. */
  async findingsAfter(elapsedMs: number): Promise<Finding[]> {
    this.clock.stall(elapsedMs);
    await this.scheduler.tick();
    return lossFindings(this.scheduler.result);
  }
}
