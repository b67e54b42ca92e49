/** The context that every fault of a chaos run receives. */
import type { ChaosCluster } from "./cluster.js";
import type { ChaosDataNodes } from "./data-nodes.js";

export interface FaultContext {
  readonly cluster: ChaosCluster;
  readonly nodes: ChaosDataNodes;
  /** Aborted when the run ends, so that all faults are undone early. */
  readonly over: AbortSignal;
  /** While true, no fault starts, because an operation needs a quiet period. */
  readonly calm: { wanted: boolean };
  readonly say: (text: string) => void;
}
