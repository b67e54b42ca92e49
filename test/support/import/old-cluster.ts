/**
 * Starts a cluster of the older Go implementation, for tests of `quidditch-admin import`. A real
 * cluster runs the Go programs. A recorded cluster has a stub master that serves a recorded state,
 * and data nodes (src/node/devnode) that imitate the Go data node. Both kinds have the same indices:
 *
 * - `books` and `films`, with documents;
 * - `again`, which was deleted and recreated, so old files may remain;
 * - `copies`, with one replica: two nodes have its shard, but the Go master lists only one of them;
 * - `Old`, whose upper-case name this project's masters reject;
 * - `late`, only after {@link OldCluster.createLateIndex}.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { promisify } from "node:util";
import { Server, ServerCredentials } from "@grpc/grpc-js";

import type { ClusterStateResponse__Output } from "../../../src/common/generated/quidditch/master/ClusterStateResponse.js";
import { wire } from "../../../src/common/net/protocol/load.js";
import { MasterClient } from "../master-client.js";
import { devnodeProgram, eventually, freePorts, ManagedProcess } from "../processes.js";
import { GoDataNodeClient } from "./go-data-node-client.js";

/** Recorded state of a real Go master. With RECORD_GO_MASTER set, `startReal` rewrites it. */
const recordingFile = new URL("go-master.json", import.meta.url);
const nodeIds = ["data-1", "data-2", "data-3"] as const;
const timeoutMs = 60_000;

/** Number of documents, by index name. Each other index gets at most one document. */
export const documentCounts: Readonly<Record<string, number>> = { books: 30, films: 20 };

export interface OldCluster {
  /** host:port of the master's API. */
  readonly master: string;
  state(): Promise<ClusterStateResponse__Output>;
  /** Ends a data node as `kill -9` does. */
  kill(nodeId: string): Promise<void>;
  start(nodeId: string): void;
  folderOf(nodeId: string): string;
  createLateIndex(): Promise<void>;
  stopMaster(): Promise<void>;
  close(): Promise<void>;
}

/** Writes the config file of a binary in `goFolder` into `folder`. Does not start the process. */
export function newGoProcess(
  folder: string,
  goFolder: string,
  { program, name, config }: { program: string; name: string; config: object },
): ManagedProcess {
  const directory = join(folder, name);
  mkdirSync(directory, { recursive: true });
  const configFile = join(folder, `${name}.yaml`);
  const fullConfig = { node_id: name, bind_addr: "127.0.0.1", data_dir: directory, ...config };
  writeFileSync(configFile, JSON.stringify(fullConfig));
  const command = { program: join(goFolder, program), args: ["--config", configFile] };
  return new ManagedProcess(name, command, join(folder, `${name}.log`));
}

/** Starts the cluster in `folder`. Uses the real Go programs if `goFolder` is given. */
export async function startOldCluster(
  folder: string,
  goFolder: string | undefined,
): Promise<OldCluster> {
  return goFolder === undefined ? startRecorded(folder) : startReal(folder, goFolder);
}

function nodeControls(
  folder: string,
  dataNodes: ReadonlyMap<string, ManagedProcess>,
): Pick<OldCluster, "kill" | "start" | "folderOf"> {
  return {
    kill: async (nodeId) => {
      await dataNodes.get(nodeId)?.kill();
    },
    start: (nodeId) => dataNodes.get(nodeId)?.start(),
    folderOf: (nodeId) => join(folder, nodeId),
  };
}

async function killAll(processes: Iterable<ManagedProcess>): Promise<void> {
  for (const managed of processes) {
    await managed.kill();
    managed.close();
  }
}

async function startReal(folder: string, goFolder: string): Promise<OldCluster> {
  // Positions in `ports`: 0-1 master, 2-4 gRPC of the data nodes, 5-7 their metrics,
  // 8-10 coordination node.
  const ports = await freePorts(11);
  const portAt = (position: number): number => ports[position] ?? 0;
  const master = `127.0.0.1:${String(portAt(0))}`;
  const masterConfig = { raft_port: portAt(1), grpc_port: portAt(0) };
  const goMaster = newGoProcess(folder, goFolder, {
    program: "go-master",
    name: "old",
    config: masterConfig,
  });
  goMaster.start();
  const client = new MasterClient(master);
  const hasLeader = async (): Promise<true | undefined> =>
    (await client.state()).master_node === null ? undefined : true;
  await eventually("the Go master leads", hasLeader, timeoutMs);
  const dataNodes = new Map<string, ManagedProcess>();
  for (const [position, name] of nodeIds.entries()) {
    const [grpc_port, metrics_port] = [portAt(2 + position), portAt(5 + position)];
    const nodeConfig = { grpc_port, metrics_port, master_addr: master };
    const node = newGoProcess(folder, goFolder, { program: "go-data", name, config: nodeConfig });
    dataNodes.set(name, node);
    node.start();
  }
  const hasAllNodes = async (): Promise<true | undefined> =>
    (await client.state()).nodes.length === nodeIds.length || undefined;
  await eventually("the data nodes have registered", hasAllNodes, timeoutMs);
  const [rest_port, grpc_port, metrics_port] = [portAt(8), portAt(9), portAt(10)];
  const ownPorts = { rest_port, grpc_port, metrics_port };
  // The coordination node serves the REST API.
  const coordination = newGoProcess(folder, goFolder, {
    program: "go-coordination",
    name: "old-coordination",
    config: { ...ownPorts, master_addr: master, python_enabled: false },
  });
  coordination.start();
  const callRest = async (method: string, path: string, body?: object): Promise<boolean> => {
    const headers = { "content-type": "application/json" };
    const content = body === undefined ? {} : { body: JSON.stringify(body), headers };
    const response = await fetch(`http://127.0.0.1:${String(rest_port)}${path}`, {
      method,
      ...content,
    });
    await response.arrayBuffer(); // Reads the body to free the connection.
    return response.ok;
  };
  const isUp = async (): Promise<true | undefined> => (await callRest("GET", "/")) || undefined;
  await eventually("the coordination node answers", isUp, timeoutMs);
  const createIndex = async (name: string, shards: number, replicas = 0): Promise<void> => {
    const index = { number_of_shards: shards, number_of_replicas: replicas };
    if (!(await callRest("PUT", `/${name}`, { settings: { index } }))) throw new Error(name);
  };
  const putDocument = (name: string, id: number): Promise<void> =>
    // Retries, because the Go master acknowledges a new index before its shards exist.
    eventually(
      `a document in ${name}`,
      async () => (await callRest("PUT", `/${name}/_doc/d${String(id)}`, { id })) || undefined,
      timeoutMs,
    ).then(() => undefined);
  await createIndex("books", 3);
  await createIndex("films", 2);
  await createIndex("again", 2);
  for (const [name, count] of Object.entries({ ...documentCounts, again: 5 })) {
    for (let id = 0; id < count; id += 1) await putDocument(name, id);
  }
  await callRest("DELETE", "/again");
  await createIndex("again", 1);
  await putDocument("again", 7);
  await createIndex("copies", 1, 1);
  await createIndex("Old", 1);
  await putDocument("Old", 1);
  if (globalThis.process.env["RECORD_GO_MASTER"] !== undefined) {
    writeFileSync(recordingFile, `${JSON.stringify(await client.state(), undefined, 2)}\n`);
  }
  return {
    ...nodeControls(folder, dataNodes),
    master,
    state: () => client.state(),
    createLateIndex: async () => {
      await createIndex("late", 1);
      await putDocument("late", 1);
    },
    stopMaster: async () => {
      await coordination.kill();
      await goMaster.kill();
    },
    close: async () => {
      client.close();
      await killAll([...dataNodes.values(), coordination, goMaster]);
    },
  };
}

async function startRecorded(folder: string): Promise<OldCluster> {
  const recorded = JSON.parse(readFileSync(recordingFile, "utf8")) as ClusterStateResponse__Output;
  const ports = await freePorts(nodeIds.length);
  const portById = new Map(nodeIds.map((nodeId, i) => [nodeId as string, ports[i] ?? 0]));
  let state: ClusterStateResponse__Output = {
    ...recorded,
    nodes: recorded.nodes.map((node) => ({ ...node, grpc_port: portById.get(node.node_id) ?? 0 })),
  };
  const server = new Server();
  server.addService(wire.MasterService.service, {
    GetClusterState: (_call: unknown, reply: (error: null, response: object) => void) => {
      reply(null, state);
    },
    RegisterNode: (_call: unknown, reply: (error: null, response: object) => void) => {
      reply(null, { acknowledged: true });
    },
  });
  const bind = promisify(server.bindAsync.bind(server));
  const port = await bind("127.0.0.1:0", ServerCredentials.createInsecure());
  const master = `127.0.0.1:${String(port)}`;
  const dataNodes = new Map(
    nodeIds.map((name) => {
      const args = ["--node-id", name, "--grpc-port", String(portById.get(name)), "--mode", "go"];
      const locations = ["--master", master, "--data-dir", join(folder, name)];
      const command = { program: devnodeProgram, args: [...args, ...locations] };
      return [name, new ManagedProcess(name, command, join(folder, `${name}.log`))];
    }),
  );
  for (const node of dataNodes.values()) node.start();
  // Creates the shards of an index, and spreads its documents over them.
  const fillIndex = async (name: string): Promise<void> => {
    const shardsByNumber = state.routing_table?.indices[name]?.shards ?? {};
    const shards = Object.values(shardsByNumber);
    for (const [offset, { shard_id: shard, allocation }] of shards.entries()) {
      const client = new GoDataNodeClient(portById.get(allocation?.node_id ?? "") ?? 0);
      await eventually("a data node answers", () => client.createShard(name, shard), timeoutMs);
      const documentCount = documentCounts[name] ?? 1;
      for (let id = offset; id < documentCount; id += shards.length)
        await client.putDocument(name, shard, `d${String(id)}`);
      client.close();
    }
  };
  for (const { index_name: name } of state.indices) if (name !== "copies") await fillIndex(name);
  await fillCopiesIndex(state, portById);
  return {
    ...nodeControls(folder, dataNodes),
    master,
    state: () => Promise.resolve(state),
    createLateIndex: async () => {
      state = withLateIndex(state);
      await fillIndex("late");
    },
    stopMaster: () => {
      server.forceShutdown();
      return Promise.resolve();
    },
    close: async () => {
      server.forceShutdown();
      await killAll(dataNodes.values());
    },
  };
}

/** Creates the shard of the index `copies` twice: empty on its routed node, filled on another. */
async function fillCopiesIndex(
  state: ClusterStateResponse__Output,
  portById: ReadonlyMap<string, number>,
): Promise<void> {
  const routedNodeId = state.routing_table?.indices["copies"]?.shards[0]?.allocation?.node_id;
  const unlistedNodeId = nodeIds.find((nodeId) => nodeId !== routedNodeId) ?? "";
  for (const nodeId of [routedNodeId ?? "", unlistedNodeId]) {
    const client = new GoDataNodeClient(portById.get(nodeId) ?? 0);
    await client.createShard("copies", 0);
    if (nodeId === unlistedNodeId) await client.putDocument("copies", 0, "d0");
    client.close();
  }
}

/** Adds the index `late`, modelled on the first index with one shard. */
function withLateIndex(state: ClusterStateResponse__Output): ClusterStateResponse__Output {
  const [template] = state.indices.filter(({ settings }) => settings?.number_of_shards === 1);
  const table = state.routing_table;
  const templateRouting = table?.indices[template?.index_name ?? ""];
  if (template === undefined || table === null || templateRouting === undefined)
    throw new Error("the recording has no index with one shard");
  const late = { ...template, index_name: "late", index_uuid: "late-uuid" };
  const indices = { ...table.indices, late: { ...templateRouting, index_name: "late" } };
  return {
    ...state,
    version: state.version + 3, // Any higher version shows that the state has changed.
    indices: [...state.indices, late],
    routing_table: { ...table, indices },
  };
}
