/** Deleted objects, a restored etcd and rewrites never let two masters continue different logs. */
import { afterEach, describe, expect, it } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import { featureVersionMax, featureVersions } from "../../../../../src/master/state/versions.js";
import { KubernetesCluster } from "../../../../support/kubernetes/kubernetes-cluster.js";
import { deleteObjects, outcomeOf } from "../../../../support/kubernetes/moving/move-steps.js";
import { ModelEnvironment } from "../../../../support/kubernetes/environments.js";
import { indexCreate } from "../../../../support/state/commands.js";

const logs = "/apis/quidditch.io/v1/namespaces/default/quidditchlogs";
const leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
const ringSize = 64;
let masters: KubernetesCluster<ModelEnvironment>;

afterEach(async () => {
  await masters.close();
});

/** Returns the leader and the other master. */
async function start(
  featureVersion: number = featureVersionMax,
): Promise<readonly [number, number]> {
  masters = await KubernetesCluster.start(new ModelEnvironment(), { size: 2, ringSize });
  const leader = await masters.leader();
  const init = {
    kind: "cluster.init",
    clusterUuid: "u",
    clusterName: "c",
    featureVersion,
  } as const;
  await masters.settle(masters.plane(leader).propose(init, { origin: "test", budgetMs: 4000 }));
  expect(await write(leader, "first")).toBe(true);
  await masters.untilAgreed();
  return [leader, 1 - leader];
}

function write(at: number, name: string, budgetMs = 6000): Promise<boolean> {
  const proposing = masters.plane(at).propose(indexCreate(name), { origin: "test", budgetMs });
  return masters.settle(
    proposing.then(
      ({ result }) => result.ok,
      () => false,
    ),
  );
}

function rewrite(at: number, acceptsDataLoss = false): Promise<string> {
  return masters.settle(
    outcomeOf(masters.member(at).log.rewriteLog({ deadlineMs: undefined, acceptsDataLoss })),
  );
}

function nameOf(position: number): string {
  return `${masters.name}-${String(position % ringSize).padStart(4, "0")}`;
}

/** Deletes the object of a position while the watch of one master reports nothing. */
function deleteUnseenBy(at: number, position: number): void {
  const client = masters.environment.clients[at];
  client?.silenceWatches();
  masters.environment.server.respond("DELETE", `${logs}/${nameOf(position)}`);
  client?.reset("the connection was reset");
}

function reserve(position: number): void {
  const metadata = { name: nameOf(position) };
  const object = { apiVersion: "quidditch.io/v1", kind: "QuidditchLog", metadata };
  const body = { ...object, spec: { position: 1, data: "" } };
  expect(masters.environment.server.respond("POST", logs, JSON.stringify(body)).status).toBe(201);
}

function untilDamaged(at: number): Promise<void> {
  return masters.environment.until(
    "it reports damage",
    () => masters.member(at).waitsBecause?.includes("rewrite") === true,
  );
}

async function upgrade(at: number): Promise<void> {
  const command = { kind: "cluster.upgrade", featureVersion: featureVersionMax } as const;
  await masters.settle(masters.plane(at).propose(command, { origin: "test", budgetMs: 4000 }));
  await masters.untilAgreed();
}

async function rewriteAfterDamage(at: number): Promise<void> {
  masters.environment.server.respond("DELETE", `${logs}/${nameOf(1)}`);
  await untilDamaged(at);
  expect(await rewrite(at)).toBe("done");
  await masters.untilAgreed();
}

/** Starts `other` after a restore of etcd has removed a write that only the leader has applied. */
async function startOnRestoredEtcd(leader: number, other: number): Promise<void> {
  const { server } = masters.environment;
  await masters.stop(other);
  const backup = server.backup();
  await write(leader, "precious");
  server.stop();
  server.restore(backup);
  server.start();
  await masters.restart(other);
}

/** Restarts all masters, and returns the indices that they find. */
async function storedIndices(): Promise<readonly string[]> {
  for (const at of masters.masterNumbers) if (masters.isRunning(at)) await masters.stop(at);
  for (const at of masters.masterNumbers) await masters.restart(at);
  return masters
    .plane(await masters.leader())
    .local()
    .state.indices.sortedKeys();
}

describe("rebuilding a log whose damage the leader has not noticed", () => {
  it("preserves writes made since the damage", async () => {
    const [leader, other] = await start();
    deleteUnseenBy(leader, 1);
    await untilDamaged(other);
    expect(await write(leader, "precious")).toBe(true);
    expect(await rewrite(other)).toBe("done");
    await masters.untilAgreed();
    expect([await write(leader, "a"), await write(other, "b")]).toEqual([true, true]);
    expect(await storedIndices()).toEqual(["a", "b", "first", "precious"]);
  });

  it("is rejected on a lagging master", async () => {
    const [leader, other] = await start();
    deleteUnseenBy(leader, 1);
    await untilDamaged(other);
    masters.environment.clients[other]?.silenceWatches();
    await write(leader, "precious");
    await write(leader, "later");
    deleteUnseenBy(leader, masters.status(other).position + 1);
    expect(await rewrite(other)).toMatch(/use a master with a newer state|use that one/);
    expect(await rewrite(leader)).toBe("done");
    expect(await storedIndices()).toEqual(["first", "later", "precious"]);
  });
});

describe("rebuilding a deleted log from a master that lacks acknowledged writes", () => {
  it("needs --accept-data-loss", async () => {
    const [leader, other] = await start();
    masters.cut(other);
    await write(leader, "lost");
    await masters.environment.pass(1500);
    const { epoch } = masters.status(leader);
    await masters.stop(leader);
    deleteObjects(masters.environment.server, "quidditchlogs");
    masters.environment.clients[other]?.reset("the connection was reset");
    masters.heal();
    await untilDamaged(other);
    expect(await rewrite(other)).toContain("cluster rewrite --accept-data-loss");
    expect(await rewrite(other, true)).toBe("done");
    expect(masters.status(other).epoch).toBeGreaterThan(epoch + 100);
    expect(await storedIndices()).toEqual(["first"]);
  });
});

describe("after etcd loses the newest log entries", () => {
  it("deleting the Lease does not bypass the need for --accept-data-loss", async () => {
    const [leader, other] = await start();
    const { server } = masters.environment;
    await startOnRestoredEtcd(leader, other);
    await untilDamaged(other);
    masters.kill(leader);
    deleteObjects(server, "quidditchmasters");
    server.respond("DELETE", `${leases}/${masters.name}`);
    expect(await rewrite(other)).toContain("cluster rewrite --accept-data-loss");
  });

  it("a master that has just started rejects writes", async () => {
    const [leader, other] = await start();
    await startOnRestoredEtcd(leader, other);
    expect(await write(other, "fork")).toBe(false);
    expect(await rewrite(leader)).toBe("done");
    expect(await storedIndices()).toEqual(["first", "precious"]);
  });

  it("writes stay blocked even if the leader election Lease is deleted", async () => {
    const [leader, other] = await start();
    await startOnRestoredEtcd(leader, other);
    await untilDamaged(other);
    await masters.stop(leader);
    masters.environment.server.respond("DELETE", `${leases}/${masters.name}`);
    await masters.environment.pass(2000);
    await masters.restart(leader);
    expect(await write(leader, "fork", 15_000)).toBe(false);
  });

  it.each([
    ["cut off", 4000],
    ["paused", 4000],
    ["cut off", 1600],
    ["paused", 1600],
  ])(
    "a master rejects writes even if it was %s during the %i ms etcd outage",
    async (fault, downMs) => {
      const [leader, other] = await start();
      const { server } = masters.environment;
      masters.cut(other);
      if (fault === "paused") masters.pause(other);
      const backup = server.backup();
      await write(leader, "precious");
      server.stop();
      await masters.environment.pass(downMs);
      masters.pause(leader);
      server.restore(backup);
      server.start();
      masters.heal();
      if (fault === "paused") masters.resume(other);
      masters.environment.clock.after(1000, () => {
        masters.resume(leader);
      });
      expect(await write(other, "fork")).toBe(false);
      expect(await rewrite(leader)).toBe("done");
      expect(await storedIndices()).toEqual(["first", "precious"]);
    },
  );

  it("a restarted leader rejects writes, even if the other master was long unreachable", async () => {
    for (let downMs = 20_000; downMs < 23_000; downMs += 300) {
      const [leader, other] = await start();
      const { server, clients } = masters.environment;
      const { faults } = assertDefined(clients[other], "the master has a client");
      const backup = server.backup();
      await write(leader, "precious");
      await masters.untilAgreed();
      masters.kill(leader);
      server.restore(backup);
      faults.requestLossRate = 1;
      await masters.environment.pass(downMs);
      faults.requestLossRate = 0;
      await masters.restart(leader);
      expect([downMs, await write(leader, "fork")]).toEqual([downMs, false]);
      await masters.close();
    }
  });

  it("a master rejects writes even if a delayed write has replaced a lost entry", async () => {
    const [leader, other] = await start();
    const { server } = masters.environment;
    await write(other, "own");
    await masters.environment.pass(1200);
    const backup = server.backup();
    masters.cut(other);
    await write(other, "late", 1000);
    await write(leader, "precious");
    server.stop();
    server.restore(backup);
    await masters.environment.pass(20_000);
    server.start();
    masters.heal();
    await masters.environment.pass(15_000);
    expect(await write(other, "fork")).toBe(false);
    expect(await rewrite(other)).not.toBe("done");
    expect(await rewrite(leader)).toContain("other masters have continued the log");
    expect(await rewrite(leader, true)).toBe("done");
    expect(await storedIndices()).toEqual(["first", "own", "precious"]);
  });

  it("a master that missed those entries during a partition rejects writes", async () => {
    const [leader, other] = await start();
    masters.cut(other);
    await write(leader, "precious");
    await masters.environment.pass(1500);
    deleteUnseenBy(other, masters.status(leader).position);
    masters.heal();
    expect(await write(other, "fork")).toBe(false);
    expect(await rewrite(leader)).toBe("done");
    expect(await storedIndices()).toEqual(["first", "precious"]);
  });

  it("the old leader rejects writes if another master has reused the lost log positions", async () => {
    const [leader, other] = await start();
    const { server } = masters.environment;
    await masters.stop(other);
    const backup = server.backup();
    await write(leader, "one");
    masters.pause(leader);
    server.stop();
    server.restore(backup);
    server.start();
    await masters.restart(other);
    await masters.leader([other]);
    await write(other, "two");
    masters.resume(leader);
    await untilDamaged(leader);
    expect(await write(leader, "three")).toBe(false);
    expect(await rewrite(leader)).not.toBe("done");
    expect(masters.plane(leader).local().state.indices.sortedKeys()).toEqual(["first", "one"]);
  });
});

describe.each([
  { when: "a new cluster", prepare: () => Promise.resolve() },
  {
    when: "an upgraded cluster",
    featureVersion: featureVersions.moveRecord,
    prepare: upgrade,
  },
  { when: "a previously repaired cluster", prepare: rewriteAfterDamage },
])("after a user deletes the newest log entry in $when", ({ featureVersion, prepare }) => {
  /** Returns the position of an acknowledged write that only the leader has applied. */
  async function writeAndDelete(leader: number): Promise<number> {
    await prepare(leader);
    masters.cut(1 - leader);
    expect(await write(leader, "precious")).toBe(true);
    const { position } = masters.status(leader);
    masters.pause(leader);
    deleteUnseenBy(1 - leader, position);
    masters.heal();
    return position;
  }

  it("a lagging master cannot reuse the entry's position", async () => {
    const [leader, other] = await start(featureVersion);
    await writeAndDelete(leader);
    expect(await write(other, "fork")).toBe(false);
    masters.resume(leader);
    await untilDamaged(leader);
    expect(await rewrite(leader)).toBe("done");
    expect(await storedIndices()).toEqual(["first", "precious"]);
  });

  it.each([
    ["stays missing", false],
    ["is replaced by an empty one", true],
  ])(
    "repairing the log from a lagging master needs --accept-data-loss if the entry %s",
    async (_, isLate) => {
      const [leader, other] = await start(featureVersion);
      const position = await writeAndDelete(leader);
      for (const at of masters.masterNumbers) masters.kill(at);
      if (isLate) reserve(position);
      await masters.restart(other);
      expect(await write(other, "fork")).toBe(false);
      expect(masters.member(other).waitsBecause).toContain(
        `the object after position ${String(position - 1)} of the log was deleted or replaced`,
      );
      expect(await rewrite(other)).toContain("cluster rewrite --accept-data-loss");
      expect(await rewrite(other, true)).toBe("done");
      expect(await storedIndices()).toEqual(["first"]);
    },
  );
});

describe("rebuilding the cluster state log after its entries were deleted from Kubernetes", () => {
  it("needs no --accept-data-loss on a master that received all watch events", async () => {
    const [leader] = await start();
    deleteObjects(masters.environment.server, "quidditchlogs");
    await untilDamaged(leader);
    expect(await rewrite(leader)).toBe("done");
  });

  it("preserves a write that was acknowledged midway through the deletion", async () => {
    const [leader, other] = await start();
    const { server, clients } = masters.environment;
    clients[leader]?.silenceWatches();
    server.respond("DELETE", `${logs}/${nameOf(1)}`);
    await untilDamaged(other);
    expect(await write(leader, "precious")).toBe(true);
    masters.kill(leader);
    deleteObjects(server, "quidditchlogs");
    await masters.environment.pass(100);
    expect(await rewrite(other)).toBe("done");
    expect(await storedIndices()).toEqual(["first", "precious"]);
  });

  it("is rejected on a master that may have missed a write", async () => {
    const [leader, other] = await start();
    masters.cut(other);
    expect(await write(leader, "precious")).toBe(true);
    masters.kill(leader);
    masters.environment.clients[other]?.silenceWatches();
    deleteObjects(masters.environment.server, "quidditchlogs");
    masters.environment.clients[other]?.reset("the connection was reset");
    masters.heal();
    await untilDamaged(other);
    expect(await rewrite(other)).toContain("may have had changes that this master lacks");
  });
});

describe("the Kubernetes objects that masters preallocate for future log entries", () => {
  it("are recreated after a deletion, so that later writes succeed", async () => {
    const [leader] = await start();
    await masters.environment.pass(100);
    masters.environment.server.respond(
      "DELETE",
      `${logs}/${nameOf(masters.status(leader).position + 2)}`,
    );
    await masters.environment.pass(100);
    expect([await write(leader, "a"), await write(leader, "b")]).toEqual([true, true]);
  });

  it.each([
    [
      "are not created until the cluster is upgraded to a version that supports them",
      featureVersions.reservedObjects - 1,
      0,
    ],
    ["are created if the cluster's version supports them", featureVersions.reservedObjects, 2],
  ])("%s", async (_, featureVersion, count) => {
    const [leader] = await start(featureVersion);
    await masters.environment.pass(100);
    const { items = [] } = masters.environment.server.respond("GET", logs).body;
    expect(items.length - masters.status(leader).position).toBe(count);
  });
});

describe("a master that restarts after the log entries in Kubernetes were deleted", () => {
  it("rejects writes even if it finds the snapshot of an earlier repair", async () => {
    const [leader] = await start();
    await rewriteAfterDamage(leader);
    const base = masters.status(leader).position - 1;
    for (const at of masters.masterNumbers) masters.kill(at);
    deleteObjects(masters.environment.server, "quidditchlogs", "quidditchmasters");
    masters.environment.server.respond("DELETE", `${leases}/${masters.name}`);
    await masters.restart(leader);
    expect(await write(leader, "fork")).toBe(false);
    expect(masters.member(leader).waitsBecause).toContain(`after position ${String(base)} `);
    expect(await rewrite(leader)).toContain("cluster rewrite --accept-data-loss");
  });
});

describe.each([featureVersions.settingsHistory, featureVersionMax])(
  "in a cluster at feature version %i, rebuilding the log after an etcd restore",
  (featureVersion) => {
    it.each([1, ringSize + 5])(
      "recovers %i lost write(s) from the leader's memory",
      async (count) => {
        const [leader] = await start(featureVersion);
        const { server } = masters.environment;
        const backup = server.backup();
        for (let n = 0; n < count; n += 1) await write(leader, `lost-${String(n)}`);
        server.stop();
        server.restore(backup);
        server.start();
        await untilDamaged(leader);
        expect(await rewrite(leader)).toBe("done");
        expect(await storedIndices()).toHaveLength(count + 1);
      },
    );
  },
);

describe("a log with deleted entries in the middle", () => {
  it.each([1, 3])(
    "accepts no write, even if the Lease is deleted (missing entries: %i)",
    async (count) => {
      const [leader] = await start();
      for (const name of ["a", "b", "c", "d"]) await write(leader, name);
      for (const at of masters.masterNumbers) masters.kill(at);
      for (let n = 0; n < count; n += 1) deleteUnseenBy(0, 2 + n);
      masters.environment.server.respond("DELETE", `${leases}/${masters.name}`);
      await masters.restart(0);
      expect(await write(0, "fork")).toBe(false);
      expect(masters.member(0).waitsBecause).toContain("the log ends at position 1");
    },
  );
});

describe("a deleted leader election Lease", () => {
  it("is recreated at once, and the leader does not change", async () => {
    const [leader] = await start();
    const path = `${leases}/${masters.name}`;
    masters.pause(1 - leader);
    masters.environment.server.respond("DELETE", path);
    await masters.environment.pass(1500);
    expect(masters.environment.server.respond("GET", path).status).toBe(200);
    expect(masters.status(leader).isLeader).toBe(true);
  });
});

describe("an empty log entry left over from a deleted cluster", () => {
  async function startWithPlaceholder(position: number): Promise<void> {
    await start();
    for (const at of masters.masterNumbers) await masters.stop(at);
    deleteObjects(masters.environment.server, "quidditchlogs", "quidditchsnapshots");
    masters.environment.server.respond("DELETE", `${leases}/${masters.name}`);
    reserve(position);
    await masters.restart(0);
  }

  it("blocks a new cluster's writes if it is at log position 1", async () => {
    await startWithPlaceholder(1);
    await untilDamaged(0);
    expect(await write(0, "early")).toBe(false);
    expect(await rewrite(0)).toBe("done");
    expect(await masters.leader()).toBe(0);
    expect(await write(0, "a")).toBe(true);
  });

  it.each([2, 3])("at log position %i does not affect a new cluster", async (position) => {
    await startWithPlaceholder(position);
    expect(await masters.leader()).toBe(0);
    for (const name of ["a", "b", "c"]) expect(await write(0, name)).toBe(true);
  });
});
