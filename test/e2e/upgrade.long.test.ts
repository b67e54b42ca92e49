/**
 * The commands of docs/upgrade.md, word for word, against three real masters under load. The step
 * that installs a new release only restarts the master here.
 *
 * CI checks the same behaviour faster: e2e/packaging/machines.sh, `npm run upgrade`.
 */
import { afterAll, beforeAll, expect, it } from "vitest";

import { MasterClient } from "../support/master-client.js";
import { runBlock } from "../support/page-commands.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually, type ManagedProcess } from "../support/processes.js";
import { SteadyLoad } from "../support/steady-load.js";

/** Time limit for one loop, which takes seconds on an idle machine. */
const timeoutMs = 150_000;

let cluster: ProcessCluster;
let load: SteadyLoad | undefined;

beforeAll(async () => {
  cluster = await ProcessCluster.create();
  cluster.startAll();
  const clients = cluster.configs.map((_, at) => new MasterClient(cluster.grpcAddress(at)));
  const [client] = clients;
  await eventually("the cluster has a leader", () => client?.leaderId(1000), 60_000);
  load = new SteadyLoad(clients);
}, 180_000);

afterAll(async () => {
  await load?.stop();
  await cluster.close();
});

/** Restarts a master after each exit, like a service manager, and returns the names. */
function restartAll(): { readonly names: readonly string[]; readonly stop: () => void } {
  const names: string[] = [];
  let isOver = false;
  const look = async (master: ManagedProcess): Promise<void> => {
    await master.exit();
    if (isOver) return;
    names.push(master.name);
    master.start();
    await look(master);
  };
  for (const master of cluster.masters) look(master).catch(() => undefined);
  return {
    names,
    stop: () => {
      isOver = true;
    },
  };
}

/** The admin program asks these masters. */
function admin(): string {
  const endpoints = cluster.configs.map((_, at) => `--endpoint ${cluster.grpcAddress(at)}`);
  return `quidditch-admin() { command quidditch-admin "$@" ${endpoints.join(" ")}; }`;
}

/** Whatever is to run on a master's machine restarts the master. */
function ssh(): string {
  const cases = cluster.masters.map(({ name, pid }) => `${name}) pid=${String(pid)};;`);
  return [
    `ssh() { case "$1" in ${cases.join(" ")} esac; kill $pid`,
    "  while kill -0 $pid 2> /dev/null; do sleep 0.02; done; }",
  ].join("\n");
}

it("the script in docs/upgrade.md restarts the leader last, without failing any API call", async () => {
  const client = new MasterClient(cluster.grpcAddress(0));
  const last = await client.leaderId(3000);
  client.close();
  const restarts = restartAll();
  const { stdout } = await runBlock("docs/upgrade.md", "apt-get install", {
    before: [admin(), ssh()].join("\n"),
    timeoutMs,
  }).finally(restarts.stop);
  expect(stdout.match(/can be stopped now/g)).toHaveLength(3);
  expect(restarts.names.at(-1)).toBe(last);
  expect([...restarts.names].sort()).toEqual(["m1", "m2", "m3"]);
  expect(load?.failures).toEqual([]);
}, 180_000);

it("the Docker Compose steps in docs/upgrade.md upgrade all three masters", async () => {
  const before = `${admin()}\ndocker() { echo "docker $*"; }`;
  const { stdout } = await runBlock("docs/upgrade.md", "docker compose", { before, timeoutMs });
  expect(stdout.match(/^docker compose up --detach --no-deps m[123]$/gm)).toHaveLength(3);
  const end = await runBlock("docs/upgrade.md", "upgrade finish", { before });
  expect(end.stdout).toContain("the newest that the masters support");
}, 180_000);
