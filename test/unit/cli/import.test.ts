/** An import from a Go master that changes meanwhile, and what stops one before it begins. */
import { Server, ServerCredentials } from "@grpc/grpc-js";
import { expect, it, onTestFinished } from "vitest";

import { toJson } from "../../../src/cli/context.js";
import { readGoCluster } from "../../../src/cli/tools/go-cluster.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import type { ClusterStateResponse } from "../../../src/common/generated/quidditch/master/ClusterStateResponse.js";
import { wire } from "../../../src/common/net/protocol/load.js";
import { VirtualClock } from "../../support/virtual-clock.js";
import { runAdminCommand } from "../../support/cli/run-admin-command.js";
import { RecordedTerminal } from "../../support/cli/recorded-terminal.js";
import { freePorts } from "../../support/processes.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";

interface Scene {
  readonly harness: GrpcHarness;
  readonly run: (...flags: readonly string[]) => Promise<RecordedTerminal>;
  /** Terminals of all runs, including those that failed. */
  readonly terminals: readonly RecordedTerminal[];
}

/** `states`: the answers of the Go master. The last one repeats forever. */
async function start(
  states: readonly ClusterStateResponse[],
  featureVersion = featureVersionMax,
): Promise<Scene> {
  const view = { featureVersion, newest: featureVersionMax, waitsFor: [] };
  const upgradeAdmin = { upgrade: () => view, finishUpgrade: () => Promise.resolve(view) };
  const harness = new GrpcHarness({ upgradeAdmin });
  await harness.start();
  onTestFinished(() => harness.stop());
  const { controlPlane } = harness;
  controlPlane.state = { ...controlPlane.state, featureVersion };
  const server = new Server();
  let reads = 0;
  server.addService(wire.MasterService.service, {
    GetClusterState: (
      _call: unknown,
      reply: (error: null, answer: ClusterStateResponse) => void,
    ) => {
      reply(null, states[Math.min(reads, states.length - 1)] ?? {});
      reads += 1;
    },
  });
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) => {
      if (error === null) resolve(bound);
      else reject(error);
    });
  });
  onTestFinished(() => {
    server.forceShutdown();
  });
  const terminals: RecordedTerminal[] = [];
  const run = async (...flags: readonly string[]): Promise<RecordedTerminal> => {
    const from = ["--from", `127.0.0.1:${String(port)}`];
    const endpoint = ["--endpoint", `127.0.0.1:${String(harness.port)}`];
    const terminal = new RecordedTerminal();
    terminals.push(terminal);
    const args = ["import", ...from, ...endpoint, ...flags];
    await runAdminCommand(args, { clock: VirtualClock.skippingWaits(), terminal });
    return terminal;
  };
  return { harness, run, terminals };
}

/** The state of a Go master whose only data node is down. */
async function stateOf(
  version: number,
  ...names: readonly string[]
): Promise<ClusterStateResponse> {
  const node = { node_id: "data-1", node_type: "NODE_TYPE_DATA", bind_addr: "127.0.0.1" } as const;
  const shards = { 0: { shard_id: 0, allocation: { node_id: "data-1" } } };
  const [closedPort = 0] = await freePorts(1);
  return {
    version,
    master_node: { node_id: "old" },
    nodes: [{ ...node, grpc_port: closedPort }],
    indices: names.map((name) => {
      const settings = { number_of_shards: 1, number_of_replicas: 0 };
      return { index_name: name, index_uuid: `uuid-${name}`, settings };
    }),
    routing_table: {
      indices: Object.fromEntries(names.map((name) => [name, { index_name: name, shards }])),
    },
  };
}

it("'import' copies each index once, even if the legacy Go master's indices change during the import", async () => {
  const [before, after] = [await stateOf(7, "logs", "gone"), await stateOf(9, "logs", "late")];
  const { harness, run } = await start([before, { ...after, nodes: before.nodes ?? [] }]);
  const first = await run();
  expect(first.stderr.join("\n")).toMatch(/has changed; reading it again/);
  expect(first.stderr.join("\n")).toMatch(
    /index gone was deleted on the Go master after its import/,
  );
  const { indices, nodes } = harness.controlPlane.state;
  expect([...indices.keys()].sort()).toEqual(["gone", "late", "logs"]);
  expect(indices.get("late")?.uuid).toBe("uuid-late");
  expect(nodes.get("data-1")?.incarnation).toBe(1);
  const { version } = harness.controlPlane.state;

  const again = await run("--json");
  expect(harness.controlPlane.state.version).toBe(version);
  const report = JSON.parse(again.stdout.join("\n")) as { indices: { outcome: string }[] };
  expect(report.indices.map(({ outcome }) => outcome)).toEqual(["here", "here"]);
});

it("'import' changes nothing with --dry-run, or if the target cluster has an unfinished upgrade", async () => {
  const states = [await stateOf(7, "logs")];
  const dry = await start(states);
  expect((await dry.run("--dry-run")).stdout.join("\n")).toMatch(
    /^logs +1 +data-1 +can be imported/m,
  );
  const early = await start(states, 1);
  await expect(early.run()).rejects.toThrow(
    /needs feature version \d+.*`quidditch-admin upgrade finish`/,
  );
  for (const { harness } of [dry, early]) expect(harness.controlPlane.proposals).toEqual([]);
});

it("'import' fails if the source is not a legacy Go master or lacks the requested index", async () => {
  const own = await start([{ ...(await stateOf(7)), cluster_uuid: "c" }]);
  await expect(own.run()).rejects.toThrow(/is not a Go master/);
  const { run } = await start([await stateOf(7, "logs")]);
  await expect(run("--index", "books")).rejects.toThrow(/has no index books/);
});

it("'import' suggests another --from address if the legacy Go master refuses the connection", async () => {
  const [port = 0] = await freePorts(1);
  const read = readGoCluster({ host: "127.0.0.1", port }, 5_000);
  await expect(read).rejects.toThrow(/connection refused; .* --from for another one\n/);
});

it("the JSON output of 'import' keeps index names unchanged", () => {
  const shown = {
    nodeId: "data-1",
    shards: new Map([
      ["Old/0", 3],
      ["_x/1", 0],
    ]),
  };
  expect(JSON.parse(toJson({ shown }))).toEqual({
    shown: { node_id: "data-1", shards: { "Old/0": 3, "_x/1": 0 } },
  });
});

it("'import' reports a dangling shard copy only if its index could not be imported", async () => {
  const { harness, run, terminals } = await start([await stateOf(7, "Old", "logs")]);
  await run("--index", "logs");
  const { controlPlane } = harness;
  const dangling = ["Old", "logs"].map((indexName) => ({ indexName, indexUuid: "", shard: 0 }));
  const { epoch } = controlPlane.leader();
  controlPlane.accept({ kind: "node.dangling", epoch, nodeId: "data-1", dangling });
  await expect(run("--json")).rejects.toThrow(/cannot import 1 of 2 indices/);
  const report: unknown = JSON.parse(terminals[1]?.stdout.join("\n") ?? "");
  expect(report).toMatchObject({ left_over: ["Old (data-1)"] });
});

it("the import summary counts existing indices separately from imported ones", async () => {
  const { run } = await start([await stateOf(7, "books", "films", "logs")]);
  const summary = async (...flags: readonly string[]): Promise<string | undefined> =>
    (await run(...flags)).stderr.at(-1);
  expect(await summary("--index", "logs")).toMatch(/^imported 1 index\. Now/);
  expect(await summary("--dry-run")).toMatch(/^2 indices can be imported \(1 already existed\);/);
  expect(await summary()).toMatch(/^imported 2 indices \(1 already existed\)\. Now/);
  expect(await summary()).toMatch(/^imported 0 indices \(3 already existed\)\. Now/);
});
