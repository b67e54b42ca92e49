/**
 * Starts a cluster with a Go master, for tests of the import. It uses either the real programs from
 * a folder, or reference nodes in Go mode and a master that replays recorded responses. Both have
 * the same indices:
 *
 * - `books` and `films`, with documents;
 * - `again`, which was deleted and recreated, so old files may remain;
 * - `copies`, whose replicas the Go master mistakes for primaries;
 * - `Old`, whose name our masters reject;
 * - `late`, after {@link OldCluster.addLate}.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { Server, ServerCredentials } from "@grpc/grpc-js";

import type { ClusterStateResponse } from "../../../src/generated/quidditch/master/ClusterStateResponse.js";
import type { ClusterStateResponse__Output } from "../../../src/generated/quidditch/master/ClusterStateResponse.js";
import { wire } from "../../../src/net/protocol/load.js";
import { MasterClient } from "../master-client.js";
import { devnodeProgram, eventually, freePorts, ManagedProcess } from "../processes.js";
import { DataNodeClient } from "./data-node-client.js";

/** Written by this test against the real programs when RECORD_GO_MASTER is set. */
const recording = new URL("go-master.json", import.meta.url);
const nodeIds = ["data-1", "data-2", "data-3"] as const;
const patienceMs = 60_000;

/** Documents of each index. */
export const documentCounts: Readonly<Record<string, number>> = { books: 30, films: 20 };

export interface OldCluster {
  /** host:port of the master's API. */
  readonly master: string;
  state(): Promise<ClusterStateResponse__Output>;
  /** Ends a data node as `kill -9` does. */
  kill(nodeId: string): Promise<void>;
  start(nodeId: string): void;
  /** The data directory of a node. */
  folderOf(nodeId: string): string;
  addLate(): Promise<void>;
  stopMaster(): Promise<void>;
  close(): Promise<void>;
}

/** A program with a configuration file, as the Go programs take it. */
export function goProgram(
  folder: string,
  goNodes: string,
  { program, name, config }: { program: string; name: string; config: object },
): ManagedProcess {
  const directory = join(folder, name);
  mkdirSync(directory, { recursive: true });
  const file = join(folder, `${name}.yaml`);
  const all = { node_id: name, bind_addr: "127.0.0.1", data_dir: directory, ...config };
  writeFileSync(file, JSON.stringify(all));
  const command = { program: join(goNodes, program), args: ["--config", file] };
  return new ManagedProcess(name, command, join(folder, `${name}.log`));
}

/** Starts the cluster in `folder`. Uses the real programs if their folder is given. */
export async function startOldCluster(
  folder: string,
  goNodes: string | undefined,
): Promise<OldCluster> {
  return goNodes === undefined ? startRecorded(folder) : startReal(folder, goNodes);
}

type Nodes = ReadonlyMap<string, ManagedProcess>;

/** Implements the part that both kinds of cluster share. */
function overNodes(
  folder: string,
  processes: Nodes,
): Pick<OldCluster, "kill" | "start" | "folderOf"> {
  return {
    kill: async (nodeId) => {
      await processes.get(nodeId)?.kill();
    },
    start: (nodeId) => processes.get(nodeId)?.start(),
    folderOf: (nodeId) => join(folder, nodeId),
  };
}

async function endNodes(processes: Nodes): Promise<void> {
  for (const node of processes.values()) {
    await node.kill();
    node.close();
  }
}

async function startReal(folder: string, goNodes: string): Promise<OldCluster> {
  const ports = await freePorts(11);
  const at = (position: number): number => ports[position] ?? 0;
  const master = `127.0.0.1:${String(at(0))}`;
  const config = { raft_port: at(1), grpc_port: at(0) };
  const goMaster = goProgram(folder, goNodes, { program: "go-master", name: "old", config });
  goMaster.start();
  const client = new MasterClient(master);
  const leads = async (): Promise<true | undefined> =>
    (await client.state()).master_node === null ? undefined : true;
  await eventually("the Go master leads", leads, patienceMs);
  const processes = new Map<string, ManagedProcess>();
  for (const [position, name] of nodeIds.entries()) {
    const [grpc_port, metrics_port] = [at(2 + position), at(5 + position)];
    const one = { grpc_port, metrics_port, master_addr: master };
    processes.set(name, goProgram(folder, goNodes, { program: "go-data", name, config: one }));
    processes.get(name)?.start();
  }
  const hasAll = async (): Promise<true | undefined> =>
    (await client.state()).nodes.length === nodeIds.length || undefined;
  await eventually("the data nodes are there", hasAll, patienceMs);
  const [rest_port, grpc_port, metrics_port] = [at(8), at(9), at(10)];
  const rest = { rest_port, grpc_port, metrics_port, master_addr: master, python_enabled: false };
  const coordination = goProgram(folder, goNodes, {
    program: "go-coordination",
    name: "old-coordination",
    config: rest,
  });
  coordination.start();
  const call = async (method: string, path: string, body?: object): Promise<boolean> => {
    const headers = { "content-type": "application/json" };
    const sent = body === undefined ? {} : { body: JSON.stringify(body), headers };
    const answer = await fetch(`http://127.0.0.1:${String(rest_port)}${path}`, { method, ...sent });
    await answer.arrayBuffer();
    return answer.ok;
  };
  const isUp = async (): Promise<true | undefined> => (await call("GET", "/")) || undefined;
  await eventually("the coordination node answers", isUp, patienceMs);
  const make = async (name: string, shards: number, replicas = 0): Promise<void> => {
    const index = { number_of_shards: shards, number_of_replicas: replicas };
    if (!(await call("PUT", `/${name}`, { settings: { index } }))) throw new Error(name);
  };
  const put = (name: string, id: number): Promise<void> =>
    // The Go master creates shards after it has responded.
    eventually(
      `a document in ${name}`,
      async () => (await call("PUT", `/${name}/_doc/d${String(id)}`, { id })) || undefined,
      patienceMs,
    ).then(() => undefined);
  await make("books", 3);
  await make("films", 2);
  await make("again", 2);
  for (const [name, count] of Object.entries({ ...documentCounts, again: 5 })) {
    for (let id = 0; id < count; id += 1) await put(name, id);
  }
  await call("DELETE", "/again");
  await make("again", 1);
  await put("again", 7);
  await make("copies", 1, 1);
  await make("Old", 1);
  await put("Old", 1);
  if (globalThis.process.env["RECORD_GO_MASTER"] !== undefined) {
    writeFileSync(recording, `${JSON.stringify(await client.state(), undefined, 2)}\n`);
  }
  return {
    ...overNodes(folder, processes),
    master,
    state: () => client.state(),
    addLate: async () => {
      await make("late", 1);
      await put("late", 1);
    },
    stopMaster: async () => {
      await coordination.kill();
      await goMaster.kill();
    },
    close: async () => {
      client.close();
      await endNodes(processes);
      for (const one of [coordination, goMaster]) {
        await one.kill();
        one.close();
      }
    },
  };
}

async function startRecorded(folder: string): Promise<OldCluster> {
  const recorded = JSON.parse(readFileSync(recording, "utf8")) as ClusterStateResponse__Output;
  const ports = await freePorts(nodeIds.length);
  const portOf = new Map(nodeIds.map((nodeId, at) => [nodeId as string, ports[at] ?? 0]));
  let state: ClusterStateResponse__Output = {
    ...recorded,
    nodes: recorded.nodes.map((node) => {
      return { ...node, grpc_port: portOf.get(node.node_id) ?? 0 };
    }),
  };
  const server = new Server();
  server.addService(wire.MasterService.service, {
    GetClusterState: (
      _call: unknown,
      reply: (error: null, answer: ClusterStateResponse) => void,
    ) => {
      reply(null, state);
    },
    RegisterNode: (_call: unknown, reply: (error: null, answer: object) => void) => {
      reply(null, { acknowledged: true });
    },
  });
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) => {
      if (error === null) resolve(bound);
      else reject(error);
    });
  });
  const master = `127.0.0.1:${String(port)}`;
  const processes = new Map(
    nodeIds.map((name) => {
      const args = ["--node-id", name, "--grpc-port", String(portOf.get(name)), "--mode", "go"];
      const places = ["--master", master, "--data-dir", join(folder, name)];
      const command = { program: devnodeProgram, args: [...args, ...places] };
      return [name, new ManagedProcess(name, command, join(folder, `${name}.log`))];
    }),
  );
  for (const node of processes.values()) node.start();
  const fill = async (name: string): Promise<void> => {
    const table = state.routing_table?.indices[name]?.shards ?? {};
    const shards = Object.values(table);
    for (const [at, { shard_id: shard, allocation }] of shards.entries()) {
      const client = new DataNodeClient(portOf.get(allocation?.node_id ?? "") ?? 0);
      await eventually("a data node answers", () => client.create(name, shard), patienceMs);
      const all = documentCounts[name] ?? 1;
      for (let id = at; id < all; id += shards.length)
        await client.put(name, shard, `d${String(id)}`);
      client.close();
    }
  };
  for (const { index_name: name } of state.indices) if (name !== "copies") await fill(name);
  await fillCopies(state, portOf);
  return {
    ...overNodes(folder, processes),
    master,
    state: () => Promise.resolve(state),
    addLate: async () => {
      state = withLate(state);
      await fill("late");
    },
    stopMaster: () => {
      server.forceShutdown();
      return Promise.resolve();
    },
    close: async () => {
      server.forceShutdown();
      await endNodes(processes);
    },
  };
}

/** The copy that has the document is not the one that the master names. */
async function fillCopies(
  state: ClusterStateResponse__Output,
  portOf: ReadonlyMap<string, number>,
): Promise<void> {
  const named = state.routing_table?.indices["copies"]?.shards[0]?.allocation?.node_id;
  const other = nodeIds.find((nodeId) => nodeId !== named) ?? "";
  for (const nodeId of [named ?? "", other]) {
    const client = new DataNodeClient(portOf.get(nodeId) ?? 0);
    await client.create("copies", 0);
    if (nodeId === other) await client.put("copies", 0, "d0");
    client.close();
  }
}

/** Returns the state after the index `late` was created. */
function withLate(state: ClusterStateResponse__Output): ClusterStateResponse__Output {
  const [index] = state.indices.filter(({ settings }) => settings?.number_of_shards === 1);
  const table = state.routing_table;
  const like = table?.indices[index?.index_name ?? ""];
  if (index === undefined || table === null || like === undefined) throw new Error("no such index");
  const late = { ...index, index_name: "late", index_uuid: "late-uuid" };
  const indices = { ...table.indices, late: { ...like, index_name: "late" } };
  return {
    ...state,
    version: state.version + 3,
    indices: [...state.indices, late],
    routing_table: { ...table, indices },
  };
}
