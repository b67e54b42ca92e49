/** The context that every fault of a chaos run receives. */
import type { FaultSuspension } from "./fault-suspension.js";
import type { ChaosCluster } from "./cluster.js";
import type { ChaosDataNodes } from "./data-nodes.js";

export interface FaultContext {
  readonly cluster: ChaosCluster;
  readonly nodes: ChaosDataNodes;
  /** Aborted when the run ends, so that all faults are undone early. */
  readonly over: AbortSignal;
  readonly suspension: FaultSuspension;
  readonly say: (text: string) => void;
}
