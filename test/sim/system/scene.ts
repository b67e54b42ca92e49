/** The cluster of one run, and the means with which actions and checks reach it. */
import { status } from "@grpc/grpc-js";

import type { FindingsMonitor } from "../../../src/master/api/findings/monitor.js";
import type { FindingsReport } from "../../../src/master/api/findings-report.js";
import { ShardAdvisor } from "../../../src/master/api/findings/shard-advice.js";
import { createRandom, type Random } from "../../../src/common/base/random.js";
import { danglingOn } from "../../../src/master/state/nodes/absence.js";
import type { Command } from "../../../src/master/state/commands.js";
import type {
  ClusterState,
  DanglingShard,
  IndexRecord,
  ShardRecord,
} from "../../../src/common/model/model.js";
import type { DirectCall, DirectCaller } from "../../support/api/direct-service.js";
import { serviceOf } from "../../support/cli/simulated-admin.js";
import type { AcknowledgedWrite, DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import { findingsMonitorOf } from "../../support/devnode/simulated-findings.js";
import { ControllerRun } from "../controller-run.js";
import type { Fault } from "../plan.js";
import { pick } from "../seeded.js";
import type { SystemConfig } from "./config.js";
import { DashboardChecker } from "./dashboard.js";
import { Delays } from "./delays.js";
import { Kinds } from "./kinds.js";
import { type Excuse, LibraryClients } from "./library-clients.js";
import { Machines } from "./machines.js";
import { Masters } from "./masters.js";
import { Memory } from "./memory.js";

/** Longest time for which a primary that is cut off can still acknowledge writes. */
const outdatedPrimaryMs = 200_000;

export const indexNames = ["i1", "i2", "i3"] as const;

/** Each step has its own random numbers, so that dropping one changes few others. */
export interface Step extends Fault<string> {
  readonly random: Random;
}

export type Action = (scene: Scene, step: Step) => unknown;

export function stepOf(fault: Fault<string>): Step {
  return { ...fault, random: createRandom(fault.who) };
}

export class Scene extends ControllerRun<SystemConfig> {
  readonly machines: Machines;
  readonly masters: Masters = new Masters(this);
  readonly memory: Memory = new Memory(this);
  readonly delays: Delays = new Delays(this);
  readonly clients: LibraryClients = new LibraryClients(this);
  readonly kinds: Kinds = new Kinds(this);
  readonly dashboard: DashboardChecker = new DashboardChecker(this);
  readonly excuses: Excuse[] = [];
  /** By shard, as `uuid/number`: documents that are written until this time may be lost. */
  readonly #excusedUntilMs = new Map<string, number>();
  /** Start of the write of each document, by its ID. */
  readonly writtenAtMs: Map<string, number> = new Map<string, number>();
  readonly acknowledgedAtMs: Map<string, number> = new Map<string, number>();
  stepsCount = 0;
  /** Time at which an index was last created or deleted. */
  namesChangedMs = 0;
  /** Time at which the cluster last became read-only. */
  blockedSinceMs = 0;
  /** True during a restore that began before the leader could deliver the last block. */
  isBlockHeld = false;
  readonly backups: ClusterState[] = [];
  readonly #service: DirectCall;
  #monitor: FindingsMonitor | undefined;
  #explainingMonitor: FindingsMonitor | undefined;

  constructor(cluster: DevNodeCluster, config: SystemConfig) {
    super(cluster, config);
    this.machines = new Machines(this);
    this.#service = serviceOf(cluster, {
      capacities: () => Promise.resolve(this.memory.capacities),
    });
  }

  get hasLeader(): boolean {
    return this.cluster.plane.leader().isSelf;
  }

  /** True if a leader still has this state. */
  isAt(state: ClusterState): boolean {
    return this.hasLeader && this.state === state;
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
    try {
      const response = await this.#service(method, request, newCaller());
      this.coverage.count(`method: ${method}`);
      this.note(`${method} ${JSON.stringify(request)}`);
      return response as Response;
    } catch (thrown) {
      const { code, message } = thrown as { readonly code: status; readonly message: string };
      const isBug = code === status.INTERNAL || code === status.UNKNOWN;
      this.findings.expect(!isBug, "internal error", () => `${method}: ${message}`);
      this.memory.onRejected(method, message);
      this.note(`${method} ${JSON.stringify(request)} is rejected: ${message}`);
      return undefined;
    }
  }

  /** Returns the report of `status`. The search for remedies is slow, so it needs `isExplained`. */
  async status(isExplained = false): Promise<FindingsReport> {
    const monitor = isExplained
      ? (this.#explainingMonitor ??= this.#newExplainingMonitor())
      : (this.#monitor ??= findingsMonitorOf(this.cluster, { memberAdmin: this.masters.admin }));
    return monitor.report(true);
  }

  /** For commands that only the HTTP API or the admin service proposes. */
  async propose(command: Command): Promise<void> {
    if (!this.hasLeader) return;
    await this.cluster.plane.propose(command, { deadlineMs: undefined, origin: "operator" });
  }

  createIndex(name: string, replicasCount: number, delayMs = 60_000): Promise<object | undefined> {
    const settings = {
      number_of_shards: shardsCountOf(name),
      number_of_replicas: replicasCount,
      node_left_delayed_timeout_ms: delayMs,
    };
    return this.call("CreateIndex", { index_name: name, settings, wait_for_active_shards: 0 });
  }

  /** Excuses the documents of a shard, including those of the next `forMs`. */
  excuse(indexUuid: string, shard: number, forMs: number = outdatedPrimaryMs): void {
    const key = `${indexUuid}/${String(shard)}`;
    this.#excusedUntilMs.set(key, Math.max(this.#excusedUntilMs.get(key) ?? 0, this.nowMs + forMs));
    this.excuses.push({ indexUuid, shard, atMs: this.nowMs, untilMs: this.nowMs + forMs });
  }

  /** Excuses the existing and the dangling indices with this name or UUID. */
  excuseIndex(nameOrUuid: string): void {
    const existing = this.state.indices
      .sortedValues()
      .map(({ name, uuid }) => ({ indexName: name, indexUuid: uuid }));
    for (const { indexName, indexUuid } of [...existing, ...this.dangling]) {
      if (nameOrUuid !== indexName && nameOrUuid !== indexUuid) continue;
      for (let at = 0; at < shardsCountOf(indexName); at += 1) this.excuse(indexUuid, at);
    }
  }

  isExcused({ indexUuid, shard, id }: AcknowledgedWrite): boolean {
    const untilMs = this.#excusedUntilMs.get(`${indexUuid}/${String(shard)}`) ?? -1;
    return (this.writtenAtMs.get(id) ?? 0) <= untilMs;
  }

  get dangling(): readonly DanglingShard[] {
    return this.machines.ids.flatMap((nodeId) => danglingOn(this.state, nodeId));
  }

  someShard(random: Random): { index: IndexRecord; shard: ShardRecord } | undefined {
    const index = this.state.indices.get(pick(random, indexNames));
    return index && { index, shard: pick(random, index.shards) };
  }

  /** Each explanation has a new advisor, so that none comes from a cache. */
  #newExplainingMonitor(): FindingsMonitor {
    const { cluster, masters } = this;
    const explainShard = (request: object): Promise<never> =>
      this.#service("ExplainShard", request, newCaller()) as Promise<never>;
    const deps = { clock: cluster.clock, controlPlane: cluster.plane, explainShard };
    return findingsMonitorOf(cluster, {
      memberAdmin: masters.admin,
      advisor: { isSlow: false, of: (shard) => new ShardAdvisor(deps).of(shard) },
    });
  }
}

function newCaller(): DirectCaller {
  return { peerAddress: "admin:1", signal: new AbortController().signal };
}

/** The name of each index ends with its number of shards, which `index adopt` needs. */
export function shardsCountOf(indexName: string): number {
  return Number(indexName.slice(-1));
}

export function shardsOf({ indices }: ClusterState): { index: IndexRecord; shard: ShardRecord }[] {
  return indices.sortedValues().flatMap((index) => index.shards.map((shard) => ({ index, shard })));
}
