/** A planner for tests of allocation dry runs. It moves only copies that must leave their node. */
import type { PlanResult } from "../../../src/master/placement/balancer/planner-port.js";
import { Planner } from "../../../src/master/placement/balancer/planner.js";

class LeavingPlanner extends Planner {
  override result(): PlanResult {
    const result = super.result();
    return { ...result, moves: result.moves.filter(({ cause }) => cause === "must_leave") };
  }
}

export function leavingPlanner(): Planner {
  return new LeavingPlanner();
}
