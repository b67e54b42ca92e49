import { once } from "node:events";
import { readdirSync } from "node:fs";
import { createServer } from "node:net";

import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";

import { plainEquipment } from "../../../../src/node/devnode/simulated-hardware.js";
import { Fleet } from "../../../../src/node/devnode/fleet.js";
import { silentLogger } from "../../../support/cluster/silent-logger.js";
import type { DevNodeOptions, FleetPlan } from "../../../../src/node/devnode/options.js";
import { LocalDevNodes, emptyPrimaryRequest } from "../../../support/devnode/local-dev-nodes.js";
import { freePortRange } from "../../../support/processes.js";

let harness: LocalDevNodes;
let fleet: Fleet | undefined;

beforeEach(async () => {
  harness = await LocalDevNodes.open();
});

afterEach(async () => {
  await fleet?.stop();
  fleet = undefined;
  await harness.close();
});

async function start(plan: FleetPlan, changes: Partial<DevNodeOptions> = {}): Promise<Fleet> {
  const base: DevNodeOptions = {
    nodeId: "n",
    bindAddr: "127.0.0.1",
    grpcPort: 0,
    masters: [harness.master.address],
    dataDir: harness.directory,
    tier: "",
    maxShards: 0,
    labels: { rack: "r1" },
    version: "1.0.0",
    equipment: plainEquipment,
    mode: "reference",
    ...changes,
  };
  fleet = await Fleet.start(base, plan, { logger: silentLogger });
  return fleet;
}

describe("a fleet of data nodes in one process", () => {
  it("starts many nodes, each with its own port and folder, spread over the zones", async () => {
    const made = await start({ count: 20, zones: ["a", "b", "c"] });
    await Promise.all(made.nodes.map((node) => node.registered()));
    expect(new Set(made.nodes.map((node) => node.port)).size).toBe(20);
    expect(readdirSync(harness.directory).filter((name) => name.startsWith("n-"))).toHaveLength(20);
    const zones = harness.master.registrations.map((one) => {
      return [one.node_id, one.attributes?.labels["zone"], one.attributes?.labels["rack"]];
    });
    expect(zones).toContainEqual(["n-1", "a", "r1"]);
    expect(zones).toContainEqual(["n-6", "c", "r1"]);
    expect(zones).toContainEqual(["n-20", "b", "r1"]);
    expect(new Set(harness.master.registrations.map((one) => one.process_uuid)).size).toBe(20);
  });

  it("can kill several nodes and restart them on the same ports with their data", async () => {
    const made = await start({ count: 6, zones: [] });
    const first = made.nodes.find((node) => node.nodeId === "n-1");
    if (first === undefined) throw new Error("no node n-1");
    await harness.openClient(first).create(emptyPrimaryRequest("a1"));
    await made.kill(["n-1", "n-2"]);
    expect(made.nodes).toHaveLength(4);
    await expect(harness.openClient(first).stats()).rejects.toThrow();
    await made.start(["n-1", "n-2"]);
    expect(made.nodes).toHaveLength(6);
    expect(await harness.openClient(first).onlyShardStats()).toMatchObject({ allocation_id: "a1" });
    expect(harness.master.unregisteredNodeIds).toEqual([]);
  });

  it("unregisters all its nodes when it stops", async () => {
    const made = await start({ count: 3, zones: [] });
    await Promise.all(made.nodes.map((node) => node.registered()));
    await made.stop();
    expect([...harness.master.unregisteredNodeIds].sort()).toEqual(["n-1", "n-2", "n-3"]);
  });

  it("releases all ports if one of its nodes cannot start", async () => {
    const grpcPort = await freePortRange(3);
    const taken = grpcPort + 2;
    const holder = createServer().listen(taken, "127.0.0.1");
    onTestFinished(() => void holder.close());
    await once(holder, "listening");
    const started = start({ count: 3, zones: [] }, { grpcPort });
    await expect(started).rejects.toThrow(`cannot listen on 127.0.0.1:${String(taken)}`);
    expect((await start({ count: 2, zones: [] }, { grpcPort })).nodes).toHaveLength(2);
  });

  it("keeps the other nodes running if one node crashes", async () => {
    const made = await start({ count: 2, zones: [] });
    const [one, other] = made.nodes;
    if (one === undefined || other === undefined) throw new Error("two nodes run");
    one.setFaults({ crashAt: "now" });
    await expect(harness.openClient(one).stats()).rejects.toThrow();
    expect(await harness.openClient(other).stats()).toMatchObject({ node_id: other.nodeId });
  });
});
