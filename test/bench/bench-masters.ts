/** Our side of the benchmarks: three masters as real processes, and connections to each. */
import { rmSync } from "node:fs";
import { join } from "node:path";

import type { ServiceError } from "@grpc/grpc-js";

import { MasterClient, unary } from "../support/master-client.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually } from "../support/processes.js";
import type { ClusterStateResponse__Output } from "../../src/common/generated/quidditch/master/ClusterStateResponse.js";
import type { IndexMetadataResponse__Output } from "../../src/common/generated/quidditch/master/IndexMetadataResponse.js";
import type { OutgoingSecurity } from "../../src/common/net/protocol/security.js";
import { manyClientsCount, type Cluster } from "./contest.js";
import type { Lifetime } from "./lifetime.js";
import { withoutMemoryReducer } from "./memory-reducer.js";

const logTailLength = 2000;
/** A busy machine takes long to compile three programs at once. */
const leaderWithinMs = 60_000;

/** Differences from the masters that most benchmarks use. */
export interface MastersOptions {
  /** In place of the list of peers. */
  readonly membership?: readonly string[];
  readonly flags?: readonly string[];
  /** Starts a master in place of the launcher. */
  readonly program?: string;
  /** TLS settings of the clients. If omitted, they use plain text. */
  readonly security?: OutgoingSecurity;
}

/** Owner of the processes, and the folder of the build that they run. */
export interface Start {
  readonly lifetime: Lifetime;
  /** Undefined for this build. */
  readonly build?: string | undefined;
  /** True if the programs run without V8's memory reducer. */
  readonly isReducerOff?: boolean;
}

/** Starts three masters and keeps connections to each. */
export class BenchMasters implements Cluster<MasterClient> {
  readonly cluster: ProcessCluster;
  readonly #clients = new Map<number, readonly MasterClient[]>();
  readonly #security: OutgoingSecurity | undefined;

  private constructor(cluster: ProcessCluster, security: OutgoingSecurity | undefined) {
    this.cluster = cluster;
    this.#security = security;
  }

  get pids(): readonly number[] {
    return this.cluster.masters.filter(({ isRunning }) => isRunning).map(({ pid }) => pid);
  }

  /** Starts three masters and waits until they have a leader; see {@link ProcessCluster.create}. */
  static async start(
    { lifetime, build, isReducerOff = false }: Start,
    { membership, flags, program, security }: MastersOptions = {},
  ): Promise<BenchMasters> {
    const cluster = await ProcessCluster.create(3, undefined, membership);
    if (build !== undefined) {
      cluster.nodeProgram = join(build, "dist/quidditch-node");
      for (const master of cluster.masters) master.program = join(build, "dist/quidditch-master");
    }
    if (isReducerOff) {
      cluster.nodeProgram = withoutMemoryReducer(cluster.nodeProgram, cluster.directory);
      for (const master of cluster.masters) {
        master.program = withoutMemoryReducer(master.program, cluster.directory);
      }
    }
    for (const master of cluster.masters) master.program = program ?? master.program;
    const masters = new BenchMasters(cluster, security);
    lifetime.add({
      close: () => masters.#close(),
      killNow: () => {
        for (const one of cluster.masters) one.signal("SIGKILL");
        for (const { process } of cluster.nodes) process.signal("SIGKILL");
        rmSync(cluster.directory, { recursive: true, force: true });
      },
    });
    cluster.startAll(flags);
    try {
      await masters.leader();
    } catch (thrown) {
      const log = cluster.master(0).log().slice(-logTailLength);
      throw new Error(`the masters did not elect a leader; the log of one ends:\n${log}`, {
        cause: thrown,
      });
    }
    return masters;
  }

  /** Asks every running member in turn until one names a leader. */
  leader(): Promise<number> {
    const find = async (): Promise<number | undefined> => {
      for (const [member, process] of this.cluster.masters.entries()) {
        if (!process.isRunning) continue;
        const client = this.clients(member)[0];
        const named = await client?.leaderId(3000);
        const at = this.cluster.configs.findIndex((place) => place.nodeId === named);
        if (at !== -1) return at;
      }
      return undefined;
    };
    return eventually("a master leads", find, leaderWithinMs);
  }

  clients(member: number): readonly MasterClient[] {
    const known = this.#clients.get(member);
    if (known !== undefined) return known;
    const address = this.cluster.grpcAddress(member);
    const made = Array.from({ length: manyClientsCount }, () => {
      return new MasterClient(address, this.#security);
    });
    this.#clients.set(member, made);
    return made;
  }

  /** Creates indices without replicas, many at a time, and waits until all are acknowledged. */
  async createIndices(names: readonly string[], shards: number): Promise<void> {
    await createIndices(this.clients(await this.leader()), names, shards);
  }

  async #close(): Promise<void> {
    for (const clients of this.#clients.values()) for (const client of clients) client.close();
    await this.cluster.close();
  }
}

/** Creates indices without replicas, each client one after the other. */
export async function createIndices(
  clients: readonly MasterClient[],
  names: readonly string[],
  shards: number,
): Promise<void> {
  const queue = [...names];
  const loop = async (client: MasterClient): Promise<void> => {
    for (let name = queue.shift(); name !== undefined; name = queue.shift()) {
      await client.createIndex(name, { shards });
    }
  };
  await Promise.all(clients.map(loop));
}

/** A linearizable read of one index's metadata. */
export function readIndexMetadata(
  client: MasterClient,
  name: string,
): Promise<IndexMetadataResponse__Output> {
  const request = { index_name: name, consistency: "CONSISTENCY_LINEARIZABLE" } as const;
  return unary<IndexMetadataResponse__Output>((deadline, callback) => {
    client.raw.GetIndexMetadata(request, { deadline }, callback);
  });
}

/** A linearizable read of the routing table, as a coordination node makes for every search. */
export function readRouting(client: MasterClient): Promise<ClusterStateResponse__Output> {
  const request = { include_routing: true, consistency: "CONSISTENCY_LINEARIZABLE" } as const;
  return unary<ClusterStateResponse__Output>(
    (
      deadline,
      callback: (error: ServiceError | null, r?: ClusterStateResponse__Output) => void,
    ) => {
      client.raw.GetClusterState(request, { deadline }, callback);
    },
  );
}
