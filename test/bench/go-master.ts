/**
 * The original Go master for comparison: one process, since one process serves its reads in any
 * cluster. The environment variable `GO_MASTER` names the program; it takes its settings from a
 * file.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { stringify } from "yaml";

import { MasterClient } from "../support/master-client.js";
import { eventually, freePorts, ManagedProcess } from "../support/processes.js";
import type { Lifetime } from "./lifetime.js";
import { goMasterProgram } from "./programs.js";

export class GoMaster {
  readonly directory: string;
  readonly address: string;
  readonly #process: ManagedProcess;

  private constructor(directory: string, program: string, ports: readonly number[]) {
    const [raftPort = 0, grpcPort = 0, metricsPort = 0] = ports;
    const config = join(directory, "master.yaml");
    const settings = {
      node_id: "go",
      bind_addr: "127.0.0.1",
      data_dir: join(directory, "data"),
      raft_port: raftPort,
      grpc_port: grpcPort,
      metrics_port: metricsPort,
    };
    writeFileSync(config, stringify(settings));
    this.directory = directory;
    this.address = `127.0.0.1:${String(grpcPort)}`;
    const command = { program, args: ["--config", config] };
    this.#process = new ManagedProcess("go", command, join(directory, "go.log"));
  }

  get pid(): number {
    return this.#process.pid;
  }

  /** Starts it and waits until it leads; undefined when no program is named. */
  static async start(lifetime: Lifetime): Promise<GoMaster | undefined> {
    if (goMasterProgram === undefined) return undefined;
    const directory = mkdtempSync(join(tmpdir(), "quidditch-bench-go-"));
    const master = new GoMaster(directory, goMasterProgram, await freePorts(3));
    const remove = (): void => {
      rmSync(directory, { recursive: true, force: true });
    };
    lifetime.add({
      close: async () => {
        await master.#process.kill();
        master.#process.close();
        remove();
      },
      killNow: () => {
        master.#process.signal("SIGKILL");
        remove();
      },
    });
    master.#process.start();
    const client = new MasterClient(master.address);
    try {
      await eventually("the Go master leads", async () => {
        return (await client.state(undefined, 1000)).master_node === null ? undefined : true;
      });
    } finally {
      client.close();
    }
    return master;
  }
}
