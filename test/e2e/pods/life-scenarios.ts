/** Other installations, and their end. Each scenario begins without the namespace. */
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { eventually } from "../../support/processes.js";
import { whileConnected } from "./connected-client.js";
import { admin, createBooks, deleteNamespace, expectNoAccess, install } from "./installation.js";
import { installCommand, patienceMs, smallMasters, smallNodes } from "./installation.js";
import { untilMasters, untilSettled } from "./installation.js";
import { type Observed, underLoad } from "./load.js";
import { follow, procedure } from "./manual.js";
import { adminCredentials, kubectl, run, send, upgradeCommand } from "./release.js";

const scratch = mkdtempSync("/run/scenarios-");
const indexObject = /```yaml\n(apiVersion: quidditch.io[^`]*)```/;
writeFileSync(
  join(scratch, "books.yaml"),
  indexObject.exec(readFileSync("docs/kubernetes.md", "utf8"))?.[1] ?? "",
);

async function createIndexObject(name: string): Promise<void> {
  await run(`sed s/books/${name}/ ${scratch}/books.yaml | kubectl -n search apply -f -`);
  await kubectl(`wait --for=condition=Synced qidx/${name} --timeout=60s`);
}

/** A backup from Kubernetes mode has one member. Earlier scenarios have left their volumes. */
async function restore(mode: "raft" | "k8s"): Promise<Observed> {
  await install(`controlPlane.mode=${mode}`);
  await createIndexObject("protected");
  await follow("backup.schedule=");
  await follow("Retain");
  // These writes are newer than the backup.
  await underLoad(await adminCredentials(), () => sleep(3000));
  await deleteNamespace();
  await follow("create -f -");
  const count = mode === "raft" ? 3 : 1;
  const restored = "backup.existingClaim=quidditch-backups,backup.restore=newest";
  await run(installCommand(restored, `controlPlane.mode=raft,controlPlane.raft.replicas=${count}`));
  await untilMasters("raft", count);
  await untilSettled(3);
  return underLoad(await adminCredentials(), async () => {
    await run(upgradeCommand(`backup.restore=,controlPlane.mode=${mode}`));
    await untilMasters(mode, 3);
  });
}

async function upgradeFrom(chart: string, mode: "raft" | "k8s"): Promise<Observed> {
  const values = `${smallMasters},controlPlane.mode=${mode},image.tag=0.5.0`;
  await run(`kubectl apply -f ${chart}/crds`);
  await run(`helm install quidditch ${chart} -n search --create-namespace --set ${values}`);
  await untilMasters(mode, 3);
  await createIndexObject("earlier");
  const uuid = await kubectl("get qidx/earlier -o jsonpath={.status.uuid}");
  await whileConnected({}, async () => {
    await follow("image.tag=0.8.0");
    await untilMasters(mode, 3);
    assert.match(await admin("member list"), /upgrade is not finished/);
    await follow("controlPlane.finishUpgrade=");
    assert.doesNotMatch(await admin("member list"), /upgrade is not finished/);
  });
  await run(upgradeCommand(`dataNodes.replicas=3,${smallNodes}`));
  await untilMasters(mode, 3);
  await untilSettled(3);
  assert.ok(uuid !== "" && (await send({}, "GET /earlier")).body.includes(uuid));
  await createBooks({});
  return underLoad({}, () => sleep(1000));
}

async function ownCertificates(): Promise<Observed> {
  const pods = ["quidditch-data-0", "quidditch-data-1", "quidditch-data-2"];
  const tls = `${process.cwd()}/dist/quidditch-admin tls`;
  const service = (name: string): string => `--host ${name}.search.svc.cluster.local`;
  const files = pods.flatMap((pod) =>
    ["crt", "key"].map((end) => `--from-file=${pod}.${end}=quidditch-tls/${pod}/tls.${end}`),
  );
  await run(`cd ${scratch}; ${tls} init --name quidditch; ${tls} issue client admin
    ${tls} issue master quidditch-master ${service("quidditch-master")}
    for pod in ${pods.join(" ")}; do ${tls} issue node $pod ${service("quidditch-data")}; done
    kubectl create namespace search
    secret() { kubectl -n search create secret generic "$@"; }
    secret quidditch-master-tls --from-file=quidditch-tls/quidditch-master
    secret quidditch-admin-tls --from-file=quidditch-tls/admin
    secret nodes --from-file=quidditch-tls/ca.crt ${files.join(" ")}`);
  await run(installCommand("tls.issue=false,dataNodes.replicas=0,controlPlane.k8s.replicas=2"));
  await follow("tls.existingSecret=");
  await run(
    upgradeCommand("tls.mode=required,dataNodes.replicas=3,dataNodes.existingSecret=nodes"),
  );
  await untilMasters("k8s", 2);
  await untilSettled(3);
  const client = await adminCredentials();
  await createBooks(client);
  await expectNoAccess(client);
  await follow("networkPolicy.nodes=");
  await untilMasters("k8s", 2);
  await untilSettled(3);
  const masters = { host: "quidditch-master.search.svc.cluster.local", port: 9400 };
  assert.equal((await send(masters, "GET /_cluster/health")).status, 200);
  return underLoad(client, async () => {
    await run(upgradeCommand("controlPlane.mode=raft,controlPlane.raft.replicas=1"));
    await untilMasters("raft", 1);
  });
}

async function objects(): Promise<undefined> {
  await install();
  await send(await adminCredentials(), "DELETE /books");
  await kubectl("wait --for=delete qidx/books --timeout=60s");
  await run(`cd ${scratch}; ${procedure("apply -f books.yaml")}`);
  await createIndexObject("books");
  assert.match(await follow("describe qidx books"), /quidditch-data-2/);
  await kubectl("scale qidx/books --replicas=7");
  const isExplained = async (): Promise<true | undefined> =>
    (await kubectl("get qidx/books")).includes("only 3 data nodes") || undefined;
  await eventually("the object explains its replicas", isExplained, patienceMs);
  await run("helm uninstall quidditch --namespace search --wait");
  await follow("patch qidx books");
  await follow("delete lease quidditch");
  await run(installCommand("dataNodes.replicas=0"));
  await untilMasters("k8s", 3);
  assert.doesNotMatch(await admin("index list"), /books/);
}

async function rendered(): Promise<undefined> {
  await follow(/^kubectl apply -f config\/kubernetes\/crds$/);
  await follow("rendered/kubernetes.yaml");
  assert.match(await follow("quidditch-admin status"), /masters/);
  await createIndexObject("books");
  await kubectl("delete quidditchlogs,quidditchsnapshots --all");
  const isDamaged = async (): Promise<true | undefined> =>
    !(await kubectl("get pods --no-headers")).includes("1/1") || undefined;
  await eventually("all masters notice the loss", isDamaged, patienceMs);
  await follow("quidditch-admin cluster rewrite");
  await untilMasters("k8s", 3);
  assert.match(await admin("index list"), /books/);
}

/** @param earlierChart The folder of the chart of release 0.5, whose image is loaded. */
export function lifeScenarios(
  earlierChart: string,
): Readonly<Record<string, () => Promise<Observed | undefined>>> {
  return {
    "from-0.5-k8s": () => upgradeFrom(earlierChart, "k8s"),
    "from-0.5-raft": () => upgradeFrom(earlierChart, "raft"),
    "restore-k8s": () => restore("k8s"),
    "restore-raft": () => restore("raft"),
    "own-certificates": ownCertificates,
    objects,
    rendered,
  };
}
