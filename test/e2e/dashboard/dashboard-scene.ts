/** A small, realistic cluster: masters, data nodes with disks and load, and indices. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";

import { credentials } from "@grpc/grpc-js";

import type { SetFaultsRequest } from "../../../src/common/generated/quidditch/devnode/SetFaultsRequest.js";
import { wire } from "../../../src/common/net/protocol/load.js";
import { callHttp } from "../../bench/ready/http-calls.js";
import { AllocationClient } from "../../support/allocation-client.js";
import { MasterClient, unary } from "../../support/master-client.js";
import { ProcessCluster } from "../../support/process-cluster.js";
import {
  adminProgram,
  eventually,
  freePorts,
  type ManagedProcess,
} from "../../support/processes.js";

/** Time limit for programs to start on a busy machine. */
const startMs = 60_000;

/** An index to create. */
interface SceneIndex {
  readonly name: string;
  readonly shards: number;
  readonly replicas?: number;
}

export class DashboardScene {
  readonly cluster: ProcessCluster;
  readonly master: MasterClient;
  readonly admin: AllocationClient;
  readonly #nodes = new Map<string, { readonly process: ManagedProcess; readonly port: number }>();

  private constructor(cluster: ProcessCluster) {
    this.cluster = cluster;
    this.master = new MasterClient(cluster.grpcAddress(0));
    this.admin = new AllocationClient(cluster.grpcAddress(0));
  }

  /** Starts three masters and waits for a leader. */
  static async start(): Promise<DashboardScene> {
    const scene = new DashboardScene(await ProcessCluster.create());
    scene.cluster.startAll();
    try {
      await eventually("a leader", () => scene.master.leaderId(2_000), startMs);
    } catch (thrown) {
      await scene.close();
      throw thrown;
    }
    return scene;
  }

  /** Starts data nodes, each with its own flags, and waits until they accept copies. */
  async addNodes(nodes: Readonly<Record<string, readonly string[]>>): Promise<void> {
    const ports = await freePorts(Object.keys(nodes).length);
    for (const [position, [nodeId, flags]] of Object.entries(nodes).entries()) {
      const port = ports[position] ?? 0;
      const process = this.cluster.addDevnode(nodeId, port, ["--disk-bytes", "100gb", ...flags]);
      this.#nodes.set(nodeId, { process, port });
    }
    await eventually(
      "all nodes are ready",
      async () => ((await this.admin.readyNodesCount()) === this.#nodes.size ? true : undefined),
      startMs,
    );
  }

  /** Creates indices and waits for all their copies. */
  async addIndices(indices: readonly SceneIndex[]): Promise<void> {
    for (const { name, shards, replicas = 1 } of indices) {
      await this.master.createIndex(name, { shards, replicas });
    }
    await eventually(
      "the cluster is green",
      async () =>
        (await this.master.state()).status === "CLUSTER_STATUS_GREEN" ? true : undefined,
      startMs,
    );
  }

  /** Sends a REST request, such as `PUT /logs`, to the first master. @throws if it is rejected. */
  async send(line: string, body?: object): Promise<void> {
    const [method = "", path = ""] = line.split(" ");
    await callHttp(
      method,
      `http://127.0.0.1:${String(this.cluster.config(0).httpPort)}${path}`,
      body,
    );
  }

  /** Runs `quidditch-admin` on the first master. @throws if it fails. */
  async run(...args: readonly string[]): Promise<void> {
    await promisify(execFile)(adminProgram, [...args, "--endpoint", this.cluster.grpcAddress(0)]);
  }

  node(nodeId: string): ManagedProcess {
    return this.#node(nodeId).process;
  }

  /** Sets the figures that a node reports from now on. */
  pretend(nodeId: string, figures: SetFaultsRequest): Promise<unknown> {
    const address = `127.0.0.1:${String(this.#node(nodeId).port)}`;
    const client = new wire.FaultService(address, credentials.createInsecure());
    const done = unary((deadline, callback) => {
      client.SetFaults(figures, { deadline }, callback);
    });
    return done.finally(() => {
      client.close();
    });
  }

  async close(): Promise<void> {
    this.master.close();
    this.admin.close();
    await this.cluster.close();
  }

  #node(nodeId: string): { readonly process: ManagedProcess; readonly port: number } {
    const node = this.#nodes.get(nodeId);
    if (node === undefined) throw new Error(`there is no node ${nodeId}`);
    return node;
  }
}
