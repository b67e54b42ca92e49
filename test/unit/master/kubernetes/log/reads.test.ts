/** Tests reads of the newest state on a master that starts, stops or cannot read the log. */
import { afterEach, describe, expect, it } from "vitest";
import { pause } from "../../../../../src/common/host/pause.js";
import { codeOf } from "../../../../integration/contract/control-plane.suite.js";
import { KubernetesCluster } from "../../../../support/kubernetes/kubernetes-cluster.js";
import { ModelEnvironment } from "../../../../support/kubernetes/environments.js";

let cluster: KubernetesCluster<ModelEnvironment> | undefined;

async function start(): Promise<KubernetesCluster<ModelEnvironment>> {
  cluster = await KubernetesCluster.start(new ModelEnvironment(), { size: 1 });
  await cluster.leader();
  return cluster;
}

afterEach(async () => {
  const open = cluster;
  cluster = undefined;
  await open?.close();
});

/** Returns an environment in which Leases respond more slowly than the log. */
function withSlowLeases(): ModelEnvironment {
  const environment = new ModelEnvironment();
  const connect = environment.connect.bind(environment);
  environment.connect = async (loop) => {
    const connection = await connect(loop);
    const call = connection.api.call.bind(connection.api);
    connection.api.call = async (method, path, options) => {
      const response = await call(method, path, options);
      if (path.includes("/leases")) await pause(loop.clock, 10);
      return response;
    };
    return connection;
  };
  return environment;
}

describe("a linearizable read", () => {
  it("names a leader that was elected during this master's start", async () => {
    let hadJoined = false;
    // After its first requests, the master of a new cluster only waits for others.
    for (let pausedAtMs = 0; !hadJoined; pausedAtMs += pausedAtMs < 50 ? 2 : 100) {
      await cluster?.close();
      cluster = await KubernetesCluster.start(withSlowLeases(), { size: 2 });
      cluster.pause(1);
      const read = cluster.plane(0).read("linearizable", { budgetMs: undefined });
      await cluster.environment.pass(pausedAtMs);
      hadJoined = cluster.member(0).status() !== undefined;
      cluster.pause(0);
      cluster.resume(1);
      await cluster.leader([1]);
      cluster.resume(0);
      const { leader } = await cluster.settle(read);
      // Epoch 0: the read came before the election.
      expect(leader.nodeId, `paused at ${pausedAtMs} ms`).toBe(leader.epoch === 0 ? "" : "m1");
    }
  });

  it("does not name a leader that resigned before this master started", async () => {
    cluster = await KubernetesCluster.start(withSlowLeases(), { size: 2 });
    const former = await cluster.leader();
    const other = 1 - former;
    await cluster.stop(other);
    await cluster.settle(cluster.member(former).handOver(100));
    await cluster.stop(former);
    await cluster.restart(other);
    const read = cluster.plane(other).read("linearizable", { budgetMs: undefined });
    expect(["", `m${other}`]).toContain((await cluster.settle(read)).leader.nodeId);
  });

  it("fails as soon as the master shuts down, even if the read has no timeout", async () => {
    const masters = await start();
    masters.cut(0);
    const read = codeOf(masters.plane(0).read("linearizable", { budgetMs: undefined }));
    await masters.environment.pass(3000);
    masters.member(0).endCalls();
    const beforeMs = masters.environment.clock.monotonicMs();
    expect(await masters.settle(read)).toBe("stopping");
    expect(masters.environment.clock.monotonicMs() - beforeMs).toBeLessThan(10);
  });

  it("times out with an error that names the cause if the log's CRD was deleted", async () => {
    const masters = await start();
    masters.environment.server.removeDefinition("quidditchlogs");
    await masters.environment.until(
      "it says so",
      () => masters.member(0).waitsBecause !== undefined,
    );
    const beforeMs = masters.environment.clock.monotonicMs();
    const read = masters.settle(masters.plane(0).read("linearizable", { budgetMs: 700 }));
    await expect(read).rejects.toThrow(/was deleted/);
    expect(masters.environment.clock.monotonicMs() - beforeMs).toBeGreaterThanOrEqual(700);
  });
});
