/** Changes of the masters. Each scenario leaves the documented installation as it found it. */
import assert from "node:assert/strict";
import type { RequestOptions } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";

import { eventually } from "../../support/processes.js";
import { whileConnected } from "./connected-client.js";
import { installCommand, patienceMs, type Scenarios } from "./installation.js";
import { untilMasters, untilSettled } from "./installation.js";
import { type Observed, underLoad } from "./load.js";
import { follow, procedure } from "./manual.js";
import { attempt, kubectl, run, upgradeCommand } from "./release.js";

async function withClients(client: RequestOptions, work: () => Promise<void>): Promise<Observed> {
  let longestChangeMs = 0;
  const observed = await underLoad(client, async () => {
    longestChangeMs = await whileConnected(client, work);
  });
  return { ...observed, longestChangeMs };
}

async function untilLogged(pod: string, text: string): Promise<void> {
  const isLogged = async (): Promise<true | undefined> =>
    (await kubectl(`logs ${pod} --all-containers`)).includes(text) || undefined;
  await eventually(`${pod} logs "${text}"`, isLogged, patienceMs);
}

/** Kills the Job after this line, and Helm if asked to. Returns the revision from before. */
async function interrupt(values: string, line: string, killsHelm = true): Promise<string> {
  const history = await run("helm history quidditch --namespace search --max 1");
  await kubectl("delete job/quidditch-change-masters --ignore-not-found --cascade=foreground");
  const stop = new AbortController();
  const upgraded = attempt(`exec ${upgradeCommand(values)}`, stop.signal);
  await untilLogged("job/quidditch-change-masters", line);
  if (killsHelm) stop.abort();
  await kubectl("delete pod -l app.kubernetes.io/component=change-masters");
  assert.equal((await upgraded).isOk, false);
  return /^\d+/m.exec(history)?.[0] ?? "";
}

function rollBack(revision: string): Promise<string> {
  return run(`helm rollback quidditch ${revision} --namespace search --timeout 15m`);
}

async function reinstall(...values: readonly string[]): Promise<void> {
  await run("helm uninstall quidditch --namespace search --wait");
  await run(installCommand(...values));
}

export const masterScenarios: Scenarios = {
  masters: (client) =>
    withClients(client, async () => {
      await follow(/controlPlane.mode=raft$/);
      await untilMasters("raft", 3);
      await follow("--reset-then-reuse-values --set controlPlane.raft.replicas=5");
      await untilMasters("raft", 5);
      await run(`${upgradeCommand("controlPlane.raft.replicas=3")} --wait`);
      await untilMasters("raft", 3);
      await run(`${upgradeCommand("controlPlane.mode=k8s")} --wait`);
      await untilMasters("k8s", 3);
    }),
  interrupted: (client) =>
    withClients(client, async () => {
      await rollBack(await interrupt("controlPlane.mode=raft", "starting the first Raft master"));
      await untilMasters("k8s", 3);
      await interrupt("controlPlane.mode=raft", "deleting the unused Deployment", false);
      await run(upgradeCommand("controlPlane.mode=raft"));
      await untilMasters("raft", 3);
      await rollBack(await interrupt("controlPlane.raft.replicas=1", "removing the member"));
      await untilMasters("raft", 3);
      await rollBack(await interrupt("controlPlane.mode=k8s", "the state is copied"));
      await untilMasters("raft", 3);
      const { isOk, output } = await attempt(upgradeCommand("controlPlane.mode=auto"));
      assert.ok(!isOk && output.includes("keep the cluster in Raft"), output);
      await run(upgradeCommand("controlPlane.mode=k8s"));
      await untilMasters("k8s", 3);
    }),
  async "by-hand"(client) {
    await kubectl("delete pvc -l quidditch.io/control-plane=raft");
    return withClients(client, async () => {
      await follow("--set controlPlane.raft.enabled=true");
      await follow("for i in 1 2");
      await untilMasters("raft", 3);
      await follow("member add quidditch-master-3");
      await untilMasters("raft", 5);
      await follow("member remove quidditch-master-4");
      await run(upgradeCommand("controlPlane.raft.join=false"));
      await follow("member replace");
      await untilMasters("raft", 3);
      const prepare = async (): Promise<void> => {
        const { output } = await attempt(procedure("--set controlPlane.k8s.enabled=true"));
        assert.match(output, /waiting for masters in Kubernetes mode[^]*exit code 75/);
      };
      await prepare();
      await follow("cluster move --cancel");
      await sleep(5000);
      await prepare();
      await follow("scale deployment/quidditch-master");
      await follow("--set controlPlane.k8s.enabled=false");
      await untilMasters("k8s", 3);
    });
  },
  async "wrong-mode"(client) {
    await kubectl("delete pvc -l quidditch.io/control-plane=raft");
    await reinstall("controlPlane.mode=raft,controlPlane.raft.replicas=1");
    await untilLogged("quidditch-master-0", "controlPlane.mode=k8s");
    await run(upgradeCommand("controlPlane.mode=k8s"));
    await untilMasters("k8s", 3);
    await kubectl("delete pvc -l quidditch.io/control-plane=raft");
    await run(upgradeCommand("controlPlane.mode=raft"));
    await reinstall("controlPlane.mode=auto");
    await untilLogged("deployment/quidditch-master", "controlPlane.mode=raft");
    await run(upgradeCommand("controlPlane.mode=raft,controlPlane.raft.replicas=1"));
    await untilMasters("raft", 1);
    await run("helm uninstall quidditch --namespace search --wait");
    // As if the cluster had always been in Raft mode. A running master would restore the Lease.
    await kubectl("wait --for=delete pod -l app.kubernetes.io/name=quidditch-master --timeout=60s");
    await kubectl("delete quidditchlogs,quidditchsnapshots,lease --all");
    await run(installCommand("controlPlane.mode=auto"));
    await untilLogged("deployment/quidditch-master", "already exists");
    await run(upgradeCommand("controlPlane.mode=raft,controlPlane.raft.replicas=1"));
    await untilMasters("raft", 1);
    await run(upgradeCommand("controlPlane.mode=k8s,controlPlane.raft.replicas=3"));
    await untilMasters("k8s", 3);
    await untilSettled(3);
    return underLoad(client, () => sleep(1000));
  },
};
