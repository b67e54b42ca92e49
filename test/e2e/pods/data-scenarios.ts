/** Disruptions of the data pods. Each scenario leaves the documented installation as it found it. */
import assert from "node:assert/strict";
import type { RequestOptions } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";

import { admin, copiesCount, type Scenarios, untilSettled } from "./installation.js";
import { type Observed, underLoad, untilGreen } from "./load.js";
import { follow } from "./manual.js";
import { attempt, dataSelector, kubectl, readyPods, run } from "./release.js";
import { secretOf, send, upgradeCommand } from "./release.js";

const drainCommand = `kubectl drain node1 --pod-selector ${dataSelector} --delete-emptydir-data`;

/** The copies of a restarted pod must wait for it. */
async function withoutCopying(
  client: RequestOptions,
  work: () => Promise<void>,
): Promise<Observed> {
  const observed = await underLoad(client, () => work().then(() => untilSettled(3)));
  assert.equal(observed.places.size, copiesCount, [...observed.places].sort().join(" "));
  return observed;
}

export const dataScenarios: Scenarios = {
  drain: (client) =>
    withoutCopying(client, async () => {
      await run(`${drainCommand} --dry-run=server`);
      assert.equal(await admin("node intents"), "no intents");
      // Without an announcement, the masters would now rebuild the copies within the wait below.
      await send(client, "PUT /books/_settings", { "unassigned.node_left.delayed_timeout": "1s" });
      const drained = attempt(`${drainCommand} --timeout=600s`);
      await sleep(15_000);
      assert.equal((await readyPods()).length, 2, "the drain evicts exactly one pod");
      await run("kubectl uncordon node1");
      const { isOk, output } = await drained;
      assert.ok(isOk, output);
      assert.match(output, /is not safe now: .* only active in-sync copy/);
    }),
  restart: (client) =>
    withoutCopying(client, async () => {
      await kubectl("rollout restart statefulset/quidditch-data");
    }),
  "restart-during-drain": (client) =>
    withoutCopying(client, async () => {
      await run(drainCommand.replace(dataSelector, "apps.kubernetes.io/pod-index=0"));
      await kubectl("rollout restart statefulset/quidditch-data");
      await sleep(8000);
      assert.equal((await readyPods()).length, 2, "the update waits for the evicted pod");
      await run("kubectl uncordon node1");
    }),
  upgrade: (client) =>
    withoutCopying(client, async () => {
      const authority = await secretOf("quidditch-ca", "ca.key");
      await run(upgradeCommand("logLevel=warn"));
      await kubectl("rollout status deployment/quidditch-master --timeout=600s");
      assert.deepEqual(await secretOf("quidditch-ca", "ca.key"), authority);
    }),
  scale: (client) =>
    underLoad(client, async () => {
      await follow("dataNodes.replicas=5");
      await untilSettled(5);
      await untilGreen(client);
      assert.match((await send(client, "GET /_cat/shards/books")).body, /quidditch-data-4/);
      await run(upgradeCommand("dataNodes.replicas=3"));
      await untilSettled(3);
      assert.equal((await attempt(upgradeCommand("dataNodes.replicas=1"))).isOk, false);
      assert.match(await kubectl("logs job/quidditch-drain"), /cannot lower dataNodes.replicas/);
      await run("helm rollback quidditch --namespace search");
      await untilSettled(3);
    }),
  async leaderless() {
    await kubectl("scale deployment/quidditch-master --replicas=0");
    await kubectl("wait --for=delete pod -l app.kubernetes.io/name=quidditch-master --timeout=60s");
    await kubectl("wait --for=condition=Ready=Unknown qcluster/quidditch --timeout=1s");
    assert.match(await kubectl("get events"), /LeaderElected/);
    const { isOk, output } = await attempt(`${drainCommand} --timeout=8s`);
    assert.ok(!isOk && output.includes("the masters cannot say"), output);
    assert.equal((await readyPods()).length, 3);
    await run("kubectl uncordon node1");
    await kubectl("scale deployment/quidditch-master --replicas=3");
    await untilSettled(3);
    return undefined;
  },
};
