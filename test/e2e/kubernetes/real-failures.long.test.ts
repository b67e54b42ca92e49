/**
 * Failures of masters in Kubernetes mode, with a real API server and a real etcd. Clients write at
 * every master meanwhile. failures.test.ts has more of it, in virtual time.
 *
 * CI checks the same behaviour faster: e2e/kubernetes/failures, integration/contract/kubernetes-control-plane,
 * e2e/kubernetes.
 */
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { systemClock } from "../../../src/common/host/system-clock.js";
import { KubeClient } from "../../../src/master/kubernetes/client/client.js";
import { KubernetesCluster } from "../../support/kubernetes/kubernetes-cluster.js";
import { apiServerSkipReason, RealServer } from "../../support/kubernetes/real-server.js";
import { RealEnvironment } from "../../support/kubernetes/environments.js";
import { Writers } from "../../support/kubernetes/writers.js";
import { indexCreate } from "../../support/state/commands.js";
import { codeOf } from "../../integration/contract/control-plane.suite.js";

const caller = { origin: "test", budgetMs: 8000 } as const;
const logs = "/apis/quidditch.io/v1/namespaces/default/quidditchlogs";

if (apiServerSkipReason === undefined) describeFailures();
else {
  it("masters lose no acknowledged write if a real API server or etcd fails", (context) => {
    context.skip(apiServerSkipReason);
  });
}

function describeFailures(): void {
  let server: RealServer;
  let world: RealEnvironment;
  let masters: KubernetesCluster;

  beforeAll(async () => {
    server = await RealServer.start();
    world = new RealEnvironment(server);
  }, 60_000);

  afterEach(async () => {
    await masters.close();
  }, 60_000);

  afterAll(async () => {
    world.close();
    await server.close();
  }, 60_000);

  const begun = async (): Promise<Writers> => {
    masters = await KubernetesCluster.start(world, { size: 3, ringSize: 64 });
    const writers = await Writers.start(masters);
    await world.pass(500);
    return writers;
  };
  /** A cluster with one index and no writers. */
  const kept = async (): Promise<void> => {
    masters = await KubernetesCluster.start(world, { size: 3, ringSize: 64 });
    await masters.leader();
    await masters.propose(0, indexCreate("kept"));
    await masters.untilAgreed();
  };
  const expectStopped = async (): Promise<void> => {
    for (const at of masters.masterNumbers) {
      const name = `refused-${String(at)}`;
      expect(await codeOf(masters.plane(at).propose(indexCreate(name), caller))).not.toBe("none");
      expect(masters.plane(at).local().state.indices.has("kept")).toBe(true);
      expect(masters.member(at).waitsBecause).toMatch(/log/);
    }
  };

  describe("acknowledged writes on a real API server", () => {
    it("are applied exactly once if the API server is killed and restarted", async () => {
      const writers = await begun();
      await server.kill("api");
      await server.restart("api");
      await world.pass(2000);
      await writers.stopAndCheck();
    });

    it("are applied exactly once if etcd pauses with writes in flight", async () => {
      const writers = await begun();
      server.pause("etcd");
      await world.pass(4000);
      server.resume("etcd");
      await world.pass(1000);
      await writers.stopAndCheck();
    });

    it("are applied exactly once if the leader is cut off with a write in flight", async () => {
      const writers = await begun();
      const old = await masters.leader();
      masters.cut(old);
      await masters.leader(masters.others(old));
      masters.heal();
      await world.pass(500);
      await writers.stopAndCheck();
    });

    it("are applied exactly once if etcd is compacted while a master is cut off", async () => {
      const writers = await begun();
      masters.cut(2);
      await world.pass(500);
      await server.compact();
      await server.kill("api");
      await server.restart("api");
      masters.heal();
      await world.pass(1000);
      await writers.stopAndCheck();
    });

    it("stay readable while etcd is full and new writes fail", async () => {
      await kept();
      await server.exceedQuota();
      const full = masters.plane(0).propose(indexCreate("full"), { ...caller, budgetMs: 3000 });
      expect(["no_leader", "leader_lost"]).toContain(await codeOf(full));
      const { state } = await masters.plane(0).read("linearizable", caller);
      expect(state.indices.has("kept")).toBe(true);
      await server.restoreQuota();
      await masters.leader();
      await masters.propose(0, indexCreate("free"));
      await masters.untilAgreed();
    });
  });

  describe("masters with a damaged log", () => {
    it("reject writes and keep their state if the log objects were deleted", async () => {
      await kept();
      const api = new KubeClient(server.access, systemClock);
      const { body } = await api.call("GET", logs, { timeoutMs: 5000 });
      const names = (body.items ?? []).map(({ metadata }) => metadata?.name ?? "");
      for (const name of names.filter((one) => one.startsWith(masters.name))) {
        await api.call("DELETE", `${logs}/${name}`, { timeoutMs: 5000 });
      }
      api.close();
      await expectStopped();
    });

    it("reject writes and keep their state if etcd was restored from a backup", async () => {
      await server.kill("etcd");
      server.saveEtcd();
      await server.restart("etcd");
      await kept();
      await server.kill("api");
      await server.kill("etcd");
      server.restoreEtcd();
      await server.restart("etcd");
      await server.restart("api");
      await expectStopped();
    });

    it("reject writes and keep their state if the CRD was deleted", async () => {
      await kept();
      await server.removeDefinition("quidditchlogs.quidditch.io");
      await expectStopped();
    });
  });
}
