/** `node rollout` in virtual time, with everything that can go wrong. */
import { describe, expect, it } from "vitest";

import { parseAdminArguments } from "../../../src/cli/command-line/arguments.js";
import { recordChanges, recordOf } from "../../../src/cli/nodes/rollout-record.js";
import { pause } from "../../../src/common/host/pause.js";
import { clusterHealth } from "../../../src/master/state/health.js";
import { primaryOf } from "../../../src/common/model/model.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import { serviceOf } from "../../support/cli/simulated-admin.js";
import {
  inBackground,
  type ClusterLayout,
  type Restart,
  RolloutFixture,
  SimulatedRollout,
} from "../../support/cli/simulated-rollout.js";
import { LeaderFixture } from "../../support/data-nodes/leader-fixture.js";

const command = "-- restart {node}";

/** Zones a, b and c have n1, n2 and n3. With more nodes, also n4, n5 and n6. */
function sceneOf(layout: Partial<ClusterLayout> = {}): Promise<RolloutFixture> {
  const zones = ["a", "b", "c"];
  const indices = { indicesCount: 1, shardsCount: 6, replicasCount: 1 };
  return RolloutFixture.create({ nodesCount: 3, zones, ...indices, recoveryMs: 1_000, ...layout });
}

function setsOf({ terminal }: SimulatedRollout): string[] {
  return terminal.stderr.flatMap((line) => /^restarting .*: (.*)/.exec(line)?.[1] ?? []);
}

function expectFinished(scene: RolloutFixture, rollout: SimulatedRollout, exit = 0): void {
  expect(rollout).toMatchObject({ exit, error: "" });
  expect([...scene.stoppedNodeIds].sort()).toEqual([...scene.cluster.nodes.keys()].sort());
  expect(scene.redShardsCountMax).toBe(0);
  expect(scene.strayCopies).toEqual([]);
  expect(clusterHealth(scene.state).status).toBe("GREEN");
  expect(scene.state.intents.size).toBe(0);
}

describe("a rolling restart of data nodes", () => {
  it("restarts a whole zone at a time", async () => {
    const scene = await sceneOf({ nodesCount: 6, shardsCount: 12, recoveryMs: 4_000 });
    const rollout = await scene.run(command, scene.restartWithDowntime(3_000));
    expectFinished(scene, rollout);
    expect(setsOf(rollout)).toEqual(["n1, n4", "n2, n5", "n3, n6"]);
  });

  it("keeps primaries off a restarted node until coordinating nodes can reach that node", async () => {
    const scene = await sceneOf();
    const changes = { "cluster.routing.allocation.coordination_delays": "on" };
    await scene.propose({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    await scene.propose({ kind: "cluster.settings", changes });
    const { clock } = scene.cluster;
    const returnsAtMs = new Map<string, number>();
    const rollout = scene.start(command, (nodeId, signal) => {
      returnsAtMs.set(nodeId, clock.monotonicMs() + 3_000);
      return scene.restartWithDowntime(3_000)(nodeId, signal);
    });
    const earlyNodeIds = new Set<string>();
    await scene.until(() => {
      for (const shard of scene.state.indices.get("i1")?.shards ?? []) {
        const { nodeId = "" } = primaryOf(shard) ?? {};
        const upMs = clock.monotonicMs() - (returnsAtMs.get(nodeId) ?? Infinity);
        if (upMs >= 0 && upMs < 35_000) earlyNodeIds.add(nodeId);
      }
      return rollout.exit !== undefined;
    });
    expectFinished(scene, rollout);
    expect([...earlyNodeIds]).toEqual([]);
    expect(rollout.terminal.stderr.join()).toContain("until Go coordination nodes reach");
  });

  it("restarts at most --limit nodes at a time in a cluster without zones", async () => {
    const scene = await sceneOf({ nodesCount: 6, zones: [], shardsCount: 3 });
    const rollout = await scene.run(`--limit 2 ${command}`, scene.restartWithDowntime(3_000));
    expectFinished(scene, rollout);
    expect(Math.max(...setsOf(rollout).map((set) => set.split(",").length))).toBe(2);
  });

  it("restarts a node without waiting for recoveries of shards on other nodes", async () => {
    const scene = await sceneOf({ nodesCount: 0, indicesCount: 0 });
    const add = (nodeId: string, zone: string): Promise<void> =>
      scene.cluster
        .addNode(nodeId, { labels: { zone }, equipment: { recoveryMs: 20_000 } })
        .start();
    inBackground(Promise.all([add("n1", "a"), add("n3", "c")]));
    await scene.cluster.clock.advance(3_000);
    await scene.createIndex("logs", 1, 1);
    await scene.settle();
    inBackground(add("n2", "b"));
    await scene.settle();
    scene.start(command, scene.restartWithDowntime(3_000));
    await scene.until(() => scene.stoppedNodeIds.includes("n2"));
    expect(clusterHealth(scene.state).initializingShards).toBe(1);
  });

  it("skips nodes that join later, and nodes that were down at the start", async () => {
    const scene = await sceneOf({ nodesCount: 4, shardsCount: 2 });
    scene.cluster.node("n4").crash();
    await scene.cluster.clock.advance(5_000);
    const rollout = scene.start(command, scene.restartWithDowntime(3_000));
    await scene.until(() => scene.stoppedNodeIds.length > 0);
    inBackground(scene.cluster.addNode("n5", { labels: { zone: "c" } }).start());
    await scene.until(() => rollout.exit !== undefined);
    expect(rollout).toMatchObject({ exit: 0, error: "" });
    expect([...scene.stoppedNodeIds].sort()).toEqual(["n1", "n2", "n3"]);
    expect(rollout.terminal.stdout).toEqual(["restarted 3 of 4 data nodes"]);
    expect(rollout.terminal.stderr.at(-1)).toMatch(/^warning: not restarted.*: n4$/);
    expect(scene.redShardsCountMax).toBe(0);
  });
});

describe("an interrupted rolling restart", () => {
  it("resumes with the node that it was about to restart", async () => {
    const scene = await sceneOf();
    const first = scene.start(command, (nodeId, signal) =>
      nodeId === "n2"
        ? new Promise(() => undefined)
        : scene.restartWithDowntime(3_000)(nodeId, signal),
    );
    await scene.until(() => first.commands.includes("n2"));
    first.kill();
    const second = await scene.run(command, scene.restartWithDowntime(3_000));
    expectFinished(scene, second);
    expect(second.terminal.stderr[0]).toMatch(/^continuing the rollout that eve .*: 1 of 3 nodes/);
  });

  it("starts from the beginning after --cancel", async () => {
    const scene = await sceneOf();
    const first = scene.start(command, scene.restartWithDowntime(3_000));
    await scene.until(() => scene.stoppedNodeIds.length === 1);
    expect((await scene.run("--cancel")).terminal.stdout).toEqual(["cancelled the rollout"]);
    await scene.until(() => first.exit !== undefined);
    expect(first).toMatchObject({ exit: 1, commands: ["n1"] });
    expect(first.error).toContain("cancelled");
    expect((await scene.run(command, scene.restartWithDowntime(1_000))).commands).toEqual([
      "n1",
      "n2",
      "n3",
    ]);
  });

  it("does not count a node as restarted if the same process registers again", async () => {
    const scene = await sceneOf();
    await scene.run(command);
    const { nodeId, nodeType, bindAddr, grpcPort, attributes, capabilities, processUuid } =
      scene.state.nodes.get("n2") ?? expect.unreachable();
    const same = { nodeId, nodeType, bindAddr, grpcPort, attributes, capabilities, processUuid };
    await scene.propose({ kind: "node.register", ...same });
    expectFinished(scene, await scene.run(command, scene.restartWithDowntime(1_000)));
  });
});

describe("concurrent rolling restarts", () => {
  it("the second fails while the first is running", async () => {
    const scene = await sceneOf();
    const first = scene.start(command, async (nodeId, signal) => {
      if (nodeId === "n1") await pause(scene.cluster.clock, 40_000);
      return scene.restartWithDowntime(1_000)(nodeId, signal);
    });
    await scene.until(() => first.commands.length > 0);
    const second = await scene.run(command, scene.restartWithDowntime(1_000));
    expect(second).toMatchObject({ exit: 1, commands: [] });
    expect(second.error).toContain("another rollout is running");
    await scene.until(() => first.exit !== undefined);
    expectFinished(scene, first);
  });

  it("each node is restarted only once if two runs start together", async () => {
    const scene = await sceneOf({ nodesCount: 6 });
    const both = [command, `--yes ${command}`].map((line) =>
      scene.start(line, scene.restartWithDowntime(3_000)),
    );
    await scene.until(() => both.every(({ exit }) => exit !== undefined));
    expectFinished(scene, both.find(({ exit }) => exit === 0) ?? expect.unreachable());
  });

  it("a rolling restart waits for a restart that an operator has just scheduled", async () => {
    const scene = await sceneOf();
    const rollout = scene.start(command, scene.restartWithDowntime(1_000));
    const terms = { replacementId: "", owner: "bob", reason: "", expiresAtMs: 0 };
    rollout.beforeCall = async (method) => {
      if (method !== "SetNodeIntent") return;
      await scene.propose({ kind: "node.intent", nodeId: "n2", intent: "restart", ...terms });
    };
    await scene.cluster.clock.advance(15_000);
    expect(rollout).toMatchObject({ exit: undefined, commands: [] });
    expect(scene.state.intents.sortedKeys()).toEqual(["restart/n2"]);
    expect(rollout.terminal.stderr.at(-1)).toContain("the announced restart of n2");
  });

  it("only one of two requests to reserve the same node for a restart succeeds", async () => {
    const scene = await sceneOf({ indicesCount: 0 });
    const service = serviceOf(scene.cluster);
    const caller = { peerAddress: "admin:1", signal: new AbortController().signal };
    const announce = (reason: string, replaces = reason): Promise<string> => {
      const intent = { node_id: "n1", kind: "NODE_INTENT_KIND_RESTART", expires_in_ms: 9_000 };
      return service(
        "SetNodeIntent",
        { ...intent, reason, replaces_reason: replaces },
        caller,
      ).then(
        () => "set",
        (thrown: unknown) => (thrown as Error).message,
      );
    };
    const [a, b] = await Promise.all([announce("a"), announce("b")]);
    expect([a, b]).toEqual(["set", expect.stringContaining("has another intent")]);
    expect([await announce("a", "x"), await announce("b", "a")]).toEqual(["set", "set"]);
  });
});

describe("for safety, a rolling restart", () => {
  it("stops after the current batch of nodes if one node's restart command fails", async () => {
    const scene = await sceneOf({ nodesCount: 6 });
    const rollout = await scene.run(command, (nodeId, signal) =>
      nodeId === "n1"
        ? Promise.resolve("failed")
        : scene.restartWithDowntime(8_000)(nodeId, signal),
    );
    expect(rollout).toMatchObject({ exit: 1, commands: ["n1", "n4"] });
    expect(rollout.error).toContain("the restart of n1 failed");
    expect(scene.state.intents.size).toBe(0);
    expectFinished(scene, await scene.run(command, scene.restartWithDowntime(1_000)));
  });

  it("stops if a node's restart command hangs", async () => {
    const scene = await sceneOf();
    const signals: AbortSignal[] = [];
    const rollout = await scene.run(`--expires 15s ${command}`, (_, signal) => {
      signals.push(signal);
      return new Promise(() => undefined);
    });
    expect(rollout.exit).toBe(1);
    expect(rollout.error).toContain("the command for n1 did not finish within 15 s");
    expect(signals.map(({ aborted }) => aborted)).toEqual([true]);
  });

  it("stops if the restart command succeeds without restarting the node", async () => {
    const scene = await sceneOf();
    const rollout = await scene.run(command, () => Promise.resolve(undefined));
    expect(rollout).toMatchObject({ exit: 1, commands: ["n1"] });
    expect(rollout.terminal.stderr).toContain(
      "n1: the command succeeded, but the node was not restarted",
    );
  });

  it("stops by default if a restarted node stays down", async () => {
    const scene = await sceneOf();
    const restart: Restart = (nodeId, signal) =>
      nodeId === "n2"
        ? scene.stop(nodeId).then(() => undefined)
        : scene.restartWithDowntime(1_000)(nodeId, signal);
    const first = await scene.run(`--expires 15s ${command}`, restart);
    expect(first.exit).toBe(10);
    expect(first.error).toContain("n2 did not return within 15 s");
    const second = await scene.run(command, restart);
    expect(second).toMatchObject({ exit: 10, commands: [] });
    expect(second.error).toContain("less healthy than before the rollout: n2 is down");
    const third = await scene.run(`--accept-health ${command}`, restart);
    expect(third).toMatchObject({ exit: 0, commands: ["n3"] });
    expect(scene.redShardsCountMax).toBe(0);
  });

  it("stops if shard copies fail to recover on a restarted node", async () => {
    const scene = await sceneOf({ replicasCount: 2, shardsCount: 1 });
    const rollout = await scene.run(command, async (nodeId, signal) => {
      await scene.restartWithDowntime(4_000)(nodeId, signal);
      scene.cluster.node(nodeId).setFaults({ failRecoveryPercent: 50 });
      return undefined;
    });
    expect(rollout).toMatchObject({ exit: 10, commands: ["n1"] });
    expect(rollout.error).toContain("1 more copy is unassigned");
  });

  it("requires --allow-downtime to restart nodes that have unreplicated shards", async () => {
    const scene = await sceneOf({ replicasCount: 0, shardsCount: 2 });
    const first = await scene.run(command, scene.restartWithDowntime(3_000));
    expect(first).toMatchObject({ exit: 1, commands: { length: 1 } });
    expect(first.error).toMatch(/^cannot restart n\d, n\d: .*--allow-downtime/);
    expect(scene.redShardsCountMax).toBe(0);
    const second = await scene.run(`--allow-downtime ${command}`, scene.restartWithDowntime(3_000));
    expect(second).toMatchObject({ exit: 0, commands: { length: 2 } });
    expect(scene.redShardsCountMax).toBe(1);
  });

  it("requires --allow-downtime for legacy data nodes, which do not support replicas", async () => {
    const leader = await LeaderFixture.start({ go: 2 });
    await leader.createIndex("logs", { numberOfShards: 2, numberOfReplicas: 1 });
    await leader.clock.advance(2_000);
    const run = async (line: string): Promise<SimulatedRollout> => {
      const rollout = new SimulatedRollout(leader, line, async (nodeId) => {
        leader.node(nodeId).kill();
        await pause(leader.clock, 2_000);
        leader.node(nodeId).restart();
        await leader.join(leader.node(nodeId));
        return undefined;
      });
      for (let s = 0; s < 100 && rollout.exit === undefined; s += 1)
        await leader.clock.advance(1_000);
      return rollout;
    };
    expect(await run(command)).toMatchObject({ exit: 1, commands: [] });
    const allowed = await run(`--allow-downtime ${command}`);
    expect(allowed).toMatchObject({ exit: 0, error: "" });
    expect(setsOf(allowed)).toEqual(["g1", "g2"]);
  });

  it.each(["n4;reboot", "-oProxyCommand=x", "a b", "$(id)"])(
    "rejects the node ID '%s' as unsafe in a shell",
    async (id) => {
      const scene = await sceneOf({ nodesCount: 0, indicesCount: 0 });
      inBackground(scene.cluster.addNode(id).start());
      await scene.cluster.clock.advance(1_000);
      const { version } = scene.state;
      const rollout = await scene.run(command);
      expect(rollout).toMatchObject({ exit: 1, commands: [] });
      expect(rollout.error).toContain("is not safe in a command");
      expect(scene.state.version).toBe(version);
    },
  );
});

describe("a rolling restart that an external script drives", () => {
  function nodesOf({ terminal }: SimulatedRollout): string[] {
    const { nodes } = JSON.parse(terminal.stdout.join("")) as { nodes: { node_id: string }[] };
    return nodes.map((node) => node.node_id);
  }

  it("gives the script one batch of nodes per CLI call until all nodes are restarted", async () => {
    const scene = await sceneOf();
    let call = await scene.run("--json");
    for (; call.exit === 0; call = await scene.run("--json")) {
      const [nodeId = "", ...others] = nodesOf(call);
      expect(others).toEqual([]);
      expect(scene.state.intents.sortedKeys()).toEqual([`restart/${nodeId}`]);
      inBackground(scene.restartWithDowntime(3_000)(nodeId, new AbortController().signal));
    }
    expectFinished(scene, call, 3);
    expect(nodesOf(call)).toEqual([]);
  });

  it("returns an unfinished batch of nodes again only with the flag --take-over", async () => {
    const scene = await sceneOf();
    expect(nodesOf(await scene.run("--json"))).toEqual(["n1"]);
    const again = await scene.run("--json --timeout 40s");
    expect(again).toMatchObject({ exit: 75, terminal: { stdout: [] } });
    expect(nodesOf(await scene.run("--json --take-over"))).toEqual(["n1"]);
    await scene.run("--cancel");
    expect(scene.state.intents.size).toBe(0);
  });

  it("lists the next nodes without changing anything if --dry-run is given", async () => {
    const scene = await sceneOf();
    const { version } = scene.state;
    const rollout = await scene.run(`--dry-run ${command}`);
    expect(rollout).toMatchObject({ exit: 0, commands: [] });
    expect(rollout.terminal.stdout).toEqual(["NODE  HOST      ZONE", "n1    10.0.1.1  a"]);
    expect(scene.state.version).toBe(version);
  });
});

it.each([
  ["n1", "COMMAND must contain {node} or {host}"],
  ["-- sh -c ${node}", "COMMAND must contain {node} or {host}"],
  ["--", "COMMAND is missing"],
  ["--limit 0", "--limit"],
  ["--cancel --dry-run", "--cancel takes no"],
])("the CLI explains the usage error in the command 'node rollout %s'", (line, text) => {
  expect(() => parseAdminArguments(["node", "rollout", ...line.split(" ")])).toThrow(text);
});

it("the progress record of a rolling restart of 1,000 nodes is split across several cluster settings", () => {
  const processes = new Map(Array.from({ length: 1_000 }, (_, n) => [`n${String(n)}`, "12345678"]));
  const counts = { redShardsCount: 0, missingCopiesCount: 2, newestIndexAtMs: 5 };
  const record = { owner: "eve", startedAtMs: 7, downNodes: ["n3"], processes, ...counts };
  const stored = new Map(
    recordChanges(record, new Map()).map((one) => [one.key ?? "", one.value ?? ""]),
  );
  expect(stored.size).toBe(3);
  expect(recordOf(stored)).toEqual(record);
  expect(recordChanges(undefined, stored)).toEqual([...stored.keys()].map((key) => ({ key })));
  stored.delete("cluster.metadata.rollout.2");
  expect(() => recordOf(stored)).toThrow("node rollout --cancel");
});
