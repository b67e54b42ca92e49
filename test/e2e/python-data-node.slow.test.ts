/**
 * A data node that shares no code with ours (python/data_node.py), written only from
 * docs/go-nodes-and-protocol.md and proto/. It shows that the page is sufficient to store
 * documents.
 */
import { Client, credentials } from "@grpc/grpc-js";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";

import type { ShardCopy__Output } from "../../src/common/generated/quidditch/master/ShardCopy.js";
import type { DataNodeStats__Output } from "../../src/common/generated/quidditch/data/DataNodeStats.js";
import { wire } from "../../src/common/net/protocol/load.js";
import { MasterClient, unary } from "../support/master-client.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually, freePorts, ManagedProcess } from "../support/processes.js";
import {
  makePythonStubs,
  skipWithoutPythonGrpc,
  python,
  pythonProgramsFolder,
} from "../support/python-grpc.js";

/** One node's process, and the two services at its port. */
class PythonNode {
  readonly process: ManagedProcess;
  readonly #documents: Client;
  readonly #orders: InstanceType<typeof wire.DataService>;

  constructor(cluster: ProcessCluster, stubs: string, nodeId: string, port: number) {
    const program = join(pythonProgramsFolder, "data_node.py");
    const place = [nodeId, String(port), join(cluster.directory, nodeId), cluster.grpcAddress(0)];
    const command = { program: python, args: ["-B", program, stubs, ...place] };
    this.process = new ManagedProcess(nodeId, command, join(cluster.directory, `${nodeId}.log`));
    const address = `127.0.0.1:${String(port)}`;
    const options = { "grpc.max_reconnect_backoff_ms": 200 };
    this.#documents = new Client(address, credentials.createInsecure(), options);
    this.#orders = new wire.DataService(address, credentials.createInsecure(), options);
  }

  /** Calls `python.Documents`. */
  call(method: "read" | "write", request: object): Promise<object> {
    const path = `/python.Documents/${method}`;
    const write = (value: object): Buffer => Buffer.from(JSON.stringify(value));
    const read = (bytes: Buffer): object => JSON.parse(bytes.toString()) as object;
    return unary<object>((deadline, callback) => {
      this.#documents.makeUnaryRequest(path, write, read, request, { deadline }, callback);
    });
  }

  stats(): Promise<DataNodeStats__Output> {
    return unary<DataNodeStats__Output>((deadline, callback) => {
      this.#orders.GetNodeStats({}, { deadline }, callback);
    });
  }

  /** Orders the deletion of a copy as the leader of an epoch. */
  deleteCopy(allocationId: string, clusterUuid: string, epoch: number): Promise<unknown> {
    const order = { cluster_uuid: clusterUuid, epoch, allocation_id: allocationId };
    return unary((deadline, callback) => {
      this.#orders.DeleteShard({ index_name: "books", order }, { deadline }, callback);
    });
  }

  async close(): Promise<void> {
    await this.process.kill();
    this.process.close();
    this.#documents.close();
    this.#orders.close();
  }
}

let cluster: ProcessCluster | undefined;
let client: MasterClient | undefined;
const nodes = new Map<string, PythonNode>();

afterEach(async () => {
  client?.close();
  await Promise.all([...nodes.values()].map((node) => node.close()));
  nodes.clear();
  await cluster?.close();
  cluster = undefined;
});

interface Place {
  readonly copy: ShardCopy__Output;
  readonly node: PythonNode;
}

/** The primary, as soon as so many copies are started on nodes that run. */
function primary(copyCount: number): Promise<Place> {
  return eventually(`${String(copyCount)} started copies`, async () => {
    const state = await client?.state();
    const copies = state?.routing_table?.indices["books"]?.shards[0]?.copies ?? [];
    const started: Place[] = [];
    for (const copy of copies) {
      const node = nodes.get(copy.node_id);
      const isStarted = copy.state === "SHARD_STATE_STARTED" && node?.process.isRunning === true;
      if (isStarted) started.push({ copy, node });
    }
    const isGreen = state?.status === "CLUSTER_STATUS_GREEN";
    if (started.length < copyCount || (copyCount === 2 && !isGreen)) return undefined;
    return started.find(({ copy }) => copy.is_primary);
  });
}

/** Writes a document to the primary, once that node knows that it is the primary. */
async function write(name: string, source = name): Promise<void> {
  await eventually(`a write of ${name}`, async () => {
    const { copy, node } = await primary(1);
    return node.call("write", { copy: copy.allocation_id, name, source });
  });
}

async function contents({ copy, node }: Place): Promise<string> {
  const documents = Object.entries(await node.call("read", { copy: copy.allocation_id }));
  const sources = documents.map(([, { source }]: [string, { source: string }]) => source);
  return sources.sort().join();
}

describe("a Python data node that was written only from the docs", () => {
  it("loses no document to kill -9 or to a stale leader's delete request", async (context) => {
    await skipWithoutPythonGrpc(context);
    cluster = await ProcessCluster.create(1);
    const stubs = await makePythonStubs(cluster.directory, ["data.proto", "master.proto"]);
    cluster.startAll();
    client = new MasterClient(cluster.grpcAddress(0));
    const ports = await freePorts(2);
    for (const [i, port] of ports.entries()) {
      const node = new PythonNode(cluster, stubs, `n${String(i + 1)}`, port);
      nodes.set(node.process.name, node);
      node.process.start();
    }
    await eventually("two nodes", async () => {
      const state = await client?.state();
      return state?.nodes.length === 2 ? true : undefined;
    });
    await client.createIndex("books", { replicas: 1 });
    const earliest = await primary(2);
    await Promise.all(["a", "b", "c", "d"].map((name) => write(name)));

    // A primary that returns before its absence is detected keeps its term.
    await earliest.node.process.kill();
    earliest.node.process.start();
    await write("a", "A");
    const first = await primary(2);

    await first.node.process.kill();
    await write("e");
    const second = await primary(1);
    expect(second.node).not.toBe(first.node);
    expect(await contents(second)).toBe("A,b,c,d,e");

    // The first node comes back, and is filled from the second.
    first.node.process.start();
    await primary(2);
    await write("f");
    await second.node.process.kill();
    const third = await primary(1);
    expect(third.node).toBe(first.node);
    expect(await contents(third)).toBe("A,b,c,d,e,f");

    // The node must read its epoch from disk, because no master runs when it restarts.
    const { cluster_uuid: uuid = "", epoch = 0 } = await third.node.stats();
    expect(epoch).toBeGreaterThan(0);
    await cluster.master(0).kill();
    await third.node.process.kill();
    third.node.process.start();
    const order = (): Promise<unknown> =>
      third.node.deleteCopy(third.copy.allocation_id, uuid, epoch - 1);
    const refusal = await eventually("an answer", () =>
      order().catch((error: unknown) => (isUnavailable(error) ? undefined : error)),
    );
    expect(refusal).toMatchObject({ code: 9 });
    expect(await contents(third)).toBe("A,b,c,d,e,f");
  });
});

function isUnavailable(error: unknown): boolean {
  return error instanceof Error && "code" in error && error.code === 14;
}
