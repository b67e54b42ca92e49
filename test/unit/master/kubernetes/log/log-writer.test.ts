/** Tests the results for callers when the outcome of a write is not known at once. */
import { afterEach, describe, expect, it } from "vitest";
import type { KubeResponse } from "../../../../../src/master/kubernetes/client/types.js";
import { codeOf } from "../../../../integration/contract/control-plane.suite.js";
import { KubernetesCluster } from "../../../../support/kubernetes/kubernetes-cluster.js";
import { ModelEnvironment } from "../../../../support/kubernetes/environments.js";
import { indexCreate } from "../../../../support/state/commands.js";

type Cluster = KubernetesCluster<ModelEnvironment>;

let cluster: Cluster | undefined;

afterEach(async () => {
  const open = cluster;
  cluster = undefined;
  await open?.close();
});

/** A master whose next write to the log is answered by `change`. It receives nothing afterwards. */
async function cutAfterWrite(
  change: (write: () => KubeResponse) => KubeResponse,
): Promise<Cluster> {
  const world = new ModelEnvironment();
  const masters = await KubernetesCluster.start(world, { size: 1 });
  cluster = masters;
  await masters.leader();
  await masters.environment.pass(1000);
  const answer = world.server.respond.bind(world.server);
  world.server.respond = (method, path, text) => {
    const write = (): KubeResponse => answer(method, path, text);
    if (method === "GET" || !path.includes("quidditchlogs")) return write();
    world.server.respond = answer;
    const changed = change(write);
    // The answer arrives, and nothing after it.
    world.clients[0]?.silenceWatches();
    world.clock.after(1.5, () => {
      masters.cut(0);
    });
    return changed;
  };
  return masters;
}

describe("a log write just before the master loses its connection", () => {
  it("has an unknown outcome if a proxy's retry got HTTP 409", async () => {
    const masters = await cutAfterWrite((write) => {
      expect(write().status).toBe(201);
      return write();
    });
    const call = masters.plane(0).propose(indexCreate("twice"), { origin: "t", budgetMs: 500 });
    expect(await masters.settle(codeOf(call))).toBe("leader_lost");
    masters.heal();
    await masters.environment.until("it is there", () =>
      masters.plane(0).local().state.indices.has("twice"),
    );
  });

  it("is known to have failed if it got HTTP 403", async () => {
    const masters = await cutAfterWrite(() => ({
      status: 403,
      body: { message: "forbidden" },
      retryAfterMs: 0,
      dateMs: undefined,
    }));
    const call = masters.plane(0).propose(indexCreate("refused"), { origin: "t", budgetMs: 500 });
    expect(await masters.settle(codeOf(call))).toBe("no_leader");
    masters.heal();
    await masters.environment.pass(5000);
    expect(masters.plane(0).local().state.indices.has("refused")).toBe(false);
  });
});
