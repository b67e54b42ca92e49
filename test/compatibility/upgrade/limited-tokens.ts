/** With `tls.mode: required`, no process of an old build takes a limited token for another one. */
import { dirname, join } from "node:path";

import { addSecuredNode, createLimitedToken, secure } from "../../support/node/credentials.js";
import { type SecuritySetup, sendAs } from "../../support/node/credentials.js";
import { ProcessCluster } from "../../support/process-cluster.js";
import { eventually, masterProgram, nodeProgram } from "../../support/processes.js";
import type { RollingOptions } from "./rolling.js";

const patienceMs = 60_000;

/** @throws Error if a check fails. */
export async function checkLimitedTokens({ oldProgram, onExit }: RollingOptions): Promise<void> {
  const cluster = await ProcessCluster.create(3);
  onExit(() => {
    for (const child of [...cluster.masters, ...cluster.nodes.map((node) => node.process)])
      child.signal("SIGKILL");
  });
  try {
    for (const master of cluster.masters) master.program = oldProgram;
    const secured = await secure(cluster, "required");
    for (const master of cluster.masters) {
      await requireRejection(secured);
      await master.stop();
      master.program = masterProgram;
      master.start(["--config", join(cluster.directory, `${master.name}.json`)]);
    }
    await requireRejection(secured);
    const finish = async (): Promise<true | undefined> =>
      (await secured.admin("upgrade", "finish", "--yes")).code === 0 || undefined;
    await eventually("the upgrade is finished", finish, patienceMs);
    await requireDenials(secured, join(dirname(oldProgram), "quidditch-node"));
  } finally {
    await cluster.close();
  }
}

async function requireRejection({ admin }: SecuritySetup): Promise<void> {
  const isRejected = async (): Promise<true> => {
    const run = await admin("token", "create", "early", "--role", "reader", "--index", "logs");
    if (run.code !== 0 && /upgrade|release does not know/.test(run.stderr)) return true;
    throw new Error(`${run.stdout}${run.stderr}`);
  };
  await eventually("a limited token is rejected with a hint", isRejected, patienceMs);
  const { stdout } = await admin("token", "list");
  if (stdout.includes("early")) throw new Error("an old master has created a token");
}

async function requireDenials(secured: SecuritySetup, oldNode: string): Promise<void> {
  const { cluster, credentials } = secured;
  const secret = await createLimitedToken(secured, "reader", "*");
  const headers = { authorization: `Bearer ${secret}` };
  const client = { ...credentials.client("limited", true), headers };
  for (const [nodeId, program, expected] of [
    ["old", oldNode, 401],
    ["new", nodeProgram, 200],
  ] as const) {
    cluster.nodeProgram = program;
    const node = await addSecuredNode(secured, nodeId, true);
    for (const route of ["GET /_search", "GET /_cat/indices"]) {
      const { status, text } = await sendAs(client, node, route);
      if (status !== expected) throw new Error(`${route} on the ${nodeId} node: ${status} ${text}`);
    }
  }
}
