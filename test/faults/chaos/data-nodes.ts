/**
 * The data nodes of a chaos run: real processes, each in its own network namespace. They keep their
 * disks, so a node that is killed comes back with everything that it acknowledged.
 */
import { once } from "node:events";
import { connect } from "node:net";
import { join } from "node:path";

import { assertDefined } from "../../../src/common/base/assert.js";
import { MasterClient } from "../../support/master-client.js";
import {
  nodeProgram,
  devnodeProgram,
  eventually,
  ManagedProcess,
  type Exit,
} from "../../support/processes.js";
import { grpcAddress } from "./cluster.js";
import { formWithinMs } from "./limits.js";
import { NodeDisk } from "./node-disk.js";
import type { Place, Places } from "./places.js";

const grpcPort = 9303;
const httpPort = 9200;

/** One data node. */
export interface DataNode {
  readonly nodeId: string;
  readonly place: Place;
  /** `host:port` of its API. */
  readonly address: string;
  /** Only quidditch-node serves HTTP. */
  readonly url: string;
  readonly disk: NodeDisk;
  readonly process: ManagedProcess;
  /** False while a fault keeps it down: its process may end then. */
  wanted: boolean;
}

export class ChaosDataNodes {
  readonly all: readonly DataNode[];
  readonly #findings: string[] = [];
  readonly #directory: string;

  constructor(places: Places, directory: string, { devnode }: { readonly devnode: boolean }) {
    this.#directory = directory;
    const masters = places.all.map(grpcAddress).join(",");
    this.all = places.ofNodes.map((place, at) => {
      const nodeId = `d${String(at + 1)}`;
      const disk = new NodeDisk(place);
      const [first = "", ...mounting] = disk.mounting;
      const { program, args } = places.inside(place, first);
      const own = [
        ...mounting,
        ...(devnode ? [devnodeProgram] : [nodeProgram, "--http-bind-addr", place.address]),
        ...["--node-id", nodeId, "--bind-addr", place.address, "--grpc-port", String(grpcPort)],
        ...["--master", masters, "--data-dir", join(disk.folder, "data")],
      ];
      const log = join(directory, `${nodeId}.log`);
      const process = new ManagedProcess(nodeId, { program, args: [...args, ...own] }, log);
      const address = `${place.address}:${String(grpcPort)}`;
      const url = `http://${place.address}:${String(httpPort)}`;
      return { nodeId, place, address, url, disk, process, wanted: false };
    });
  }

  /** Exits that no fault caused. */
  get findings(): readonly string[] {
    return this.#findings;
  }

  /** Starts all nodes and waits until a master lists them as healthy. */
  async form(master: Place): Promise<void> {
    for (const node of this.all) this.start(node);
    const client = new MasterClient(grpcAddress(master));
    try {
      await eventually(
        "all data nodes are registered",
        async () => {
          const { nodes } = await client.state();
          const healthy = nodes.filter(({ status }) => status === "NODE_STATUS_HEALTHY");
          return healthy.length === this.all.length ? true : undefined;
        },
        formWithinMs,
      );
    } finally {
      client.close();
    }
  }

  /** Starts a node unless it runs. */
  start(node: DataNode): void {
    node.wanted = true;
    if (node.process.isRunning) return;
    node.process.start();
    node.process.exit().then(
      (exit) => {
        if (node.wanted) this.#findings.push(`${node.nodeId} ended: ${describe(exit, node)}`);
      },
      (thrown: unknown) => {
        this.#findings.push(`${node.nodeId} could not be started: ${String(thrown)}`);
      },
    );
  }

  /** Kills a node until {@link start}; true if its process was running. */
  async kill(node: DataNode): Promise<boolean> {
    node.wanted = false;
    const { signal } = await node.process.kill();
    return signal === "SIGKILL";
  }

  /** Continues paused nodes and starts killed ones. */
  heal(): void {
    for (const node of this.all) {
      node.process.signal("SIGCONT");
      this.start(node);
    }
  }

  async untilListening(): Promise<void> {
    for (const { nodeId, place } of this.all) {
      const probe = async (): Promise<true> => {
        const socket = connect(grpcPort, place.address);
        await once(socket, "connect").finally(() => socket.destroy());
        return true;
      };
      await eventually(`${nodeId} listens`, probe, formWithinMs);
    }
  }

  countInLog({ process }: DataNode, event: string): number {
    return process.log().split(`"event":"${event}"`).length - 1;
  }

  /** Returns a copy of the data directory of each node, by its ID. */
  async killAndCopy(): Promise<ReadonlyMap<string, string>> {
    await Promise.all(this.all.map((node) => this.kill(node)));
    const dataDirs = new Map<string, string>();
    for (const { nodeId, disk } of this.all) {
      const target = join(this.#directory, `data-${nodeId}`);
      disk.copy("data", target);
      dataDirs.set(nodeId, target);
    }
    return dataDirs;
  }

  named(nodeId: string): DataNode {
    const node = this.all.find((one) => one.nodeId === nodeId);
    return assertDefined(node, `${nodeId} is a data node of this run`);
  }

  async close(): Promise<void> {
    await Promise.all(this.all.map((node) => this.kill(node)));
    for (const { process } of this.all) process.close();
  }

  /** Kills every process at once. */
  killNow(): void {
    for (const node of this.all) {
      node.wanted = false;
      node.process.signal("SIGKILL");
    }
  }
}

function describe({ code, signal }: Exit, { process }: DataNode): string {
  const how = code === null ? `signal ${String(signal)}` : `status ${String(code)}`;
  return `${how}, see ${process.logFile}`;
}
