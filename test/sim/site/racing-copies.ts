/**
 * Lets the copies of three Raft leaders race, after the Raft log was closed. The first leader loses
 * its leadership before its last entries arrive. The second writes a claim, and loses it before its
 * snapshot arrives. The claim of the third arrives after that snapshot.
 */
import type { Random } from "../../../src/common/base/random.js";
import { leaseWitnessMs } from "../../../src/master/kubernetes/limits.js";
import type { RequestFault } from "../../support/kubernetes/model-client.js";
import { between } from "../seeded.js";
import type { WriteKind } from "./site-context.js";
import type { Site } from "./site.js";

/** Each new leader may wait for witnesses before it writes. */
export const raceMs: number = 4 * leaseWitnessMs;

export class RacingCopies {
  readonly #site: Site;
  readonly #random: Random;
  #isFirstDeposed = false;
  /** Time at which the claims of the third leader arrive. */
  #claimAtMs: number | undefined;

  constructor(site: Site, random: Random) {
    this.#site = site;
    this.#random = random;
  }

  faultOf(kind: WriteKind): RequestFault {
    const { nowMs } = this.#site.world;
    if (kind === "reservation") return {};
    if (!this.#isFirstDeposed) {
      this.#isFirstDeposed = true;
      return this.#depose();
    }
    if (this.#claimAtMs !== undefined) {
      const lateMs = this.#claimAtMs - nowMs;
      return kind === "position" && lateMs > 0 ? { lateMs } : {};
    }
    if (kind === "position") return {};
    const fault = this.#depose();
    this.#claimAtMs = nowMs + fault.lateMs + between(this.#random, 0, 3 * leaseWitnessMs);
    return fault;
  }

  #depose(): { readonly lateMs: number } {
    const site = this.#site;
    site.world.after(0, () => site.raftLeader()?.handOver());
    return { lateMs: between(this.#random, 0.5, 2.5) * leaseWitnessMs };
  }
}
