/** Starts up to three nodes of OpenSearch with the program in `OPENSEARCH_PROGRAM`. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { freePorts, ManagedProcess } from "../support/processes.js";
import type { Lifetime } from "./lifetime.js";

export interface HttpNode {
  /** Has the name of the node. */
  readonly process: ManagedProcess;
  readonly url: string;
  readonly dataDir: string;
}

/** Does not wait for the nodes. `roles` has the value of `node.roles` for each of them. */
export async function startOpenSearchNodes(
  program: string,
  roles: readonly string[],
  lifetime: Lifetime,
): Promise<HttpNode[]> {
  const directory = mkdtempSync(join(tmpdir(), "opensearch-"));
  lifetime.add({
    close: () => {
      rmSync(directory, { recursive: true, force: true });
    },
  });
  const ports = await freePorts(6);
  const managers = [0, 1, 2].filter((at) => roles[at]?.includes("cluster_manager"));
  const nodes = roles.map((role, at) => {
    const name = `o${at}`;
    const dataDir = join(directory, name);
    const settings = {
      "node.name": name,
      "node.roles": role,
      "path.data": dataDir,
      "path.repo": join(directory, "repositories"),
      "network.host": "127.0.0.1",
      "http.port": ports[at],
      "transport.port": ports[3 + at],
      "discovery.seed_hosts": managers.map((one) => `127.0.0.1:${ports[3 + one]}`).join(),
      "cluster.initial_cluster_manager_nodes": managers.map((one) => `o${one}`).join(),
      "cluster.routing.allocation.disk.threshold_enabled": "false",
    };
    const args = Object.entries(settings).map(([key, value]) => `-E${key}=${value}`);
    const command = { program, args };
    const process = new ManagedProcess(name, command, join(directory, `${name}.log`));
    return { process, url: `http://127.0.0.1:${ports[at]}`, dataDir };
  });
  const processes = nodes.map(({ process }) => process);
  killAtEnd(lifetime, processes);
  for (const one of processes) one.start();
  return nodes;
}

/** A frozen process ignores other signals. */
export function killAtEnd(lifetime: Lifetime, processes: readonly ManagedProcess[]): void {
  lifetime.add({
    close: async () => {
      await Promise.all(processes.map((one) => one.kill()));
    },
    killNow: () => {
      for (const one of processes) one.signal("SIGKILL");
    },
  });
}
