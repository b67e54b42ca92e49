/**
 * A client that shares no code with us: Python's grpcio with stubs generated from our proto. Runs
 * where Debian's python3-grpcio, protobuf-compiler and protobuf-compiler-grpc are installed, which
 * `.ci/run` sees to.
 */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterEach, describe, expect, it } from "vitest";

import { MasterClient } from "../support/master-client.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually } from "../support/processes.js";
import {
  makePythonStubs,
  skipWithoutPythonGrpc,
  python,
  pythonProgramsFolder,
} from "../support/python-grpc.js";

const run = promisify(execFile);

let cluster: ProcessCluster | undefined;

afterEach(async () => {
  await cluster?.close();
  cluster = undefined;
});

describe("a Python client", () => {
  it("can change and watch the cluster state, and use gRPC reflection, through a follower", async (context) => {
    await skipWithoutPythonGrpc(context);
    const made = await ProcessCluster.create();
    cluster = made;
    const stubs = await makePythonStubs(made.directory, ["master.proto", "reflection.proto"]);
    made.startAll();
    const client = new MasterClient(made.grpcAddress(0));
    const state = await eventually("a leader", () =>
      client.state("CONSISTENCY_LINEARIZABLE", 2000),
    );
    client.close();
    const leader = state.master_node?.node_id;
    const follower = made.configs.findIndex((place) => place.nodeId !== leader);
    const script = join(pythonProgramsFolder, "client.py");
    const { stdout } = await run(python, [script, stubs, made.grpcAddress(follower)]);
    const seen = JSON.parse(stdout) as Record<string, unknown>;
    expect(seen).toMatchObject({
      registered: true,
      nodes: ["python-node"],
      master_node: leader,
      created: true,
      watched: ["from-python"],
      watched_after: true,
      routing: [0, 1, 2],
      allocation_set: true,
      settings_set: true,
      unknown_index: "NOT_FOUND",
      methods: 15,
      labels_is_map: true,
    });
    expect(seen["services"]).toEqual(
      expect.arrayContaining(["grpc.health.v1.Health", "quidditch.master.MasterService"]),
    );
  });
});
