/**
 * Runs a coordination node (the REST front end of the older Go implementation) against this
 * project's masters, for the import test. Without the Go binary, a stub serves only `_search`. Like
 * the real node, it reads the routing table and counts the documents of each shard.
 */
import { once } from "node:events";
import { createServer, type Server } from "node:http";

import { MasterClient } from "../master-client.js";
import { freePorts, eventually } from "../processes.js";
import { GoDataNodeClient } from "./go-data-node-client.js";
import { goProgram } from "./old-cluster.js";

export interface Coordination {
  /** Port of the REST API. */
  readonly port: number;
  close(): Promise<void>;
}

/** Runs the binary in `goFolder` if given, or the stub. Files and logs go into `folder`. */
export async function startCoordination(
  folder: string,
  goFolder: string | undefined,
  master: string,
): Promise<Coordination> {
  const [rest_port = 0, grpc_port, metrics_port] = await freePorts(3);
  if (goFolder === undefined) return startStub(rest_port, master);
  const config = { rest_port, grpc_port, metrics_port, master_addr: master, python_enabled: false };
  const name = "new-coordination";
  const node = goProgram(folder, goFolder, { program: "go-coordination", name, config });
  node.start();
  const url = `http://127.0.0.1:${String(rest_port)}/`;
  const isUp = async (): Promise<true | undefined> => (await fetch(url)).ok || undefined;
  await eventually("the coordination node answers", isUp, 60_000);
  return {
    port: rest_port,
    close: async () => {
      await node.kill();
      node.close();
    },
  };
}

async function startStub(port: number, masterAddress: string): Promise<Coordination> {
  const master = new MasterClient(masterAddress);
  const server: Server = createServer((request, response) => {
    const indexName = /^\/([^/]+)\/_search$/.exec(request.url ?? "")?.[1] ?? "";
    countDocuments(master, indexName).then(
      (value) => {
        response.end(JSON.stringify({ hits: { total: { value, relation: "eq" } } }));
      },
      (error: unknown) => {
        response.writeHead(500).end(String(error));
      },
    );
  });
  await once(server.listen(port, "127.0.0.1"), "listening");
  return {
    port,
    close: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
      master.close();
    },
  };
}

async function countDocuments(master: MasterClient, name: string): Promise<number> {
  const { routing_table: table, nodes } = await master.state();
  const shards = Object.values(table?.indices[name]?.shards ?? {});
  if (shards.length === 0) throw new Error(`index ${name} not found in routing table`);
  let total = 0;
  for (const { shard_id: shard, allocation } of shards) {
    const node = nodes.find((candidate) => candidate.node_id === allocation?.node_id);
    if (allocation?.state !== "SHARD_STATE_STARTED" || node === undefined) {
      throw new Error(`shard ${String(shard)} of ${name} is not started`);
    }
    const client = new GoDataNodeClient(node.grpc_port);
    total += await client.count(name, shard);
    client.close();
  }
  return total;
}
