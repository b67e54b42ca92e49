/** Indices that people create, change and delete with kubectl. */
import { beforeEach, describe, expect, it } from "vitest";
import { MasterError } from "../../../../../src/common/base/errors.js";
import type { KubeResponse } from "../../../../../src/master/kubernetes/client/types.js";
import { KubectlHarness } from "../../../../support/kubernetes/kubectl-harness.js";
import { indexCreate } from "../../../../support/state/commands.js";
import { lifecycleSet, lifecycleStep } from "../../../../support/state/lifecycle-commands.js";

let kubectl: KubectlHarness;

beforeEach(async () => {
  kubectl = await KubectlHarness.start();
});

function hasIndex(name: string): boolean {
  return kubectl.leader.plane.fixture.state.indices.has(name);
}

function proposedAbout(name: string): string[] {
  return kubectl.leader.plane.appliedCommands.flatMap((command) =>
    command.kind.startsWith("index.") && "name" in command && command.name === name
      ? [command.kind]
      : [],
  );
}

describe("a user's QuidditchIndex resource", () => {
  it("shows the health of the created index in its status", async () => {
    kubectl.create("products", { shards: 3, replicas: 1, refreshInterval: "5s" });
    await kubectl.pass(3_000);
    const { settings } = kubectl.leader.plane.fixture.index("products");
    expect(settings).toMatchObject({
      numberOfShards: 3,
      numberOfReplicas: 1,
      refreshInterval: "5s",
    });
    expect(kubectl.status("products")).toMatchObject({
      state: "ACTIVE",
      health: "green",
      active: "6/6",
      index: "products",
      message: "",
      observedGeneration: 1,
    });
    expect(kubectl.condition("products", "Ready")).toBe("True PrimariesActive");
    expect(kubectl.condition("products", "Synced")).toBe("True InForce");
    expect(kubectl.events("products")).toEqual([
      "Normal Created: created with shards 3, replicas 1",
    ]);
  });

  it("is applied only once the masters have enough memory for the index", async () => {
    kubectl.capacityBytes = 100;
    kubectl.create("products", { shards: 1 });
    await kubectl.pass(3_000);
    expect(hasIndex("products")).toBe(false);
    expect(kubectl.events("products").join()).toContain("Refused: the cluster state cannot grow");
    kubectl.capacityBytes = Infinity;
    await kubectl.leader.propose(indexCreate("other"));
    await kubectl.pass(30_000);
    expect(hasIndex("products")).toBe(true);
  });

  it("reverts no step of a policy, even one that precedes the first status", async () => {
    const { leader } = kubectl;
    const { plane } = leader;
    plane.fixture.upgrade();
    const actions = [{ kind: "replica_count", count: 0 }, { kind: "delete" }] as const;
    await leader.propose(lifecycleSet({ hot: actions }));
    const propose = plane.propose.bind(plane);
    plane.propose = async (command, options) => {
      const proposed = await propose(command, options);
      if (command.kind === "index.create") {
        await propose(lifecycleStep(plane.fixture, "logs", { kind: "action" }), options);
      }
      return proposed;
    };
    kubectl.create("logs", { shards: 1, replicas: 1 });
    await kubectl.pass(3_000);
    expect(kubectl.events("logs").join()).toContain("changed by its policy [p]");
    await leader.propose(lifecycleStep(plane.fixture, "logs", { kind: "delete" }));
    await kubectl.pass(3_000);
    expect(kubectl.condition("logs", "Synced")).toBe("False DeletedElsewhere");
    expect(proposedAbout("logs")).toEqual(["index.create"]);
  });

  it("keeps its spec if its index is changed outside Kubernetes", async () => {
    kubectl.create("products", { shards: 1 });
    const { spec } = kubectl.index("products");
    await kubectl.pass(3_000);
    await kubectl.leader.propose({
      kind: "index.settings",
      name: "products",
      patch: { numberOfReplicas: 0 },
    });
    await kubectl.pass(3_000);
    expect(kubectl.index("products").spec).toEqual(spec);
    expect(kubectl.index("products").metadata.generation).toBe(1);
  });

  it("creates the index with the requested mappings and settings", async () => {
    const title = { type: "text", analyzer: "english" };
    const size = { properties: { width: { type: "integer", store: true } } };
    kubectl.create("products", {
      shards: 1,
      codec: "best_compression",
      settings: { "index.allocation.max_retries": "7" },
      mappings: { properties: { title, size } },
    });
    await kubectl.pass(1_000);
    const { settings, mappings } = kubectl.leader.plane.fixture.index("products");
    expect(settings.custom).toEqual({ "index.allocation.max_retries": "7" });
    expect(settings.compression.codec).toBe("best_compression");
    expect(mappings).toMatchObject({
      title: { type: "text", analyzer: "english", index: true, store: false },
      size: { type: "object", properties: { width: { type: "integer", store: true } } },
    });
  });

  it.each([
    [
      "a misspelled setting",
      { settings: { "index.blocks.wrte": "true" } },
      /no setting \[index.blocks.wrte\]/,
    ],
    [
      "two different numbers of replicas",
      { settings: { "index.number_of_replicas": "0" } },
      /given twice, as 1 and as 0/,
    ],
    ["an index name with a capital letter", { index: "Products" }, /must be lowercase/],
    [
      "a mapped field outside `properties`",
      { mappings: { title: {} } },
      /has the unsupported property \[title\]; use properties/,
    ],
    [
      "an unsupported mapping parameter",
      { mappings: { properties: { a: { type: "text", boost: 2 } } } },
      /unsupported property \[boost\]/,
    ],
    [
      "a field type that is not a string",
      { mappings: { properties: { a: { type: 7 } } } },
      /a.type must be a string/,
    ],
    [
      "a mapped field without a type",
      { mappings: { properties: { a: {} } } },
      /a.type is required/,
    ],
  ])("is rejected with a reason if its spec has %s", async (_, spec, reason) => {
    kubectl.create("products", { shards: 1, ...spec });
    await kubectl.pass(1_000);
    expect(kubectl.status("products")).toMatchObject({ state: "ERROR" });
    expect(kubectl.status("products").message).toMatch(reason);
    expect(kubectl.condition("products", "Ready")).toBe("False Refused");
    expect(kubectl.events("products")).toEqual([expect.stringMatching(/^Warning Refused: /)]);
    expect(proposedAbout("products")).toEqual([]);
    // One that was refused is deleted without further ado.
    kubectl.delete("products");
    await kubectl.pass(1_000);
    expect(kubectl.names()).toEqual([]);
  });

  it("is refused if its mappings are nested 100 levels deep", async () => {
    let mappings: object = { type: "text" };
    for (let level = 0; level < 100; level += 1) mappings = { properties: { a: mappings } };
    kubectl.create("products", { shards: 1, mappings });
    await kubectl.pass(1_000);
    expect(kubectl.status("products").message).toMatch(/too many levels/);
  });

  it("creates the index once a conflicting alias is gone", async () => {
    await kubectl.leader.propose(indexCreate("logs", {}, { aliases: { products: "" } }));
    kubectl.create("products", { shards: 1 });
    await kubectl.pass(1_000);
    expect(kubectl.status("products").message).toMatch(/is an alias of index \[logs\]/);
    await kubectl.leader.propose({ kind: "index.delete", name: "logs" });
    await kubectl.pass(70_000);
    expect(kubectl.status("products")).toMatchObject({ state: "ACTIVE", message: "" });
  });

  it("adopts an existing index that has the same number of shards", async () => {
    await kubectl.leader.createIndex("logs", { numberOfShards: 2, numberOfReplicas: 0 });
    await kubectl.pass(2_000);
    expect(kubectl.names()).toEqual(["logs"]);
    kubectl.create("other", { index: "logs", shards: 2, replicas: 1 });
    kubectl.create("second", { index: "logs", shards: 2 });
    await kubectl.pass(3_000);
    expect(kubectl.names()).toEqual(["other", "second"]);
    expect(kubectl.status("other")).toMatchObject({ state: "ACTIVE", replicas: 1 });
    expect(kubectl.events("other").at(-1)).toMatch(/^Normal TakenOver: .* is also deleted/);
    expect(kubectl.status("second").message).toMatch(/already has the object other/);
    kubectl.delete("second");
    await kubectl.pass(1_000);
    expect(hasIndex("logs")).toBe(true);
  });

  it("does not adopt an existing index that has a different number of shards", async () => {
    await kubectl.leader.createIndex("logs", { numberOfShards: 2, numberOfReplicas: 0 });
    await kubectl.pass(2_000);
    kubectl.create("wrong", { index: "logs", shards: 3, replicas: 1 });
    await kubectl.pass(3_000);
    expect(kubectl.condition("wrong", "Synced")).toBe("False Refused");
    expect(kubectl.status("wrong").message).toMatch(/shards/);
    const { settings } = kubectl.leader.plane.fixture.index("logs");
    expect(settings).toMatchObject({ numberOfShards: 2, numberOfReplicas: 0 });
    kubectl.delete("wrong");
    await kubectl.pass(1_000);
    expect(hasIndex("logs")).toBe(true);
  });
});

describe("an index that a QuidditchIndex manages", () => {
  beforeEach(async () => {
    kubectl.create("products", {
      shards: 2,
      replicas: 0,
      settings: { "index.blocks.write": "true" },
    });
    await kubectl.pass(3_000);
  });

  it("follows a spec change that sets one setting and removes another", async () => {
    kubectl.patch("products", { spec: { replicas: 1, settings: { "index.blocks.write": null } } });
    await kubectl.pass(3_000);
    const { settings } = kubectl.leader.plane.fixture.index("products");
    expect(settings).toMatchObject({ numberOfReplicas: 1, custom: {} });
    expect(kubectl.status("products")).toMatchObject({
      state: "ACTIVE",
      active: "4/4",
      replicas: 1,
      observedGeneration: 2,
    });
    expect(kubectl.events("products").at(-1)).toBe(
      "Normal Changed: changed replicas 0 -> 1, index.blocks.write true -> (default)",
    );
  });

  it("stays unchanged if the new spec is rejected", async () => {
    const before = kubectl.leader.plane.fixture.index("products").settings;
    kubectl.patch("products", { spec: { replicas: 1, settings: { "index.blocks.write": "no" } } });
    await kubectl.pass(3_000);
    expect(kubectl.leader.plane.fixture.index("products").settings).toEqual(before);
    expect(kubectl.status("products")).toMatchObject({ state: "ERROR", replicas: 0 });
    expect(kubectl.status("products").message).toMatch(/does not take \[no\]/);
    expect(proposedAbout("products")).toEqual(["index.create"]);
    kubectl.patch("products", { spec: { settings: { "index.blocks.write": "true" } } });
    await kubectl.pass(3_000);
    expect(kubectl.status("products")).toMatchObject({ state: "ACTIVE", replicas: 1 });
  });

  it("keeps a setting changed outside Kubernetes until the spec changes", async () => {
    const settle = { kind: "index.settings", name: "products" } as const;
    await kubectl.leader.propose({ ...settle, patch: { numberOfReplicas: 1 } });
    await kubectl.pass(120_000);
    expect(kubectl.leader.plane.fixture.index("products").settings.numberOfReplicas).toBe(1);
    expect(kubectl.condition("products", "Synced")).toBe("False ChangedElsewhere");
    expect(kubectl.condition("products", "Ready")).toBe("True PrimariesActive");
    expect(kubectl.status("products").message).toMatch(/spec would change replicas 1 -> 0/);
    kubectl.patch("products", { spec: { refreshInterval: "9s" } });
    await kubectl.pass(3_000);
    expect(kubectl.leader.plane.fixture.index("products").settings).toMatchObject({
      numberOfReplicas: 0,
      refreshInterval: "9s",
    });
    expect(kubectl.condition("products", "Synced")).toBe("True InForce");
  });

  it("is not recreated automatically after it is deleted outside Kubernetes", async () => {
    await kubectl.leader.propose({ kind: "index.delete", name: "products" });
    await kubectl.pass(120_000);
    expect(hasIndex("products")).toBe(false);
    expect(kubectl.status("products")).toMatchObject({ state: "ERROR" });
    expect(kubectl.condition("products", "Ready")).toBe("False DeletedElsewhere");
    kubectl.patch("products", { spec: { replicas: 1 } });
    await kubectl.pass(3_000);
    expect(hasIndex("products")).toBe(true);
    expect(kubectl.status("products").state).toBe("ACTIVE");
  });
});

describe("when a QuidditchIndex resource is deleted", () => {
  it("the resource remains until its index is gone", async () => {
    kubectl.create("products", { shards: 2 });
    await kubectl.pass(3_000);
    kubectl.delete("products");
    expect(kubectl.names()).toEqual(["products"]);
    await kubectl.pass(1_000);
    expect(hasIndex("products")).toBe(false);
    expect(kubectl.names()).toEqual([]);
    expect(kubectl.events("products").at(-1)).toBe("Normal Deleted: the index was deleted");
  });

  it("its index is kept if the deletionPolicy is Retain", async () => {
    kubectl.create("products", { shards: 2, deletionPolicy: "Retain" });
    await kubectl.pass(3_000);
    const { uid } = kubectl.index("products").metadata;
    kubectl.delete("products");
    await kubectl.pass(3_000);
    expect(hasIndex("products")).toBe(true);
    expect(kubectl.index("products").metadata.uid).not.toBe(uid);
    expect(kubectl.events("products").at(-1)).toMatch(/^Normal Retained: /);
  });

  it("its index is kept until the setting index.blocks.delete is removed", async () => {
    await kubectl.leader.propose({ kind: "cluster.upgrade", featureVersion: 10 });
    kubectl.create("products", { shards: 1 });
    await kubectl.pass(3_000);
    const block = (value: string | null): Promise<unknown> => {
      const patch = { custom: { "index.blocks.delete": value } };
      return kubectl.leader.propose({ kind: "index.settings", name: "products", patch });
    };
    kubectl.delete("products");
    await block("true");
    await kubectl.pass(10_000);
    const writes = (): object[] => kubectl.writes.filter(({ what }) => !what.includes("clusters/"));
    const writesCount = writes().length;
    await kubectl.pass(30_000);
    expect([hasIndex("products"), writes().length]).toEqual([true, writesCount]);
    expect(kubectl.events("products").at(-1)).toContain("protected from deletion");
    await block(null);
    await kubectl.pass(3_000);
    expect(hasIndex("products")).toBe(false);
  });

  it("an index that was recreated outside Kubernetes is kept", async () => {
    kubectl.create("products", { shards: 2 });
    await kubectl.pass(3_000);
    await kubectl.leader.propose({ kind: "index.delete", name: "products" });
    await kubectl.leader.createIndex("products", { numberOfShards: 2 });
    await kubectl.pass(3_000);
    expect(kubectl.status("products").message).toMatch(/deleted and created again elsewhere/);
    kubectl.delete("products");
    await kubectl.pass(3_000);
    expect(hasIndex("products")).toBe(true);
  });

  it.each([
    [
      "namespace",
      "unable to create new content in namespace search because it is being terminated",
    ],
    ["CRD", "create not allowed while custom resource definition is terminating"],
  ])("its index is kept if the whole %s is being deleted", async (_, message) => {
    kubectl.create("products", { shards: 2 });
    await kubectl.pass(3_000);
    const refusal: KubeResponse = {
      status: 403,
      body: { message },
      retryAfterMs: 0,
      dateMs: undefined,
    };
    kubectl.interceptRequest = (method, path) =>
      method === "POST" && path.includes("/quidditchindices") ? refusal : undefined;
    kubectl.delete("products");
    await kubectl.pass(3_000);
    expect(hasIndex("products")).toBe(true);
    expect(kubectl.names()).toEqual([]);
  });

  it("its index is kept until the leader can verify that the namespace is not terminating", async () => {
    kubectl.create("products", { shards: 2 });
    await kubectl.pass(3_000);
    const refusal = { status: 500, body: { message: "etcd" }, retryAfterMs: 0, dateMs: undefined };
    kubectl.interceptRequest = (_, path) => (path.includes("dryRun=All") ? refusal : undefined);
    kubectl.delete("products");
    await kubectl.pass(10_000);
    expect(hasIndex("products")).toBe(true);
    expect(kubectl.status("products").state).toBe("DELETING");
    kubectl.interceptRequest = () => undefined;
    await kubectl.pass(60_000);
    expect(hasIndex("products")).toBe(false);
    expect(kubectl.names()).toEqual([]);
  });
});

describe("a new leader", () => {
  /** Allows the leader this many writes, then blocks it. Another leader continues. */
  async function interruptAfter(writes: number, act: () => void): Promise<void> {
    let left = writes;
    const lost = new MasterError("no_leader", "the connection is gone");
    kubectl.interceptRequest = (method) => {
      if (method === "GET") return undefined;
      if (left === 0) throw lost;
      left -= 1;
      return undefined;
    };
    act();
    await kubectl.pass(500);
    kubectl.interceptRequest = () => undefined;
    await kubectl.changeLeader();
    await kubectl.pass(3_000);
  }

  it.each([0, 1, 2, 3, 4])(
    "finishes an index creation that was interrupted after %i Kubernetes API write(s)",
    async (writes) => {
      await interruptAfter(writes, () => kubectl.create("products", { shards: 2 }));
      expect(proposedAbout("products")).toEqual(["index.create"]);
      expect(kubectl.status("products")).toMatchObject({ state: "ACTIVE", health: "green" });
    },
  );

  it.each([0, 1, 2, 3])(
    "finishes an index deletion that was interrupted after %i Kubernetes API write(s)",
    async (writes) => {
      kubectl.create("products", { shards: 2 });
      await kubectl.pass(3_000);
      await interruptAfter(writes, () => kubectl.delete("products"));
      expect(proposedAbout("products")).toEqual(["index.create", "index.delete"]);
      expect(kubectl.names()).toEqual([]);
    },
  );

  it("removes a partly created index whose custom resource was deleted", async () => {
    await interruptAfter(2, () => {
      kubectl.create("products", { shards: 2 });
      kubectl.leader.clock.after(400, () => kubectl.delete("products"));
    });
    expect(hasIndex("products")).toBe(false);
    expect(kubectl.names()).toEqual([]);
  });
});
