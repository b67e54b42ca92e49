/**
 * Masters and data nodes as real processes on free loopback ports, with their data in a temporary
 * folder. `close` ends all processes and removes the folder.
 */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { assertDefined } from "../../src/common/base/assert.js";
import { AllocationClient } from "./allocation-client.js";
import { send, untilReady } from "./node/http-requests.js";
import {
  devnodeProgram,
  freePorts,
  ManagedProcess,
  masterProgram,
  eventually,
  nodeProgram,
} from "./processes.js";

const portsPerMaster = 3;

export interface MasterProcessConfig {
  readonly nodeId: string;
  readonly raftPort: number;
  readonly grpcPort: number;
  readonly httpPort: number;
  readonly dataDir: string;
}

export interface StartedNode {
  readonly nodeId: string;
  readonly process: ManagedProcess;
  readonly grpcAddress: string;
  /** Base URL of the HTTP API, without a trailing slash. */
  readonly url: string;
  readonly dataDir: string;
}

export class ProcessCluster {
  readonly directory: string;
  readonly configs: readonly MasterProcessConfig[];
  readonly masters: readonly ManagedProcess[];
  /** Data nodes from `launch`. Omits those from `addNode` and `addDevnode`. */
  readonly nodes: StartedNode[] = [];
  readonly #addedProcesses: ManagedProcess[] = [];
  /** Path of the executable that `launch` and `addNode` start. */
  nodeProgram: string = nodeProgram;

  private constructor(
    directory: string,
    configs: readonly MasterProcessConfig[],
    discoveryFlags: readonly string[] | undefined,
  ) {
    this.directory = directory;
    this.configs = configs;
    // Without peers, a master forms a cluster of one.
    const peerFlags = ["--peers", configs.length === 1 ? "" : this.#peerAddresses()];
    this.masters = configs.map((config) => this.#createMaster(config, discoveryFlags ?? peerFlags));
  }

  /** Prepares a master that joins the cluster later. Does not start it or add it to `masters`. */
  async prepareJoiningMaster(
    nodeId: string,
  ): Promise<{ readonly config: MasterProcessConfig; readonly master: ManagedProcess }> {
    const [raftPort = 0, grpcPort = 0, httpPort = 0] = await freePorts(portsPerMaster);
    const dataDir = join(this.directory, nodeId);
    const config = { nodeId, raftPort, grpcPort, httpPort, dataDir };
    const master = this.#createMaster(config, ["--peers", this.#peerAddresses(), "--join"]);
    this.#addedProcesses.push(master);
    return { config, master };
  }

  #peerAddresses(): string {
    return this.configs.map((config) => `127.0.0.1:${String(config.raftPort)}`).join(",");
  }

  #createMaster(config: MasterProcessConfig, discoveryFlags: readonly string[]): ManagedProcess {
    const args = [
      ...["--node-id", config.nodeId, "--bind-addr", "127.0.0.1"],
      ...["--raft-port", String(config.raftPort), "--grpc-port", String(config.grpcPort)],
      ...["--http-port", String(config.httpPort), "--data-dir", config.dataDir],
      ...discoveryFlags,
    ];
    const logFile = join(this.directory, `${config.nodeId}.log`);
    return new ManagedProcess(config.nodeId, { program: masterProgram, args }, logFile);
  }

  /**
   * Prepares `size` masters without starting them. Their data goes into `dataRoot`, if given.
   * The masters get `discoveryFlags` in place of `--peers`, such as for the Kubernetes backend.
   */
  static async create(
    size = 3,
    dataRoot?: string,
    discoveryFlags?: readonly string[],
  ): Promise<ProcessCluster> {
    const directory = mkdtempSync(join(tmpdir(), "quidditch-test-"));
    const ports = await freePorts(size * portsPerMaster);
    const configs = Array.from({ length: size }, (_, i) => {
      const nodeId = `m${String(i + 1)}`;
      const [raftPort = 0, grpcPort = 0, httpPort = 0] = ports.slice(i * portsPerMaster);
      return { nodeId, raftPort, grpcPort, httpPort, dataDir: join(dataRoot ?? directory, nodeId) };
    });
    return new ProcessCluster(directory, configs, discoveryFlags);
  }

  /**
   * Starts the masters and the data nodes n1, n2, …, and waits until the nodes are ready.
   * `adaptsElectionTimeout` is for tests of the default timeout, or of the time of a failover.
   */
  static async start(
    mastersCount: number,
    nodesCount: number,
    {
      adaptsElectionTimeout = false,
      nodeFlags = [],
    }: { readonly adaptsElectionTimeout?: boolean; readonly nodeFlags?: readonly string[] } = {},
  ): Promise<ProcessCluster> {
    const cluster = await ProcessCluster.create(mastersCount);
    if (adaptsElectionTimeout) {
      for (const master of cluster.masters) master.hasFixedElectionTimeout = false;
    }
    try {
      cluster.startAll();
      const repositories = join(cluster.directory, "repositories");
      mkdirSync(repositories);
      await cluster.startNodes(nodesCount, ["--path-repo", repositories, ...nodeFlags]);
    } catch (error) {
      await cluster.close();
      throw error;
    }
    return cluster;
  }

  /** Starts the data nodes n1, n2, … without disk limits. Waits until all can receive copies. */
  async startNodes(count: number, flags: readonly string[] = []): Promise<readonly StartedNode[]> {
    for (let number = 1; number <= count; number += 1) await this.launch(`n${number}`, flags);
    await this.ignoreDiskUsage();
    await Promise.all(this.nodes.map(untilReady));
    await this.untilNodesReported(count);
    return this.nodes;
  }

  startAll(extraArgs: readonly string[] = []): void {
    for (const master of this.masters) master.start(extraArgs);
  }

  master(i: number): ManagedProcess {
    return assertDefined(this.masters[i], `there is a master ${String(i)}`);
  }

  config(i: number): MasterProcessConfig {
    return assertDefined(this.configs[i], `there is a master ${String(i)}`);
  }

  grpcAddress(i: number): string {
    return `127.0.0.1:${String(this.config(i).grpcPort)}`;
  }

  /** Returns the HTTP address of a master, which need not be the leader. */
  masterHttp(i = 0): Pick<StartedNode, "url"> {
    return { url: `http://127.0.0.1:${this.config(i).httpPort}` };
  }

  node(position = 0): StartedNode {
    return assertDefined(this.nodes[position], `there is a node ${position}`);
  }

  /** Starts a data node and adds it to `nodes`, without waiting until it is ready. */
  async launch(
    nodeId: string,
    flags: readonly string[] = [],
    fixedGrpcPort?: number,
  ): Promise<StartedNode> {
    const [freePort = 0, httpPort = 0] = await freePorts(2);
    const grpcPort = fixedGrpcPort ?? freePort;
    const node = {
      nodeId,
      process: this.addNode(nodeId, grpcPort, ["--http-port", String(httpPort), ...flags]),
      grpcAddress: `127.0.0.1:${grpcPort}`,
      url: `http://127.0.0.1:${httpPort}`,
      dataDir: join(this.directory, nodeId),
    };
    this.nodes.push(node);
    return node;
  }

  /** Creates an index, and waits until all its copies are started. */
  async createIndex(name: string, body: object): Promise<void> {
    const response = await send(this.node(), `PUT /${name}?wait_for_active_shards=all`, body);
    if (response.status !== 200) throw new Error(JSON.stringify(response.body));
  }

  /** Starts a data node. By default, that is quidditch-node, with any free HTTP port. */
  addNode(nodeId: string, grpcPort: number, extraArgs: readonly string[] = []): ManagedProcess {
    const needsPort = this.nodeProgram === nodeProgram && !extraArgs.includes("--http-port");
    const args = [...(needsPort ? ["--http-port", "0"] : []), ...extraArgs];
    return this.#startNode(this.nodeProgram, nodeId, grpcPort, args);
  }

  /** Starts quidditch-devnode, which can simulate disks, slow recoveries and Go nodes. */
  addDevnode(nodeId: string, grpcPort: number, extraArgs: readonly string[] = []): ManagedProcess {
    return this.#startNode(devnodeProgram, nodeId, grpcPort, extraArgs);
  }

  /** Turns off the disk limits, because quidditch-node reports the disk of the test machine. */
  async ignoreDiskUsage(): Promise<void> {
    const persistent = { "cluster.routing.allocation.disk.threshold_enabled": false };
    const put = async (): Promise<true> => {
      const response = await send(this.masterHttp(), "PUT /_cluster/settings", { persistent });
      if (response.status !== 200) throw new Error(JSON.stringify(response.body));
      return true;
    };
    await eventually("the leader accepts the settings", put, 60_000);
  }

  /**
   * Waits until `count` data nodes can receive copies. A healthy node is not enough: placement
   * waits only briefly for its first report, and then puts a new index on the other nodes.
   */
  async untilNodesReported(count: number): Promise<void> {
    const client = new AllocationClient(this.grpcAddress(0));
    const probe = async (): Promise<true | undefined> =>
      (await client.readyNodesCount()) === count || undefined;
    try {
      await eventually(`${String(count)} data nodes have reported their shards`, probe, 60_000);
    } finally {
      client.close();
    }
  }

  #startNode(
    program: string,
    nodeId: string,
    grpcPort: number,
    extraArgs: readonly string[],
  ): ManagedProcess {
    const addresses = this.configs.map((_, i) => this.grpcAddress(i)).join(",");
    const args = [
      ...["--node-id", nodeId, "--bind-addr", "127.0.0.1", "--grpc-port", String(grpcPort)],
      ...(extraArgs.includes("--master") ? [] : ["--master", addresses]),
      ...["--data-dir", join(this.directory, nodeId), ...extraArgs],
    ];
    const logFile = join(this.directory, `${nodeId}.log`);
    const node = new ManagedProcess(nodeId, { program, args }, logFile);
    this.#addedProcesses.push(node);
    node.start();
    return node;
  }

  /** Kills every process and removes the folder. @throws if a master's log is malformed */
  async close(): Promise<void> {
    const all = [...this.masters, ...this.#addedProcesses];
    for (const child of all) child.signal("SIGCONT"); // A test may have paused the process.
    await Promise.all(all.map((child) => child.kill()));
    for (const child of all) child.close();
    const invalid = all.flatMap((child) => child.malformedLogLines());
    rmSync(this.directory, { recursive: true, force: true });
    if (invalid.length > 0) throw new Error(`lines of a log are malformed:\n${invalid.join("\n")}`);
  }
}
