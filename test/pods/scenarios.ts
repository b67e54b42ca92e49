/** Runs on the Kubernetes node. The installation always runs, then the named scenarios or all. */
import assert from "node:assert/strict";
import type { RequestOptions } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";

import { assertDefined } from "../../src/base/assert.js";
import { blockText } from "../support/page-commands.js";
import { eventually } from "../support/processes.js";
import { type Observed, underLoad, untilGreen } from "./load.js";
import { adminCredentials, attempt, dataSelector, kubectl, readyPods, run } from "./release.js";
import { secretOf, send, upgradeCommand } from "./release.js";

const copiesCount = 12;
const patienceMs = 180_000;
const drainCommand = `kubectl drain node1 --pod-selector ${dataSelector} --delete-emptydir-data`;
/** The node has two processors, and no registry. */
const smallValues = [
  "image.repository=quidditch-master",
  "controlPlane.operator.replicas=2,controlPlane.operator.resources.cpu=50m",
  "dataNodes.antiAffinity=preferred,dataNodes.resources.requests.cpu=100m",
].join();
const installCommand = `${blockText("docs/kubernetes.md", "helm install").trim()} --set ${smallValues}`;

let client: RequestOptions = {};

function admin(words: string): Promise<string> {
  return kubectl(`exec service/quidditch-master -- quidditch-admin ${words}`);
}

async function untilSettled(podsCount: number): Promise<void> {
  await kubectl("rollout status statefulset/quidditch-data --timeout=180s");
  const probe = async (): Promise<true> => {
    assert.equal((await readyPods()).length, podsCount);
    assert.equal(await admin("node intents"), "no intents");
    assert.match(await admin("status"), new RegExp(`nodes +${podsCount} of ${podsCount} healthy`));
    return true;
  };
  await eventually(`${podsCount} data pods are in use`, probe, patienceMs);
}

async function install(): Promise<undefined> {
  await run("kubectl label node node1 topology.kubernetes.io/zone=north --overwrite");
  assert.doesNotMatch(await run(installCommand), /WARNING/);
  await kubectl("rollout status deployment/quidditch-evictions --timeout=180s");
  await untilSettled(3);
  assert.equal((await admin("node list")).match(/zone=north/g)?.length, 3);
  client = await adminCredentials();
  const settings = { number_of_shards: copiesCount / 2, number_of_replicas: 1 };
  assert.equal((await send(client, "PUT /books", { settings })).status, 200);
  await untilGreen(client);
  const master = { host: "quidditch-master.search.svc.cluster.local", port: 9400 };
  for (const target of [{ ca: client.ca }, { ca: client.ca, ...master }]) {
    for (const line of ["GET /books", "GET /_cluster/state", "DELETE /books"]) {
      assert.equal((await send(target, line)).status, 401, `${line} without credentials`);
    }
  }
  assert.equal((await send({ ca: client.ca }, "GET /books/_search")).status, 401);
}

/** The copies of a restarted pod must wait for it. */
async function withoutCopying(work: () => Promise<void>): Promise<Observed> {
  const observed = await underLoad(client, () => work().then(() => untilSettled(3)));
  assert.equal(observed.places.size, copiesCount, [...observed.places].sort().join(" "));
  return observed;
}

const scenarios: Readonly<Record<string, () => Promise<Observed | undefined>>> = {
  drain: () =>
    withoutCopying(async () => {
      await run(`${drainCommand} --dry-run=server`);
      assert.equal(await admin("node intents"), "no intents");
      // Without an announcement, the masters would now rebuild the copies within the wait below.
      await send(client, "PUT /books/_settings", { "unassigned.node_left.delayed_timeout": "1s" });
      const drained = attempt(`${drainCommand} --timeout=180s`);
      await sleep(15_000);
      assert.equal((await readyPods()).length, 2, "the drain evicts exactly one pod");
      await run("kubectl uncordon node1");
      const { isOk, output } = await drained;
      assert.ok(isOk, output);
      assert.match(output, /is not safe now: .* only active in-sync copy/);
    }),
  restart: () =>
    withoutCopying(async () => {
      await kubectl("rollout restart statefulset/quidditch-data");
    }),
  "restart-during-drain": () =>
    withoutCopying(async () => {
      await run(drainCommand.replace(dataSelector, "apps.kubernetes.io/pod-index=0"));
      await kubectl("rollout restart statefulset/quidditch-data");
      await sleep(8000);
      assert.equal((await readyPods()).length, 2, "the update waits for the evicted pod");
      await run("kubectl uncordon node1");
    }),
  upgrade: () =>
    withoutCopying(async () => {
      const authority = await secretOf("quidditch-ca", "ca.key");
      await run(upgradeCommand("logLevel=warn"));
      await kubectl("rollout status deployment/quidditch-master --timeout=180s");
      assert.deepEqual(await secretOf("quidditch-ca", "ca.key"), authority);
    }),
  scale: () =>
    underLoad(client, async () => {
      await run(upgradeCommand("dataNodes.replicas=5"));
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
    await kubectl("scale deployment/quidditch-master --replicas=2");
    await untilSettled(3);
    return undefined;
  },
  async "wrong-mode"() {
    await run("helm uninstall quidditch --namespace search --wait");
    await run(`${installCommand} --set controlPlane.mode=raft,controlPlane.raft.replicas=1`);
    const isNamed = async (): Promise<true | undefined> =>
      (await kubectl("logs quidditch-master-0")).includes("controlPlane.mode=k8s") || undefined;
    await eventually("the master names the right mode", isNamed, patienceMs);
    await run("helm uninstall quidditch --namespace search --wait");
    await run(installCommand);
    await untilSettled(3);
    return underLoad(client, () => sleep(1000));
  },
  async restore() {
    await run(blockText("docs/kubernetes.md", "backup.schedule="));
    await run(blockText("docs/kubernetes.md", "Retain"));
    // These writes are newer than the backup.
    await underLoad(client, () => sleep(3000));
    await run("kubectl delete namespace search --timeout=180s");
    await run(blockText("docs/kubernetes.md", "create -f -"));
    const restored = "backup.existingClaim=quidditch-backups,backup.restore=newest";
    const raft = "controlPlane.mode=raft,controlPlane.raft.replicas=1";
    await run(`${installCommand} --set ${restored},${raft}`);
    client = await adminCredentials();
    await untilSettled(3);
    return underLoad(client, () => sleep(1000));
  },
};

async function play(name: string, scenario: () => Promise<Observed | undefined>): Promise<void> {
  const startMs = performance.now();
  const observed = await scenario();
  const writes =
    observed &&
    `; ${observed.writesCount} writes, ${Math.round(observed.longestWriteMs)} ms at most`;
  process.stdout.write(
    `${name}: passed in ${Math.round((performance.now() - startMs) / 1000)} s${writes ?? ""}\n`,
  );
}

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(scenarios);
try {
  const unknown = names.find((name) => !Object.hasOwn(scenarios, name));
  assert.equal(unknown, undefined, `the scenarios are ${Object.keys(scenarios).join(", ")}`);
  await play("install", install);
  for (const name of names) await play(name, assertDefined(scenarios[name], "it is known"));
} catch (error) {
  const { output } = await attempt("kubectl -n search get pods,jobs");
  process.stdout.write(`${inspect(error)}\n${output}`);
  process.exit(1);
}
process.exit(0);
