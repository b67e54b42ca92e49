/** The cluster of one run, and the means with which actions and checks reach it. */
import { status } from "@grpc/grpc-js";

import type { FindingsMonitor } from "../../../src/api/findings/monitor.js";
import { createRandom, type Random } from "../../../src/base/random.js";
import { pause } from "../../../src/host/pause.js";
import type { Command } from "../../../src/state/commands.js";
import type { ClusterState, IndexRecord, ShardRecord } from "../../../src/state/model.js";
import type { DirectCall } from "../../support/api/direct-service.js";
import { serviceOf } from "../../support/cli/simulated-rollout.js";
import type { SimulatedCluster } from "../../support/devnode/simulated-cluster.js";
import { monitorOf } from "../../support/devnode/simulated-findings.js";
import type { Fault } from "../plan.js";
import { pick } from "../seeded.js";
import { Coverage, Findings } from "../violation.js";
import type { SystemConfig } from "./config.js";
import { Delays } from "./delays.js";
import { Machines } from "./machines.js";

export const indexNames = ["i1", "i2", "i3"] as const;

/** Each step has its own random numbers, so that dropping one changes few others. */
export interface Step extends Fault<string> {
  readonly random: Random;
}

export type Action = (scene: Scene, step: Step) => unknown;

export function stepOf(fault: Fault<string>): Step {
  return { ...fault, random: createRandom(fault.who) };
}

export class Scene {
  readonly cluster: SimulatedCluster;
  readonly config: SystemConfig;
  readonly findings: Findings;
  readonly coverage: Coverage = new Coverage();
  readonly timeline: string[] = [];
  readonly machines: Machines;
  readonly delays: Delays = new Delays(this);
  readonly monitor: FindingsMonitor;
  /** Shards, as `uuid/number`, whose documents a fault or an operator has put at risk. */
  readonly excused: Set<string> = new Set<string>();
  backup: ClusterState | undefined;
  readonly #service: DirectCall;

  constructor(cluster: SimulatedCluster, config: SystemConfig) {
    this.cluster = cluster;
    this.config = config;
    this.findings = new Findings(
      () => this.nowMs,
      () => undefined,
    );
    this.machines = new Machines(this);
    this.monitor = monitorOf(cluster);
    this.#service = serviceOf(cluster);
  }

  get state(): ClusterState {
    return this.cluster.plane.cluster.state;
  }

  get nowMs(): number {
    return this.cluster.clock.monotonicMs();
  }

  get hasLeader(): boolean {
    return this.cluster.plane.leader().isSelf;
  }

  /** True if a leader still has this state. */
  isAt(state: ClusterState): boolean {
    return this.hasLeader && this.state === state;
  }

  note(text: string): void {
    this.timeline.push(`${(this.nowMs / 1000).toFixed(3)} ${text}`);
  }

  wait(delayMs: number): Promise<void> {
    return pause(this.cluster.clock, delayMs);
  }

  /** Starts work that ends while time passes. An error is a violation. */
  run(what: string, work: () => unknown): void {
    Promise.resolve()
      .then(work)
      .catch((thrown: unknown) => {
        this.findings.add("error", `${what}: ${String((thrown as Error).stack)}`);
      });
  }

  /** Returns undefined if the call is rejected. An internal error is a violation. */
  async call<Response = object>(method: string, request: object): Promise<Response | undefined> {
    if (!this.hasLeader) return undefined;
    const caller = { peerAddress: "admin:1", signal: new AbortController().signal };
    try {
      const response = await this.#service(method, request, caller);
      this.coverage.count(`method: ${method}`);
      this.note(`${method} ${JSON.stringify(request)}`);
      return response as Response;
    } catch (thrown) {
      const { code, message } = thrown as { readonly code: status; readonly message: string };
      const isBug = code === status.INTERNAL || code === status.UNKNOWN;
      this.findings.expect(!isBug, "internal error", () => `${method}: ${message}`);
      this.note(`${method} ${JSON.stringify(request)} is rejected: ${message}`);
      return undefined;
    }
  }

  /** For commands that only the HTTP API or the admin service proposes. */
  async propose(command: Command): Promise<void> {
    if (!this.hasLeader) return;
    await this.cluster.plane.propose(command, { deadlineMs: undefined, origin: "operator" });
  }

  someShard(random: Random): { index: IndexRecord; shard: ShardRecord } | undefined {
    const index = this.state.indices.get(pick(random, indexNames));
    return index && { index, shard: pick(random, index.shards) };
  }
}

export function shardsOf({ indices }: ClusterState): { index: IndexRecord; shard: ShardRecord }[] {
  return indices.sortedValues().flatMap((index) => index.shards.map((shard) => ({ index, shard })));
}
