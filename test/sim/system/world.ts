/** The part of a scene that its machines and its check of delays need. */
import type { ClusterState } from "../../../src/common/model/model.js";
import type { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import type { Traps } from "../replication/node-events.js";
import type { Coverage, Findings } from "../violation.js";
import type { SystemConfig } from "./config.js";

export interface World {
  readonly cluster: DevNodeCluster;
  readonly config: SystemConfig;
  readonly findings: Findings;
  readonly coverage: Coverage;
  readonly traps: Traps;
  readonly state: ClusterState;
  readonly nowMs: number;
  note(text: string): void;
  wait(delayMs: number): Promise<void>;
}
