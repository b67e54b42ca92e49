/** Tests the fields that the leader adds to logged commands in Kubernetes mode. */
import { afterEach, describe, expect, it } from "vitest";
import { batchBytesMax } from "../../../../../src/master/kubernetes/limits.js";
import type { Command } from "../../../../../src/master/state/commands.js";
import { KubernetesCluster } from "../../../../support/kubernetes/kubernetes-cluster.js";
import { ModelEnvironment } from "../../../../support/kubernetes/environments.js";
import { indexCreate } from "../../../../support/state/commands.js";

let masters: KubernetesCluster<ModelEnvironment> | undefined;

afterEach(async () => {
  const open = masters;
  masters = undefined;
  await open?.close();
});

/** A leader that adds an alias to each new index: `alias-1` to the first, and so on. */
async function started(
  aliasOf = (count: number): string => `alias-${String(count)}`,
): Promise<KubernetesCluster<ModelEnvironment>> {
  const cluster = await KubernetesCluster.start(new ModelEnvironment(), { size: 1 });
  masters = cluster;
  await cluster.leader();
  await cluster.environment.pass(1000);
  let count = 0;
  cluster.plane(0).completeCommands?.((command: Command) => {
    if (command.kind !== "index.create") return command;
    count += 1;
    return { ...command, aliases: { [aliasOf(count)]: "" } };
  });
  return cluster;
}

async function aliasesOf(
  cluster: KubernetesCluster<ModelEnvironment>,
  names: readonly string[],
): Promise<readonly string[][]> {
  const writes = names.map((name) => cluster.propose(0, indexCreate(name)));
  await cluster.settle(Promise.all(writes));
  const { indices } = cluster.plane(0).local().state;
  return names.map((name) => Object.keys(indices.get(name)?.aliases ?? {}));
}

describe("a command that the leader extends with extra fields", () => {
  it("is extended independently of other commands in its batch", async () => {
    const cluster = await started();
    expect(await aliasesOf(cluster, ["a", "b"])).toEqual([["alias-1"], ["alias-2"]]);
  });

  it("is extended only once, even if the log write is retried", async () => {
    const cluster = await started();
    const { server } = cluster.environment;
    const answer = server.respond.bind(server);
    let rejectedCount = 0;
    server.respond = (method, path, text) => {
      const isWrite = method !== "GET" && path.includes("quidditchlogs");
      if (!isWrite || rejectedCount === 3) return answer(method, path, text);
      rejectedCount += 1;
      const body = { message: "rejected by the test" };
      return { status: 503, body, retryAfterMs: 0, dateMs: undefined };
    };
    expect(await aliasesOf(cluster, ["a"])).toEqual([["alias-1"]]);
    expect(rejectedCount).toBe(3);
  });

  it("is logged without those fields if they make it too large", async () => {
    const cluster = await started(() => "a".repeat(batchBytesMax));
    expect(await aliasesOf(cluster, ["a"])).toEqual([[]]);
  });
});
