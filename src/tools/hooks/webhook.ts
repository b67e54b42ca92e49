/** The HTTPS server that the API server asks before it evicts or deletes a pod. */
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";

import fastify from "fastify";

import { pause } from "../../common/host/pause.js";
import { systemClock as clock } from "../../common/host/system-clock.js";
import { type DataPod, type DisruptionDeps, Disruptions } from "./disruptions.js";
import type { Objects } from "./objects.js";
import { dataPodOf, type Pod, respondTo, type ReviewRequest } from "./reviews.js";

export interface WebhookOptions {
  readonly release: string;
  readonly restartMinutes: number;
  /** Has `tls.crt` and `tls.key`. */
  readonly folder: string;
  readonly port: number;
}

interface WebhookDeps extends Pick<DisruptionDeps, "withMasters"> {
  readonly objects: Objects;
  readonly namespace: string;
  readonly say: (line: string) => void;
}

const checkIntervalMs = 2_000;

/** Runs until the process ends. */
export async function serveWebhook(options: WebhookOptions, deps: WebhookDeps): Promise<never> {
  const { release, restartMinutes, folder, port } = options;
  const { objects, namespace, withMasters, say } = deps;
  const findPod = async (name: string): Promise<DataPod | undefined> => {
    const path = `/api/v1/namespaces/${namespace}/pods/${encodeURIComponent(name)}`;
    const pod = await objects.find<Pod>(path);
    return pod && dataPodOf(pod, release);
  };
  const restartMs = restartMinutes * 60_000;
  const disruptions = new Disruptions({
    clock,
    restartMs,
    newId: randomUUID,
    withMasters,
    findPod,
  });
  const https = { cert: readFileSync(`${folder}/tls.crt`), key: readFileSync(`${folder}/tls.key`) };
  // The review of a deletion contains the whole pod.
  const app = fastify({ https, bodyLimit: 4 * 2 ** 20 });
  app.get("/livez", () => ({ status: "alive" }));
  app.post<{ Body: { request: ReviewRequest } }>("/review", ({ body }) =>
    respondTo(body.request, { disruptions, findPod, say }),
  );
  await app.listen({ host: "::", port }).catch(() => app.listen({ host: "0.0.0.0", port }));
  for (let lastProblem = ""; ;) {
    const problem = await disruptions.endAnnouncements().then(() => "", String);
    if (problem !== "" && problem !== lastProblem) say(`cannot check the restarts: ${problem}`);
    lastProblem = problem;
    await pause(clock, checkIntervalMs);
  }
}
