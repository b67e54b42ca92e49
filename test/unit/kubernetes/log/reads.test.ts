/** Tests reads of the newest state when it cannot be confirmed to be the newest. */
import { afterEach, describe, expect, it } from "vitest";
import { codeOf } from "../../../contract/control-plane.suite.js";
import { KubernetesCluster } from "../../../support/kubernetes/kubernetes-cluster.js";
import { ModelEnvironment } from "../../../support/kubernetes/environments.js";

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

describe("a linearizable read", () => {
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
