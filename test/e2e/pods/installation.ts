/** The documented installation, and what all scenarios check of it. */
import assert from "node:assert/strict";
import type { RequestOptions } from "node:https";

import { eventually } from "../../support/processes.js";
import { forgetDocuments, type Observed, untilGreen } from "./load.js";
import { procedure } from "./manual.js";
import { adminCredentials, kubectl, readyPods, run, send } from "./release.js";

export type Scenario = (client: RequestOptions) => Promise<Observed | undefined>;
export type Scenarios = Readonly<Record<string, Scenario>>;

export const copiesCount = 12;
export const patienceMs = 300_000;
/** The only node has two processors, and no registry. */
export const smallMasters: string = [
  "image.repository=quidditch-master,controlPlane.raft.antiAffinity=preferred",
  "controlPlane.k8s.resources.requests.cpu=50m,controlPlane.raft.resources.requests.cpu=50m",
].join();
export const smallNodes = "dataNodes.antiAffinity=preferred,dataNodes.resources.requests.cpu=100m";

export function installCommand(...values: readonly string[]): string {
  return `${procedure("helm install")} --set ${[smallMasters, smallNodes, ...values].join()}`;
}

export function admin(words: string): Promise<string> {
  return kubectl(`exec service/quidditch-master --container=master -- quidditch-admin ${words}`);
}

export async function untilSettled(podsCount: number): Promise<void> {
  await kubectl("rollout status statefulset/quidditch-data --timeout=600s");
  const probe = async (): Promise<true> => {
    assert.equal((await readyPods()).length, podsCount);
    assert.equal(await admin("node intents"), "no intents");
    assert.match(await admin("status"), new RegExp(`nodes +${podsCount} of ${podsCount} healthy`));
    return true;
  };
  await eventually(`${podsCount} data pods are in use`, probe, patienceMs);
}

/** Waits until only these masters run, and all of them are ready members of the cluster. */
export async function untilMasters(mode: "raft" | "k8s", count: number): Promise<void> {
  const [workload, other] =
    mode === "raft" ? ["statefulset", "deployment"] : ["deployment", "statefulset"];
  await kubectl(`rollout status ${workload}/quidditch-master --timeout=600s`);
  const probe = async (): Promise<true> => {
    assert.equal(await kubectl(`get ${other}/quidditch-master --ignore-not-found`), "");
    const pods = await kubectl("get pods -l app.kubernetes.io/name=quidditch-master --no-headers");
    assert.equal(pods.split("\n").length, count, pods);
    assert.equal(pods.match(/1\/1 +Running/g)?.length, count, pods);
    const members = await admin("member list --json");
    assert.equal(members.match(/"member_id"/g)?.length, count, members);
    if (mode === "raft") assert.doesNotMatch(members, /LEARNER/);
    return true;
  };
  await eventually(`${count} masters run in mode ${mode}`, probe, patienceMs);
}

export async function createBooks(client: RequestOptions): Promise<void> {
  const settings = { number_of_shards: copiesCount / 2, number_of_replicas: 1 };
  assert.equal((await send(client, "PUT /books", { settings })).status, 200);
  forgetDocuments();
  await untilGreen(client);
}

export async function expectNoAccess({ ca }: RequestOptions): Promise<void> {
  const master = { host: "quidditch-master.search.svc.cluster.local", port: 9400 };
  for (const target of [{ ca }, { ca, ...master }]) {
    for (const line of ["GET /books", "GET /_cluster/state", "DELETE /books"]) {
      assert.equal((await send(target, line)).status, 401, `${line} without credentials`);
    }
  }
  assert.equal((await send({ ca }, "GET /books/_search")).status, 401);
}

export async function install(...values: readonly string[]): Promise<undefined> {
  assert.doesNotMatch(await run(installCommand(...values)), /WARNING/);
  await kubectl("rollout status deployment/quidditch-evictions --timeout=180s");
  await untilSettled(3);
  assert.equal((await admin("node list")).match(/zone=north/g)?.length, 3);
  const client = await adminCredentials();
  await createBooks(client);
  await expectNoAccess(client);
}

export async function deleteNamespace(): Promise<void> {
  await run("kubectl delete namespace search --ignore-not-found --timeout=180s");
}
