/**
 * Runs up to 1000 data nodes in one process, for `quidditch-devnode --count` and for tests. Each
 * node has a port and a data directory, and registers separately. Tests can kill and restart single
 * nodes.
 */
import { join } from "node:path";

import { assertDefined } from "../../common/base/assert.js";
import { fleetStartsCountMax } from "./limits.js";
import { type DevNodeDeps, type DevNodeHandle, startDevNode } from "./node.js";
import type { DevNodeOptions, FleetPlan } from "./options.js";

export class Fleet {
  readonly #deps: DevNodeDeps;
  readonly #options = new Map<string, DevNodeOptions>();
  readonly #nodes = new Map<string, DevNodeHandle>();

  private constructor(deps: DevNodeDeps) {
    this.#deps = deps;
  }

  /**
   * Starts all nodes, without waiting for a master.
   *
   * @throws the error of the first node that cannot start, after the nodes that did start have been
   * killed.
   */
  static async start(base: DevNodeOptions, plan: FleetPlan, deps: DevNodeDeps): Promise<Fleet> {
    const fleet = new Fleet(deps);
    for (let at = 0; at < plan.count; at += 1) {
      const options = optionsOf(base, plan, at);
      fleet.#options.set(options.nodeId, options);
    }
    try {
      await fleet.start([...fleet.#options.keys()]);
    } catch (error) {
      await fleet.kill([...fleet.#nodes.keys()]);
      throw error;
    }
    return fleet;
  }

  get nodes(): readonly DevNodeHandle[] {
    return [...this.#nodes.values()];
  }

  /** Starts nodes that are not running, with their previous port and data directory. */
  async start(nodeIds: readonly string[]): Promise<void> {
    const waiting = nodeIds.values();
    const startWaiting = async (): Promise<void> => {
      for (const nodeId of waiting) {
        const options = assertDefined(this.#options.get(nodeId), `the fleet has a node ${nodeId}`);
        const node = await startDevNode(options, this.#deps);
        this.#nodes.set(nodeId, node);
        // After a restart, the node must have the same address.
        this.#options.set(nodeId, { ...options, grpcPort: node.port });
      }
    };
    const outcomes = await Promise.allSettled(
      Array.from({ length: fleetStartsCountMax }, () => startWaiting()),
    );
    const failed = outcomes.find((outcome) => outcome.status === "rejected");
    if (failed !== undefined) throw failed.reason as Error;
  }

  async kill(nodeIds: readonly string[]): Promise<void> {
    await Promise.all(this.#takeNodes(nodeIds).map((node) => node.kill()));
  }

  async stop(): Promise<void> {
    await Promise.all(this.#takeNodes([...this.#nodes.keys()]).map((node) => node.stop()));
  }

  #takeNodes(nodeIds: readonly string[]): DevNodeHandle[] {
    return nodeIds.map((nodeId) => {
      const node = assertDefined(this.#nodes.get(nodeId), `node ${nodeId} of the fleet is running`);
      this.#nodes.delete(nodeId);
      return node;
    });
  }
}

function optionsOf(base: DevNodeOptions, plan: FleetPlan, at: number): DevNodeOptions {
  const nodeId = `${base.nodeId}-${at + 1}`;
  const zone = plan.zones[at % plan.zones.length];
  return {
    ...base,
    nodeId,
    grpcPort: base.grpcPort === 0 ? 0 : base.grpcPort + at,
    dataDir: join(base.dataDir, nodeId),
    labels: zone === undefined ? base.labels : { ...base.labels, zone },
  };
}
