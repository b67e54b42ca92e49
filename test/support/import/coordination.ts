/**
 * Runs a coordination node (the REST front end of the older Go implementation) against this
 * project's masters, for the import test. Without the Go binary, a stub serves only `_search`. The
 * stub reads the routing table, like the real node, and adds up the document counts of the shards.
 */
import { once } from "node:events";
import { createServer, type Server } from "node:http";

import { MasterClient } from "../master-client.js";
import { freePorts, eventually } from "../processes.js";
import { GoDataNodeClient } from "./go-data-node-client.js";
import { newGoProcess } from "./old-cluster.js";

export interface CoordinationNode {
  /** Port of the REST API. */
  readonly port: number;
  close(): Promise<void>;
}

/** Runs the Go binary in `goFolder` if given, or the stub. Files and logs go into `folder`. */
export async function startCoordinationNode(
  folder: string,
  goFolder: string | undefined,
  masterAddress: string,
): Promise<CoordinationNode> {
  const [rest_port = 0, grpc_port, metrics_port] = await freePorts(3);
  if (goFolder === undefined) return startStub(rest_port, masterAddress);
  const ports = { rest_port, grpc_port, metrics_port };
  const config = { ...ports, master_addr: masterAddress, python_enabled: false };
  const name = "new-coordination";
  const node = newGoProcess(folder, goFolder, { program: "go-coordination", name, config });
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

async function startStub(port: number, masterAddress: string): Promise<CoordinationNode> {
  const master = new MasterClient(masterAddress);
  const server: Server = createServer((request, response) => {
    const indexName = /^\/([^/]+)\/_search$/.exec(request.url ?? "")?.[1] ?? "";
    countDocuments(master, indexName).then(
      (count) => {
        response.end(JSON.stringify({ hits: { total: { value: count, relation: "eq" } } }));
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

async function countDocuments(master: MasterClient, indexName: string): Promise<number> {
  const { routing_table: table, nodes } = await master.state();
  const shards = Object.values(table?.indices[indexName]?.shards ?? {});
  if (shards.length === 0) throw new Error(`index ${indexName} not found in routing table`);
  let total = 0;
  for (const { shard_id: shard, allocation } of shards) {
    const node = nodes.find((candidate) => candidate.node_id === allocation?.node_id);
    if (allocation?.state !== "SHARD_STATE_STARTED" || node === undefined) {
      throw new Error(`shard ${String(shard)} of ${indexName} is not started`);
    }
    const client = new GoDataNodeClient(node.grpc_port);
    total += await client.countDocuments(indexName, shard);
    client.close();
  }
  return total;
}
