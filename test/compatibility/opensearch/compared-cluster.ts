/** One master and its data nodes, whose responses are compared. */
import { setTimeout as sleep } from "node:timers/promises";

import { ProcessCluster } from "../../support/process-cluster.js";
import { freePorts } from "../../support/processes.js";
import { differencesOf, isAddedMethod } from "./differences.js";
import { withoutDates } from "./recording.js";
import { send, type Request, type Response } from "./requests.js";

/** Repetitions of a request that only reads, and the pause before each. */
const repetitionsCount = 10;
const pauseMs = 200;

export interface ComparedCluster {
  readonly url: string;
  readonly close: () => Promise<void>;
}

export async function startComparedCluster(
  dataNodesCount = 2,
  masterArgs: readonly string[] = [],
): Promise<ComparedCluster> {
  const cluster = await ProcessCluster.create(1);
  cluster.startAll(masterArgs);
  for (const [position, port] of (await freePorts(dataNodesCount)).entries()) {
    cluster.addDevnode(`n${String(position + 1)}`, port, ["--disk-bytes", "100gb"]);
  }
  const url = `http://127.0.0.1:${String(cluster.config(0).httpPort)}`;
  await cluster.untilNodesReported(dataNodesCount);
  return { url, close: () => cluster.close() };
}

/**
 * Sends a request to a master and compares the response. While the response differs, a request that
 * only reads is repeated, because data nodes create and delete copies in the background.
 */
export async function differencesAt(
  url: string,
  request: Request,
  real: Response,
): Promise<readonly string[]> {
  const repetitions = request.method === "GET" ? repetitionsCount : 0;
  for (let repetition = 0; ; repetition += 1) {
    const ours = withoutDates(await send(url, request), Date.now());
    if (isAddedMethod(request, real, ours)) return [];
    const rows = differencesOf(request.path, real, ours);
    const isFinal = rows.length === 0 || request.differs !== undefined;
    if (isFinal || repetition === repetitions) return rows;
    await sleep(pauseMs);
  }
}
