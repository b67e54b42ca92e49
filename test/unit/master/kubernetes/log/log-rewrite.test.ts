/** A damaged log is rewritten from the most up-to-date master, and all others follow. */
import { afterEach, describe, expect, it } from "vitest";
import { codeOf } from "../../../../integration/contract/control-plane.suite.js";
import { KubernetesCluster } from "../../../../support/kubernetes/kubernetes-cluster.js";
import { ModelEnvironment } from "../../../../support/kubernetes/environments.js";
import { indexCreate } from "../../../../support/state/commands.js";

type Cluster = KubernetesCluster<ModelEnvironment>;

const caller = { origin: "test", budgetMs: 8000 } as const;
const admin = { origin: "test", deadlineMs: undefined } as const;
let cluster: Cluster | undefined;

async function start(ringSize: number): Promise<Cluster> {
  cluster = await KubernetesCluster.start(new ModelEnvironment(), { size: 3, ringSize });
  await cluster.leader();
  return cluster;
}

async function create(masters: Cluster, at: number, name: string): Promise<void> {
  const { result } = await masters.settle(masters.plane(at).propose(indexCreate(name), caller));
  expect(result.ok).toBe(true);
}

function remove(masters: Cluster, plural: string): void {
  const path = `/apis/quidditch.io/v1/namespaces/default/${plural}`;
  for (const { metadata } of masters.environment.server.respond("GET", path).body.items ?? []) {
    masters.environment.server.respond("DELETE", `${path}/${metadata?.name ?? ""}`);
  }
}

function rewrite(masters: Cluster, at: number): Promise<{ readonly position: number }> {
  const { log } = masters.member(at);
  return masters.settle(log.rewriteLog(admin));
}

afterEach(async () => {
  const open = cluster;
  cluster = undefined;
  await open?.close();
});

describe("a log that lost entries in etcd", () => {
  it.each([
    ["if log compaction has not happened yet", 64],
    ["even if older entries were already compacted", 8],
  ])("can be rebuilt from a master's memory %s", async (_, ringSize) => {
    const masters = await start(ringSize);
    for (let no = 0; no < 20; no += 1) await create(masters, no % 3, `before-${String(no)}`);
    await masters.untilAgreed();
    const { version } = masters.plane(0).local().state;
    remove(masters, "quidditchlogs");
    remove(masters, "quidditchsnapshots");
    await masters.environment.until("all say so", () =>
      masters.masterNumbers.every((at) => masters.member(at).waitsBecause !== undefined),
    );
    expect(masters.member(0).waitsBecause).toMatch(/deleted.*cluster rewrite/);
    expect(masters.masterNumbers.some((at) => masters.plane(at).leader().isSelf)).toBe(false);
    expect(await masters.settle(codeOf(masters.plane(1).propose(indexCreate("x"), caller)))).toBe(
      "no_leader",
    );

    await rewrite(masters, 1);
    await masters.environment.until("all follow", () =>
      masters.masterNumbers.every((at) => masters.member(at).waitsBecause === undefined),
    );
    await masters.leader();
    for (const at of masters.masterNumbers) await create(masters, at, `after-${String(at)}`);
    await masters.untilAgreed();
    const { state } = masters.plane(2).local();
    expect(state.indices.size).toBe(23);
    expect(state.version).toBeGreaterThan(version + 1000);

    // One that starts now has only what is stored.
    masters.kill(0);
    await masters.restart(0);
    const view = await masters.settle(masters.plane(0).read("linearizable", caller));
    expect(view.state.indices.size).toBe(23);
    expect(masters.events.map(({ event }) => event)).not.toContain("log-lost");
    await masters.environment.until(
      "it has joined",
      () => masters.member(0).status() !== undefined,
    );
    await masters.untilAgreed();
  });

  it("can be rebuilt by an up-to-date master, but not by a lagging master", async () => {
    const masters = await start(64);
    await create(masters, 0, "one");
    await masters.untilAgreed();
    expect(await codeOf(rewrite(masters, 0))).toBe("wrong_state");
    masters.cut(2);
    await create(masters, 0, "two");
    // Their positions are known once they have reported them.
    await masters.environment.pass(11_000);
    remove(masters, "quidditchlogs");
    masters.environment.clients[2]?.reset("the connection was reset");
    masters.heal();
    await masters.environment.until("it reports the damage", () =>
      /deleted/.test(masters.member(2).waitsBecause ?? ""),
    );
    await expect(rewrite(masters, 2)).rejects.toThrow(/has applied the log up to .* use that one/);
    await rewrite(masters, 0);
    await masters.environment.until("all follow", () =>
      masters.masterNumbers.every((at) => masters.plane(at).local().state.indices.has("two")),
    );
  });

  it.each([0, 300, 900])(
    "cannot be rebuilt by a lagging master %i ms after etcd restarts",
    async (delayMs) => {
      const masters = await start(64);
      const { server } = masters.environment;
      const backup = server.backup();
      await create(masters, 0, "one");
      await masters.untilAgreed();
      masters.cut(2);
      await create(masters, 0, "two");
      server.stop();
      server.restore(backup);
      await masters.environment.pass(2000);
      masters.heal();
      server.start();
      await masters.environment.pass(delayMs);
      expect(await codeOf(rewrite(masters, 2))).toBe("wrong_state");
      await masters.environment.pass(3000);
      await rewrite(masters, 0);
      expect(masters.plane(0).local().state.indices.sortedKeys()).toEqual(["one", "two"]);
    },
  );

  it.each([
    ["the operator cancels it", "deadline"],
    ["the master shuts down", "stopping"],
  ])("is not changed by a pending rebuild if %s", async (_, code) => {
    const masters = await start(64);
    await create(masters, 0, "one");
    await masters.untilAgreed();
    remove(masters, "quidditchlogs");
    const call = new AbortController();
    const outcome = codeOf(masters.member(0).log.rewriteLog({ ...admin, signal: call.signal }));
    await masters.environment.pass(1000);
    if (code === "deadline") call.abort();
    else masters.member(0).endCalls();
    expect(await masters.settle(outcome)).toBe(code);
    expect(masters.events.map(({ event }) => event)).not.toContain("log-rewritten");
  });

  it("is rebuilt only once if several masters try at the same time", async () => {
    const masters = await start(64);
    await create(masters, 0, "before");
    await masters.untilAgreed();
    remove(masters, "quidditchlogs");
    await masters.environment.until("all say so", () =>
      masters.masterNumbers.every((at) => masters.member(at).waitsBecause !== undefined),
    );
    const both = [0, 1].map((at) => codeOf(rewrite(masters, at)));
    const codes = await Promise.all(both);
    expect(codes.filter((code) => code === "none")).toHaveLength(1);
    const writer = codes.indexOf("none");
    await masters.leader();
    await create(masters, writer, "since");
    expect(await codeOf(rewrite(masters, 2))).toBe("wrong_state");
    await masters.untilAgreed();
    for (const at of masters.masterNumbers) {
      const { indices } = masters.plane(at).local().state;
      expect([...indices.keys()].sort()).toEqual(["before", "since"]);
    }
  });

  it("is recognized as damaged when a master starts", async () => {
    const masters = await start(64);
    await create(masters, 0, "one");
    // The Lease records the last position of the log.
    await masters.environment.pass(2000);
    masters.kill(0);
    remove(masters, "quidditchlogs");
    await masters.restart(0);
    await masters.environment.until(
      "it says so",
      () => masters.member(0).waitsBecause !== undefined,
    );
    expect(masters.member(0).waitsBecause).toMatch(/the log ends at position 0/);
    await rewrite(masters, 1);
    await masters.environment.until("it follows", () =>
      masters.plane(0).local().state.indices.has("one"),
    );
  });

  it("is replaced by an empty log if the stopped cluster's Lease is deleted too", async () => {
    const masters = await start(64);
    await create(masters, 0, "one");
    await masters.environment.pass(2000);
    for (const at of masters.masterNumbers) masters.kill(at);
    remove(masters, "quidditchlogs");
    await masters.restart(0);
    await masters.environment.until(
      "it says so",
      () => masters.member(0).waitsBecause !== undefined,
    );
    // The Lease is not kept by a master that could not lead.
    await masters.environment.pass(10_000);
    masters.kill(0);
    const leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
    masters.environment.server.respond("DELETE", `${leases}/${masters.name}`);
    await masters.restart(0);
    await masters.leader([0]);
    expect(masters.plane(0).local().state.indices.size).toBe(0);
  });
});

describe("a cluster state snapshot that was deleted from Kubernetes", () => {
  it("is written again by the leader, so that a lagging member catches up", async () => {
    const masters = await start(8);
    for (let no = 0; no < 5; no += 1) await create(masters, 0, `i-${String(no)}`);
    await masters.untilAgreed();
    const [lagging = 0] = masters.others(await masters.leader());
    masters.cut(lagging);
    masters.environment.clients[lagging]?.reset("the connection was reset");
    const writer = await masters.leader();
    for (let no = 5; no < 25; no += 1) await create(masters, writer, `i-${String(no)}`);
    remove(masters, "quidditchsnapshots");
    masters.heal();
    await masters.environment.pass(40_000);
    await masters.untilAgreed();
    expect(masters.member(lagging).waitsBecause).toBeUndefined();
    expect(masters.plane(lagging).local().state.indices.size).toBe(25);
  });

  it("is written again by the leader, even if the deletion was only partial", async () => {
    const masters = await start(8);
    for (let no = 0; no < 25; no += 1) await create(masters, 0, `i-${String(no)}`);
    const path = "/apis/quidditch.io/v1/namespaces/default/quidditchsnapshots";
    // The second round replaces a snapshot of the same position.
    for (let round = 0; round < 2; round += 1) {
      const names = (masters.environment.server.respond("GET", path).body.items ?? []).map(
        ({ metadata }) => metadata?.name ?? "",
      );
      for (const name of names.filter((one) => one !== masters.name))
        masters.environment.server.respond("DELETE", `${path}/${name}`);
      await masters.environment.pass(32_000);
    }
    for (const at of masters.masterNumbers) masters.kill(at);
    await masters.restart(0);
    expect(masters.plane(await masters.leader([0])).local().state.indices.size).toBe(25);
  });

  it("is reported as lost after a full cluster restart", async () => {
    const masters = await start(8);
    for (let no = 0; no < 25; no += 1) await create(masters, 0, `i-${String(no)}`);
    for (const at of masters.masterNumbers) masters.kill(at);
    remove(masters, "quidditchsnapshots");
    await masters.restart(0);
    await masters.environment.pass(60_000);
    expect(masters.member(0).waitsBecause).toMatch(/does not exist yet/);
    await expect(rewrite(masters, 0)).rejects.toThrow("--accept-data-loss");
    await masters.environment.pass(70_000);
    expect(masters.member(0).waitsBecause).toMatch(/snapshot .* was deleted/);
  });
});
