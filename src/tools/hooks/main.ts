/**
 * Entry point of quidditch-hooks, which the Helm chart runs in its Jobs, its webhook and the init
 * container of data pods. The chart is its only caller: `quidditch-hooks TASK OPTIONS-AS-JSON`.
 */
import { readFileSync, writeFileSync } from "node:fs";

import { exitCode, FatalError, MasterError } from "../../common/base/errors.js";
import { openCredentials } from "../../cli/connection/connect.js";
import { MasterClient } from "../../cli/connection/master-client.js";
import {
  adminVariables,
  kubernetesService,
  programVersion,
} from "../../common/config/environment.js";
import { pause } from "../../common/host/pause.js";
import { systemClock as clock } from "../../common/host/system-clock.js";
import type { OutgoingSecurity } from "../../common/net/protocol/security.js";
import { KubeClient } from "../../master/kubernetes/client/client.js";
import {
  podAccess,
  serviceAccountFolder as folder,
} from "../../master/kubernetes/client/credentials.js";
import { type CertificatePlan, issueCertificates } from "./certificates.js";
import { MasterCalls } from "./master-calls.js";
import { type ChangeDeps, changeMasters, finishUpgrade } from "./master-changes.js";
import { MasterObjects, type Revision } from "./master-objects.js";
import { Masters } from "./masters.js";
import { Objects } from "./objects.js";
import { drainSurplus, forgetSurplus, type Scale } from "./scaling.js";
import { serveWebhook, type WebhookOptions } from "./webhook.js";
import { ownValue } from "../../common/base/own-value.js";

interface ZoneOptions {
  readonly node: string;
  readonly label: string;
  /** The configuration file of the data node. */
  readonly file: string;
}

/** A pod that has not ended by then is on a lost Kubernetes node. */
const earlierJobMsMax = 60_000;

const tasks: Readonly<Record<string, (options: never) => Promise<void>>> = {
  certificates: (plan: CertificatePlan) =>
    issueCertificates(plan, { ...kubernetes(), nowMs: () => clock.wallMs(), say }),
  webhook: (options: WebhookOptions) =>
    serveWebhook(options, { ...kubernetes(), withMasters, say }),
  async zone({ node, label, file }: ZoneOptions) {
    const found = await kubernetes().objects.find(`/api/v1/nodes/${node}`);
    const zone = found?.metadata?.labels?.[label];
    say(zone === undefined ? `${node} has no label ${label}` : `the zone is ${zone}`);
    writeFileSync(file, JSON.stringify({ zone }));
  },
  // Needs the masters only if pods are removed, so that an upgrade can repair the masters.
  async drain(scale: Scale) {
    const { objects, namespace } = kubernetes();
    const path = `/apis/apps/v1/namespaces/${namespace}/statefulsets/${scale.name}`;
    const found = await objects.find<{ readonly spec: { readonly replicas: number } }>(path);
    if ((found?.spec.replicas ?? 0) <= scale.count) return;
    await withMasters((masters) => drainSurplus(scale, { masters, clock, say }));
  },
  // A failure leaves only drains, which `status` shows. It must not make Helm roll back.
  forget: (scale: Scale) =>
    withMasters((masters) => forgetSurplus(scale, { masters, clock, say })).catch(
      (thrown: unknown) => {
        say(`warning: ${textOf(thrown)}; see quidditch-admin status`);
      },
    ),
  async "change-masters"(revision: Revision) {
    const deps = await changeDepsOf(revision);
    const endMs = clock.monotonicMs() + earlierJobMsMax;
    while ((await deps.objects.runningJobsCount()) > 1 && clock.monotonicMs() < endMs) {
      await pause(clock, 1_000);
    }
    await changeMasters(revision, deps);
    say("the masters are ready for this revision");
  },
  async "finish-upgrade"({ finishes, ...revision }: Revision & { readonly finishes: string }) {
    // The value can be left from an earlier upgrade.
    if (finishes !== programVersion()) {
      say(`nothing to finish: the image has release ${programVersion()}, not ${finishes}`);
      return;
    }
    await finishUpgrade(revision, finishes, await changeDepsOf(revision));
    say("finished the upgrade");
  },
};

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

function textOf(thrown: unknown): string {
  if (thrown instanceof FatalError || thrown instanceof MasterError) return thrown.message;
  return String(thrown instanceof Error ? thrown.stack : thrown);
}

function kubernetes(): { readonly objects: Objects; readonly namespace: string } {
  const kube = new KubeClient(podAccess({ ...kubernetesService(), folder }), clock);
  return { objects: new Objects(kube), namespace: readFileSync(`${folder}/namespace`, "utf8") };
}

/** Each use reads the certificate again, and connects to a master that is ready now. */
async function withMasters<Result>(work: (masters: Masters) => Promise<Result>): Promise<Result> {
  const client = new MasterClient([adminVariables().endpoint], clock, await credentials());
  try {
    return await work(new Masters(client));
  } finally {
    client.close();
  }
}

function credentials(): Promise<OutgoingSecurity | undefined> {
  const { ca, cert, key } = adminVariables();
  return openCredentials({ tls: ca === "" ? undefined : { ca, cert, key } }, clock);
}

/** The connections end with the process. */
async function changeDepsOf(revision: Revision): Promise<ChangeDeps> {
  const { objects, namespace } = kubernetes();
  const security = await credentials();
  const clients = new Map<string, MasterClient>();
  const calls = new MasterCalls((address) => {
    const client = clients.get(address) ?? new MasterClient([address], clock, security);
    clients.set(address, client);
    return client;
  });
  return { objects: new MasterObjects(objects, namespace, revision), calls, clock, say };
}

async function main([name = "", options = "{}"]: readonly string[]): Promise<void> {
  const task = ownValue(tasks, name);
  if (task === undefined) {
    const text = `usage: quidditch-hooks ${Object.keys(tasks).join("|")} OPTIONS-AS-JSON`;
    throw new FatalError(exitCode.usage, text);
  }
  await task(JSON.parse(options) as never);
}

// Process 1 of a container ignores this signal by default.
process.on("SIGTERM", () => process.exit(exitCode.temporary));
main(process.argv.slice(2)).then(
  () => process.exit(exitCode.clean),
  (thrown: unknown) => {
    process.stderr.write(`quidditch-hooks: ${textOf(thrown)}\n`);
    process.exit(thrown instanceof FatalError ? thrown.exit : exitCode.bug);
  },
);
