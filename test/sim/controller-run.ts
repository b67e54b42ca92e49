/**
 * A run with the real controller and real data nodes, whose masters are one state in memory. Its
 * trace is the hash of its timeline.
 */
import { createHash } from "node:crypto";

import { pause } from "../../src/common/host/pause.js";
import type { ClusterState } from "../../src/common/model/model.js";
import { DevNodeCluster, type Neighbour } from "../support/devnode/dev-node-cluster.js";
import type { Outcome } from "./mode.js";
import type { Traps } from "./replication/node-events.js";
import { Run } from "./run.js";

export abstract class ControllerRun<Config> extends Run {
  readonly cluster: DevNodeCluster;
  readonly config: Config;
  readonly traps: Traps = new Map();

  constructor(cluster: DevNodeCluster, config: Config) {
    super();
    this.cluster = cluster;
    this.config = config;
  }

  get nowMs(): number {
    return this.cluster.clock.monotonicMs();
  }

  get state(): ClusterState {
    return this.cluster.plane.fixture.state;
  }

  wait(delayMs: number): Promise<void> {
    return pause(this.cluster.clock, delayMs);
  }

  /** Advances the clock by at most `ms`. Returns true as soon as `holds`, or after a violation. */
  pass(ms: number, holds: () => boolean = () => false): Promise<boolean> {
    return this.cluster.clock.simulateUntil(() => this.findings.isFailed() || holds(), ms);
  }

  /** The events of the run are the lines of the timeline and `otherEventsCount` more. */
  outcome(otherEventsCount: number): Outcome {
    const hash = createHash("sha256").update(this.timeline.join("\n")).digest("hex");
    return this.outcomeWith(hash.slice(0, 16), this.timeline.length + otherEventsCount);
  }
}

/** Returns a cluster without data nodes. */
export async function openCluster(seed: number, neighbour?: Neighbour): Promise<DevNodeCluster> {
  const cluster = await DevNodeCluster.withNodes(seed, 0, neighbour);
  const { clock, plane } = cluster;
  // Times in the state are whole numbers.
  clock.wallMs = () => 1_700_000_000_000 + Math.floor(clock.monotonicMs()) + clock.wallOffsetMs;
  plane.useClock(clock);
  plane.fixture.isThorough = false;
  return cluster;
}
