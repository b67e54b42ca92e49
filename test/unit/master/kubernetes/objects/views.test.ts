/** Objects that the leader makes to show indices, nodes and the cluster. */
import { beforeEach, describe, expect, it } from "vitest";
import { MasterError } from "../../../../../src/common/base/errors.js";
import type { KubeApi, KubeWatchSink } from "../../../../../src/master/kubernetes/client/types.js";
import { limits } from "../../../../../src/master/kubernetes/objects/limits.js";
import {
  deleted,
  ObjectMirror,
} from "../../../../../src/master/kubernetes/objects/object-mirror.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { silentLogger } from "../../../../support/cluster/silent-logger.js";
import { KubectlHarness } from "../../../../support/kubernetes/kubectl-harness.js";
import { indexCreate, intentSet } from "../../../../support/state/commands.js";

let kubectl: KubectlHarness;

beforeEach(async () => {
  kubectl = await KubectlHarness.start();
});

/** The most writes in any second. */
function writesPerSec(): number {
  const times = kubectl.writes.map(({ atMs }) => atMs);
  return Math.max(
    ...times.map((from) => times.filter((at) => at >= from && at < from + 1000).length),
  );
}

describe("an auto-generated QuidditchIndex", () => {
  it("is created, updated and deleted with the index", async () => {
    await kubectl.leader.createIndex("logs", { numberOfShards: 2, numberOfReplicas: 0 });
    await kubectl.pass(3_000);
    expect(kubectl.index("logs").spec).toMatchObject({ shards: 2, replicas: 0 });
    expect(kubectl.index("logs").metadata.labels).toEqual({
      "quidditch.io/cluster": "quidditch",
      "quidditch.io/view": "true",
    });
    expect(kubectl.status("logs")).toMatchObject({ state: "ACTIVE", health: "green" });
    const change = {
      kind: "index.settings",
      name: "logs",
      patch: { numberOfReplicas: 1 },
    } as const;
    await kubectl.leader.propose(change);
    await kubectl.pass(3_000);
    expect(kubectl.index("logs").spec.replicas).toBe(1);
    expect(kubectl.status("logs")).toMatchObject({ active: "4/4", observedGeneration: 2 });
    await kubectl.leader.propose({ kind: "index.delete", name: "logs" });
    await kubectl.pass(3_000);
    expect(kubectl.names()).toEqual([]);
  });

  it("has the name of the index, adapted if Kubernetes does not allow that name", async () => {
    for (const name of ["logs-2026.12.20", "my_logs", "a".repeat(255)]) {
      await kubectl.leader.createIndex(name, {});
    }
    await kubectl.pass(5_000);
    const names = kubectl.names();
    expect(names).toContain("logs-2026.12.20");
    const odd = names.filter((name) => name !== "logs-2026.12.20");
    expect(odd).toEqual([
      expect.stringMatching(/^a{244}-[0-9a-f]{8}$/),
      expect.stringMatching(/^my-logs-[0-9a-f]{8}$/),
    ]);
    expect(kubectl.status(odd[1] ?? "")).toMatchObject({ index: "my_logs", state: "ACTIVE" });
  });

  it("gets a name suffix if its name is already taken", async () => {
    kubectl.create("logs", { index: "products", shards: 1 });
    await kubectl.leader.createIndex("logs", {});
    await kubectl.pass(3_000);
    expect(kubectl.names()).toEqual(["logs", expect.stringMatching(/^logs-[0-9a-f]{8}$/)]);
  });

  it("is recreated if a user deletes it without setting a deletionPolicy", async () => {
    await kubectl.leader.createIndex("logs", {});
    await kubectl.pass(3_000);
    kubectl.delete("logs");
    expect(kubectl.names()).toEqual([]);
    await kubectl.pass(3_000);
    expect(kubectl.status("logs").state).toBe("ACTIVE");
    expect(kubectl.events("logs")).toEqual([expect.stringMatching(/set spec.deletionPolicy/)]);
    kubectl.patch("logs", { spec: { deletionPolicy: "Delete" } });
    await kubectl.pass(1_000);
    kubectl.delete("logs");
    await kubectl.pass(3_000);
    expect(kubectl.names()).toEqual([]);
    expect(kubectl.leader.plane.fixture.state.indices.has("logs")).toBe(false);
  });

  it("starts to control its index once a user changes its spec", async () => {
    await kubectl.leader.createIndex("logs", { numberOfReplicas: 0 });
    await kubectl.pass(3_000);
    kubectl.patch("logs", { spec: { replicas: 1 } });
    await kubectl.pass(3_000);
    expect(kubectl.leader.plane.fixture.index("logs").settings.numberOfReplicas).toBe(1);
    expect(kubectl.index("logs").metadata.labels).toEqual({ "quidditch.io/cluster": "quidditch" });
    const change = {
      kind: "index.settings",
      name: "logs",
      patch: { numberOfReplicas: 0 },
    } as const;
    await kubectl.leader.propose(change);
    await kubectl.pass(3_000);
    expect(kubectl.index("logs").spec.replicas).toBe(1);
    expect(kubectl.condition("logs", "Synced")).toBe("False ChangedElsewhere");
    kubectl.delete("logs");
    await kubectl.pass(3_000);
    expect(kubectl.leader.plane.fixture.state.indices.has("logs")).toBe(true);
  });

  it("starts to control its index after a no-op kubectl apply", async () => {
    await kubectl.leader.createIndex("logs", { numberOfReplicas: 0 });
    await kubectl.pass(3_000);
    const annotations = { "kubectl.kubernetes.io/last-applied-configuration": "{}" };
    kubectl.patch("logs", { metadata: { annotations } });
    await kubectl.pass(3_000);
    expect(kubectl.condition("logs", "Synced")).toBe("True InForce");
  });

  it("is not deleted by the leader of another cluster", async () => {
    await kubectl.leader.createIndex("logs", {});
    await kubectl.pass(3_000);
    kubectl.patch("logs", { metadata: { labels: { "quidditch.io/cluster": "other" } } });
    await kubectl.pass(3_000);
    kubectl.writes.length = 0;
    await kubectl.leader.propose({ kind: "index.delete", name: "logs" });
    await kubectl.pass(3_000);
    expect(kubectl.names()).toContain("logs");
  });
});

describe("QuidditchNode and QuidditchCluster objects", () => {
  it("show the state of each node and the health of the cluster", async () => {
    await kubectl.leader.createIndex("logs", { numberOfShards: 3, numberOfReplicas: 1 });
    await kubectl.pass(3_000);
    expect(kubectl.names("quidditchnodes")).toEqual(["n1", "n2"]);
    const node = kubectl.get("n1", "quidditchnodes");
    expect(node?.spec).toMatchObject({ nodeId: "n1", nodeType: "data", tier: "hot" });
    expect(node?.status).toMatchObject({ state: "HEALTHY", copies: 3, intent: "" });
    expect(kubectl.get("quidditch", "quidditchclusters")?.status).toMatchObject({
      health: "green",
      leader: "m1",
      nodes: 2,
      indices: 1,
      unassigned: 0,
    });
  });

  it("show that a node is being drained or is offline", async () => {
    await kubectl.leader.propose({
      kind: "node.intent",
      nodeId: "n1",
      intent: "drain",
      replacementId: "",
      owner: "me",
      reason: "disk",
      expiresAtMs: 0,
    });
    kubectl.leader.node("n2").condition = "dead";
    await kubectl.pass(60_000);
    expect(kubectl.get("n1", "quidditchnodes")?.status).toMatchObject({ intent: "drain" });
    expect(kubectl.get("n2", "quidditchnodes")?.status).toMatchObject({
      state: "OFFLINE",
      conditions: [{ type: "Ready", status: "False", reason: "Offline" }],
    });
  });

  it.each([
    ["shard copies", "copies"],
    ["a planned restart", "an announced restart"],
  ])("include a stopped node as long as that node has %s", async (_, waiter) => {
    const { leader } = kubectl;
    await leader.propose({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    if (waiter === "copies") await leader.createIndex("logs", { numberOfReplicas: 1 });
    else await leader.propose({ ...intentSet("n2"), intent: "restart" });
    await kubectl.pass(3_000);
    await leader.propose({ kind: "node.unregister", nodeId: "n2" });
    await kubectl.pass(3_000);
    expect(kubectl.get("n2", "quidditchnodes")?.status).toMatchObject({
      state: "OFFLINE",
      message: "stopped",
      conditions: [{ type: "Ready", status: "False", reason: "Stopped" }],
    });
    if (waiter === "copies") await leader.propose({ kind: "index.delete", name: "logs" });
    else
      await leader.propose({
        kind: "node.intentClear",
        nodeId: "n2",
        intent: "restart",
        onlyExpired: false,
        epoch: 0,
      });
    await kubectl.pass(3_000);
    expect(kubectl.names("quidditchnodes")).toEqual(["n1"]);
  });

  it("are corrected when a user edits them", async () => {
    kubectl.patch("n1", { spec: { nodeType: "master" } }, "quidditchnodes");
    kubectl.delete("n2", "quidditchnodes");
    kubectl.delete("quidditch", "quidditchclusters");
    await kubectl.pass(3_000);
    expect(kubectl.get("n1", "quidditchnodes")?.spec).toMatchObject({ nodeType: "data" });
    expect(kubectl.names("quidditchnodes")).toEqual(["n1", "n2"]);
    expect(kubectl.names("quidditchclusters")).toEqual(["quidditch"]);
  });
});

describe("the leader's writes of custom resources", () => {
  it("are limited to ten per second, with priority for objects that users created", async () => {
    kubectl.writes.length = 0;
    for (let n = 0; n < 60; n += 1) {
      await kubectl.leader.propose(indexCreate(`logs-${String(n)}`));
    }
    await kubectl.pass(1_500);
    kubectl.create("products", { shards: 1 });
    await kubectl.pass(2_000);
    expect(kubectl.status("products").uuid).toBeDefined();
    expect(kubectl.names().length).toBeLessThan(30);
    await kubectl.pass(30_000);
    expect(kubectl.names()).toHaveLength(61);
    expect(writesPerSec()).toBe(limits.writesPerSecCount);
  });

  it("are limited to periodic status updates while the cluster is idle", async () => {
    await kubectl.leader.createIndex("logs", { numberOfShards: 2 });
    kubectl.create("products", { shards: 1 });
    await kubectl.pass(10_000);
    kubectl.writes.length = 0;
    await kubectl.pass(120_000);
    const report = "PATCH quidditchclusters/quidditch/status";
    expect(kubectl.writes.splice(0).map(({ what }) => what)).toEqual(Array(12).fill(report));
    await kubectl.changeLeader();
    await kubectl.pass(9_000);
    // The epoch has changed.
    expect(kubectl.writes.map(({ what }) => what)).toEqual([
      report,
      expect.stringMatching(/^POST .*events$/),
    ]);
  });

  it("honour Retry-After only for the object whose write was throttled", async () => {
    await kubectl.pass(5_000);
    kubectl.writes.length = 0;
    kubectl.server.requestsToThrottleCount = 1;
    kubectl.server.retryAfterMs = 5_000;
    await kubectl.leader.createIndex("logs", {});
    await kubectl.pass(4_900);
    const [rejected, ...others] = kubectl.writes.map(({ what }) => what);
    expect(rejected).toBe("PATCH quidditchclusters/quidditch/status");
    expect(others).not.toContain(rejected);
    expect(kubectl.status("logs").state).toBe("ACTIVE");
    await kubectl.pass(1_000);
    expect(kubectl.get("quidditch", "quidditchclusters")?.status).toMatchObject({ indices: 1 });
  });

  it.each([1, 2, 3])(
    "are retried after a lost response (request %i after an index creation)",
    async (number) => {
      await kubectl.pass(5_000);
      kubectl.writes.length = 0;
      kubectl.interceptRequest = (method) => {
        if (method === "GET" || kubectl.writes.length !== number) return undefined;
        throw new MasterError("no_leader", "the connection is gone");
      };
      await kubectl.leader.createIndex("logs", { numberOfShards: 1, numberOfReplicas: 0 });
      await kubectl.pass(20_000);
      expect(kubectl.status("logs")).toMatchObject({ state: "ACTIVE", health: "green" });
      const cluster = kubectl.get("quidditch", "quidditchclusters");
      expect(cluster?.status).toMatchObject({ indices: 1, health: "green" });
    },
  );

  it("stop when the master is no longer the leader", async () => {
    kubectl.leader.plane.setLeading(false);
    kubectl.writes.length = 0;
    kubectl.create("products", { shards: 1 });
    await kubectl.leader.createIndex("logs", {});
    await kubectl.pass(10_000);
    expect(kubectl.writes).toEqual([]);
  });

  it("resume after an outage of the API server", async () => {
    kubectl.server.stop();
    await kubectl.leader.createIndex("logs", {});
    await kubectl.pass(20_000);
    kubectl.server.start();
    kubectl.create("products", { shards: 1 });
    await kubectl.pass(70_000);
    expect(kubectl.status("logs").state).toBe("ACTIVE");
    expect(kubectl.status("products").state).toBe("ACTIVE");
  });
});

describe("a cluster with too many indices to mirror as custom resources", () => {
  it("deletes only the auto-generated resources", async () => {
    const { shownIndicesCountMax: max, shownAgainIndicesCount: again } = limits;
    limits.shownIndicesCountMax = 4;
    limits.shownAgainIndicesCount = 2;
    try {
      kubectl.create("products", { shards: 1 });
      await kubectl.pass(1_000);
      for (const name of ["a", "b", "c"]) await kubectl.leader.createIndex(name, {});
      await kubectl.pass(5_000);
      expect(kubectl.names()).toEqual(["a", "b", "c", "products"]);
      await kubectl.leader.createIndex("d", {});
      await kubectl.pass(5_000);
      expect(kubectl.names()).toEqual(["products"]);
      const { status } = kubectl.get("quidditch", "quidditchclusters") ?? {};
      expect(JSON.stringify(status)).toMatch(/there are 5 indices, more than 4: only those/);
      for (const name of ["a", "b"]) await kubectl.leader.propose({ kind: "index.delete", name });
      await kubectl.pass(5_000);
      expect(kubectl.names()).toEqual(["products"]);
      await kubectl.leader.propose({ kind: "index.delete", name: "c" });
      await kubectl.pass(5_000);
      expect(kubectl.names()).toEqual(["d", "products"]);
      expect(kubectl.events("d")).toEqual([]);
    } finally {
      Object.assign(limits, { shownIndicesCountMax: max, shownAgainIndicesCount: again });
    }
  });
});

describe("the leader's cache of custom resources", () => {
  it.each([
    ["returns the updated object", "2", ["2"]],
    ["returns an even newer version", "2", ["3"]],
    ["no longer returns the updated object", "2", []],
    ["no longer returns the deleted object", deleted, []],
  ])("counts as up to date after a write if a relist %s", async (_, written, listed) => {
    let versions = ["1"];
    let sink: KubeWatchSink | undefined;
    const kube: KubeApi = {
      call: () => {
        const items = versions.map((one) => ({
          metadata: { name: "logs", resourceVersion: one },
        }));
        return Promise.resolve({ status: 200, body: { items }, retryAfterMs: 0, dateMs: 0 });
      },
      watch: (_path, _from, given) => {
        sink = given;
        return () => undefined;
      },
      close: () => undefined,
    };
    const clock = new VirtualClock();
    const { signal } = new AbortController();
    const listeners = { onChange: () => undefined, onReady: () => undefined };
    const mirror = new ObjectMirror("/", {
      kube,
      clock,
      log: silentLogger,
      signal,
      ...listeners,
    });
    mirror.start();
    await new Promise(setImmediate);
    mirror.beginWrite();
    versions = listed;
    sink?.onEnd(410);
    clock.advanceSync(0);
    await new Promise(setImmediate);
    mirror.expect("logs", written);
    expect(mirror.isCurrent("logs")).toBe(true);
    mirror.beginWrite();
    mirror.expect("logs", "4");
    expect(mirror.isCurrent("logs")).toBe(false);
  });
});
