/**
 * Failures of masters in Kubernetes mode, in virtual time on the model of the API server. Each test
 * has clients that write at every master meanwhile; real-failures.long.test.ts does the same with
 * real processes.
 */
import { afterEach, describe, expect, it } from "vitest";
import { MasterError } from "../../../src/common/base/errors.js";
import { KubernetesCluster } from "../../support/kubernetes/kubernetes-cluster.js";
import { ModelEnvironment } from "../../support/kubernetes/environments.js";
import { Writers } from "../../support/kubernetes/writers.js";
import { indexCreate } from "../../support/state/commands.js";
import { codeOf } from "../../integration/contract/control-plane.suite.js";

type Cluster = KubernetesCluster<ModelEnvironment>;

const caller = { origin: "test", budgetMs: 8000 } as const;
let cluster: Cluster | undefined;

async function start(ringSize = 64): Promise<Cluster> {
  cluster = await KubernetesCluster.start(new ModelEnvironment(), { size: 3, ringSize });
  return cluster;
}

afterEach(async () => {
  const open = cluster;
  cluster = undefined;
  await open?.close();
});

describe("acknowledged writes in Kubernetes mode", () => {
  it("are applied exactly once if the API server restarts", async () => {
    const { world, ...rest } = await begun();
    world.server.stop();
    await world.pass(4000);
    world.server.start();
    await world.pass(3000);
    await rest.writers.stopAndCheck();
    expect(rest.writers.longestGapMs).toBeLessThan(8000);
    expect([...rest.writers.countsByOutcome.keys()]).toEqual(["done"]);
  });

  it("are applied exactly once if etcd pauses with writes in flight", async () => {
    const { world, writers } = await begun();
    world.server.stallEtcd();
    await world.pass(4000);
    world.server.resumeEtcd();
    await world.pass(3000);
    await writers.stopAndCheck();
    expect([...writers.countsByOutcome.keys()]).toEqual(["done"]);
  });

  it("are applied exactly once if a partition delays a write of the leader", async () => {
    const { world, masters, writers } = await begun();
    const old = await masters.leader();
    const { epoch } = masters.plane(old).leader();
    const late = codeOf(masters.plane(old).propose(indexCreate("late"), caller));
    masters.cut(old);
    await world.pass(5000);
    const next = await masters.leader(masters.others(old));
    expect(masters.plane(next).leader().epoch).toBeGreaterThan(epoch);
    masters.heal();
    await masters.settle(late);
    await writers.stopAndCheck();
  });

  it("are applied exactly once if the leader pauses for 15 s", async () => {
    const { world, masters, writers } = await begun();
    const old = await masters.leader();
    masters.pause(old);
    await world.pass(15_000);
    masters.resume(old);
    await world.pass(2000);
    await writers.stopAndCheck();
    expect(writers.acknowledgedCount).toBeGreaterThan(100);
  });

  it("are applied exactly once if the leader is killed and restarts", async () => {
    const { world, masters, writers } = await begun();
    const old = await masters.leader();
    masters.kill(old);
    await world.pass(8000);
    await masters.restart(old);
    await world.pass(2000);
    await writers.stopAndCheck();
  });

  it("are applied exactly once if a lagging master needs log entries that were overwritten", async () => {
    const { world, masters, writers } = await begun(8);
    const [, , last = 2] = masters.masterNumbers;
    masters.cut(last);
    await world.pass(5000);
    masters.heal();
    await world.pass(2000);
    await writers.stopAndCheck();
  });

  it("are applied exactly once if etcd is compacted while a master is cut off", async () => {
    const { world, masters, writers } = await begun();
    masters.cut(0);
    await world.pass(2000);
    world.clients[0]?.reset("the connection was reset");
    world.server.compact();
    masters.heal();
    await world.pass(3000);
    await writers.stopAndCheck();
  });

  it("are applied exactly once if the API server rewrites all objects unchanged", async () => {
    const { world, masters, writers } = await begun(16);
    await writers.stop();
    await masters.untilAgreed();
    for (const client of world.clients) client.silenceWatches();
    world.server.rewriteObjects();
    for (const client of world.clients) client.reset("the connection was reset");
    await world.pass(8000);
    expect(masters.masterNumbers.map((at) => masters.member(at).waitsBecause)).toEqual([
      undefined,
      undefined,
      undefined,
    ]);
    await writers.stopAndCheck();
  });

  it("are applied exactly once if requests and responses are lost, late or repeated", async () => {
    const { world, masters, writers } = await begun(16);
    for (const { faults } of world.clients) {
      Object.assign(faults, { requestLossRate: 0.03, responseLossRate: 0.03, repeatRate: 0.1 });
      Object.assign(faults, { lateRate: 0.05, lateMaxMs: 3000, latencyMeanMs: 5 });
    }
    await world.pass(20_000);
    for (const { faults } of world.clients) {
      Object.assign(faults, {
        requestLossRate: 0,
        responseLossRate: 0,
        repeatRate: 0,
        lateRate: 0,
      });
    }
    await world.pass(5000);
    await writers.stopAndCheck();
    expect(masters.fatal).toEqual([]);
  });

  it("are applied exactly once if etcd is full for a while", async () => {
    const { world, masters, writers } = await begun();
    await writers.stop();
    world.server.isEtcdFull = true;
    const full = codeOf(
      masters.plane(0).propose(indexCreate("full"), { ...caller, budgetMs: 2000 }),
    );
    expect(await masters.settle(full)).toBe("no_leader");
    const { state } = await masters.settle(masters.plane(0).read("linearizable", caller));
    expect(state.indices.has("full")).toBe(false);
    world.server.isEtcdFull = false;
    expect(
      await masters.settle(codeOf(masters.plane(0).propose(indexCreate("free"), caller))),
    ).toBe("none");
    await writers.stopAndCheck();
  });

  it("are all applied, with progress on every master, if all masters write continuously", async () => {
    const masters = await start();
    await masters.leader();
    const done = masters.masterNumbers.map(() => 0);
    const endMs = masters.environment.clock.monotonicMs() + 2000;
    const lanes = masters.masterNumbers.map(async (at) => {
      for (let no = 0; masters.environment.clock.monotonicMs() < endMs; no += 1) {
        await masters.propose(at, indexCreate(`storm-${String(at)}-${String(no)}`));
        done[at] = no + 1;
      }
    });
    await masters.settle(Promise.all(lanes));
    await masters.untilAgreed();
    const { state } = masters.plane(0).local();
    expect(state.indices.size).toBe(done.reduce((sum, one) => sum + one, 0));
    expect(Math.min(...done)).toBeGreaterThan(10);
  });
});

describe("a master that stores its log in Kubernetes", () => {
  it("cannot commit a write from its old term after it has lost leadership", async () => {
    const masters = await start();
    const old = await masters.leader();
    const { epoch } = masters.plane(old).leader();
    masters.cut(old);
    const patient = { ...caller, budgetMs: 20_000, epoch };
    const late = codeOf(masters.plane(old).propose(indexCreate("late"), patient));
    await masters.leader(masters.others(old));
    const next = masters.plane(await masters.leader(masters.others(old)));
    await masters.settle(next.propose(indexCreate("after"), caller));
    masters.heal();
    expect(["not_leader", "leader_lost"]).toContain(await masters.settle(late));
    const confirmed = masters.plane(old).confirmLeadership(epoch, caller);
    expect(await masters.settle(confirmed)).toBe(false);
    await masters.untilAgreed();
    expect(next.local().state.indices.has("late")).toBe(false);
  });

  it("returns a 'no leader' error only for writes that were not applied", async () => {
    const masters = await start();
    await masters.leader();
    const refused: string[] = [];
    for (const client of masters.environment.clients) {
      Object.assign(client.faults, { latencyMinMs: 50, repeatRate: 0.5 });
    }
    for (let no = 0; no < 60; no += 1) {
      // Otherwise a master would see its own write in the watch before the retry returns.
      for (const client of masters.environment.clients) client.silenceWatches();
      const name = `brief-${String(no)}`;
      const options = { origin: "test", budgetMs: 40 + no * 5 };
      const ended = codeOf(masters.plane(no % 3).propose(indexCreate(name), options));
      if ((await masters.settle(ended)) === "no_leader") refused.push(name);
    }
    await masters.environment.pass(2000);
    const { state } = await masters.settle(masters.plane(0).read("linearizable", caller));
    expect(refused).not.toEqual([]);
    expect(refused.filter((name) => state.indices.has(name))).toEqual([]);
  });

  it("waits for the Retry-After time before it retries a throttled write", async () => {
    const masters = await start();
    await masters.leader();
    const { server, clock } = masters.environment;
    server.retryAfterMs = 3000;
    server.requestsToThrottleCount = 1;
    const answer = server.respond.bind(server);
    const asked: number[] = [];
    server.respond = (method, path, text) => {
      if (path.includes("quidditchlogs") && method !== "GET") asked.push(clock.monotonicMs());
      return answer(method, path, text);
    };
    await masters.settle(masters.plane(0).propose(indexCreate("patient"), caller));
    const [first = 0, second = 0] = asked;
    expect(second - first).toBeGreaterThanOrEqual(3000);
  });

  it("does not skew the cluster's time if its clock is an hour ahead", async () => {
    const masters = await start();
    masters.wallOffsetMs.set(0, 3_600_000);
    await masters.leader();
    await masters.settle(masters.plane(0).propose(indexCreate("ahead"), caller));
    await masters.untilAgreed();
    for (const at of masters.masterNumbers) {
      const { clock } = masters.environment;
      expect(Math.abs(masters.plane(at).nowMs() - clock.wallMs())).toBeLessThan(5000);
    }
  });

  it("stays up to date if its API server watch silently stalls", async () => {
    const masters = await start();
    await masters.leader();
    masters.environment.clients[2]?.silenceWatches();
    await masters.settle(masters.plane(0).propose(indexCreate("one"), caller));
    const { state } = await masters.settle(masters.plane(2).read("linearizable", caller));
    expect(state.indices.has("one")).toBe(true);
    const { version } = await masters.settle(masters.plane(0).propose(indexCreate("two"), caller));
    const before = masters.environment.clock.monotonicMs();
    await masters.environment.until(
      "it has it",
      () => masters.plane(2).local().state.version >= version,
    );
    expect(masters.environment.clock.monotonicMs() - before).toBeLessThan(10_000);
  });

  it("rejects an oversized write without sending it to the API server", async () => {
    const masters = await start();
    await masters.leader();
    const before = masters.environment.server.version;
    const large = indexCreate("large", { custom: { "index.note": noise(1_200_000) } });
    const refused = codeOf(masters.plane(0).propose(large, caller));
    expect(await masters.settle(refused)).toBe("limit_exceeded");
    expect(masters.environment.server.version - before).toBeLessThan(20);
    await masters.settle(masters.plane(0).propose(indexCreate("small"), caller));
  });
});

describe("masters that store their log in custom resources", () => {
  it.each([
    [
      "those resources were deleted",
      ({ environment, name }: Cluster): void => {
        const path = "/apis/quidditch.io/v1/namespaces/default/quidditchlogs";
        const { items = [] } = environment.server.respond("GET", path).body;
        for (const { metadata } of items) {
          const object = metadata?.name ?? "";
          if (object.startsWith(name)) environment.server.respond("DELETE", `${path}/${object}`);
        }
      },
    ],
    [
      "the CustomResourceDefinition was deleted",
      ({ environment }: Cluster): void => {
        environment.server.removeDefinition("quidditchlogs");
      },
    ],
    [
      "the namespace was deleted",
      ({ environment }: Cluster): void => {
        environment.server.removeNamespace("default");
      },
    ],
  ])("reject writes but keep their state if %s", async (_, damage) => {
    const masters = await start();
    await masters.leader();
    await masters.settle(masters.plane(0).propose(indexCreate("kept"), caller));
    await masters.untilAgreed();
    damage(masters);
    await expectStopped(masters);
  });

  it("reject writes but keep their state if etcd was restored from an older backup", async () => {
    const masters = await start();
    await masters.leader();
    const backup = masters.environment.server.backup();
    await masters.settle(masters.plane(0).propose(indexCreate("kept"), caller));
    await masters.untilAgreed();
    masters.environment.server.stop();
    masters.environment.server.restore(backup, 1_000_000);
    masters.environment.server.start();
    await expectStopped(masters);
  });
});

async function expectStopped(masters: Cluster): Promise<void> {
  for (const at of masters.masterNumbers) {
    const plane = masters.plane(at);
    const refused = plane.propose(indexCreate(`refused-${String(at)}`), caller);
    const ended = await masters.settle(
      refused.then(
        () => "none",
        (thrown: unknown) => MasterError.from(thrown).code,
      ),
    );
    expect(ended).not.toBe("none");
    expect(plane.local().state.indices.has("kept")).toBe(true);
    expect(masters.member(at).waitsBecause).toMatch(/log/);
  }
}

async function begun(
  ringSize = 64,
): Promise<{ world: ModelEnvironment; masters: Cluster; writers: Writers }> {
  const masters = await start(ringSize);
  const writers = await Writers.start(masters);
  await masters.environment.pass(1000);
  return { world: masters.environment, masters, writers };
}

/** Text that compression cannot make small. */
function noise(length: number): string {
  let value = 1;
  let text = "";
  while (text.length < length) {
    value = (value * 48_271) % 2_147_483_647;
    text += value.toString(36);
  }
  return text.slice(0, length);
}
