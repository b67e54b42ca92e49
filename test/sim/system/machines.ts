/** The machines of the data nodes, and the truth about them that the cluster cannot know. */
import type { DataNodeStats__Output } from "../../../src/net/protocol/gen/quidditch/data/DataNodeStats.js";
import type { CrashKind } from "../../support/devnode/memory-files.js";
import type { SimulatedNode } from "../../support/devnode/simulated-node.js";
import type { World } from "./world.js";

export const gib: number = 2 ** 30;
const stopMs = 5000;
/** Time after a fault in which the leader may not know of it yet. */
const detectionMs = 25_000;

export class Machines {
  readonly ids: readonly string[];
  readonly #scene: World;
  /** Nodes that never start again. */
  readonly dead: Set<string> = new Set<string>();
  readonly #stopping = new Set<string>();
  readonly #startedMs = new Map<string, number>();
  /** Time since which the leader cannot reach a node. */
  readonly #awaySinceMs = new Map<string, number>();
  readonly #cutCounts = new Map<string, number>();
  /** Documents on the disk of each node that is down, as `uuid/shard/id`. */
  readonly #disks = new Map<string, ReadonlySet<string>>();
  #disturbedUntilMs = 0;

  constructor(scene: World) {
    this.#scene = scene;
    const { cluster, config } = scene;
    this.ids = Array.from({ length: config.nodesCount }, (_, at) => `n${String(at + 1)}`);
    for (const [at, nodeId] of this.ids.entries()) {
      const equipment = { diskBytes: 100 * gib, copyBytes: gib, recoveryMs: config.recoveryMs };
      const labels = { zone: "abc".charAt(at % 3) };
      this.#changeReports(cluster.addNode(nodeId, { labels, equipment }));
    }
  }

  /** True if the leader has had the time to notice each fault. */
  get isKnown(): boolean {
    return this.#scene.nowMs >= this.#disturbedUntilMs && this.#stopping.size === 0;
  }

  disturb(lastsMs = 0): void {
    const untilMs = this.#scene.nowMs + lastsMs + detectionMs;
    this.#disturbedUntilMs = Math.max(this.#disturbedUntilMs, untilMs);
  }

  awaySinceMs(nodeId: string): number | undefined {
    return this.#awaySinceMs.get(nodeId);
  }

  isUp(nodeId: string): boolean {
    return this.#scene.cluster.node(nodeId).isUp;
  }

  isOpening(nodeId: string): boolean {
    const { nowMs, config } = this.#scene;
    return nowMs < (this.#startedMs.get(nodeId) ?? -Infinity) + config.openingMs;
  }

  start(nodeId: string): void {
    const node = this.#scene.cluster.node(nodeId);
    if (this.dead.has(nodeId) || this.#stopping.has(nodeId) || node.isUp || node.isStarting) return;
    this.#scene.note(`${nodeId} starts`);
    if (this.#disks.has(nodeId)) this.#startedMs.set(nodeId, this.#scene.nowMs);
    if (!this.#cutCounts.has(nodeId)) this.#awaySinceMs.delete(nodeId);
    node.start().catch((thrown: unknown) => {
      this.#scene.findings.add("error", `${nodeId} does not start: ${String(thrown)}`);
    });
  }

  crash(nodeId: string, kind: CrashKind = "process"): void {
    const node = this.#scene.cluster.node(nodeId);
    if (!node.isUp && !node.isStarting) return;
    this.#leave(nodeId, `crashes (${kind})`);
    node.crash(kind);
  }

  async stop(nodeId: string): Promise<void> {
    const node = this.#scene.cluster.node(nodeId);
    if (!node.isUp || this.#stopping.has(nodeId)) return;
    this.#scene.note(`${nodeId} stops`);
    this.#disks.set(nodeId, this.documentsOn(nodeId));
    this.disturb();
    this.#stopping.add(nodeId);
    await Promise.race([node.stop(), this.#scene.wait(stopMs)]);
    this.#stopping.delete(nodeId);
    this.#leave(nodeId, "has stopped");
    if (this.isUp(nodeId)) node.crash();
  }

  wipe(nodeId: string): void {
    const { cluster } = this.#scene;
    this.crash(nodeId);
    this.#scene.note(`${nodeId} loses its disk`);
    cluster.files.get(nodeId)?.wipe();
    this.#disks.set(nodeId, new Set());
  }

  /** Cuts the nodes off from the leader and from all other nodes. */
  async cutOff(nodeIds: readonly string[], lastsMs: number): Promise<void> {
    this.#scene.note(`${nodeIds.join(", ")} cut off`);
    this.disturb(lastsMs);
    this.#changeCuts(nodeIds, 1);
    await this.#scene.wait(lastsMs);
    this.#scene.note(`${nodeIds.join(", ")} connected`);
    this.#changeCuts(nodeIds, -1);
  }

  documentsOn(nodeId: string): ReadonlySet<string> {
    const node = this.#scene.cluster.node(nodeId);
    if (!node.isUp) return this.#disks.get(nodeId) ?? new Set();
    return new Set(
      node
        .heldShards()
        .flatMap(({ indexUuid, shard }) =>
          node.documents(indexUuid, shard).map(({ id }) => `${indexUuid}/${String(shard)}/${id}`),
        ),
    );
  }

  #leave(nodeId: string, how: string): void {
    this.#scene.note(`${nodeId} ${how}`);
    this.#disks.set(nodeId, this.documentsOn(nodeId));
    if (!this.#awaySinceMs.has(nodeId)) this.#awaySinceMs.set(nodeId, this.#scene.nowMs);
    this.disturb();
  }

  #changeCuts(nodeIds: readonly string[], by: number): void {
    const { cluster, nowMs } = this.#scene;
    for (const nodeId of nodeIds) {
      const count = (this.#cutCounts.get(nodeId) ?? 0) + by;
      if (count === 0) this.#cutCounts.delete(nodeId);
      else this.#cutCounts.set(nodeId, count);
      const node = cluster.node(nodeId);
      if (count === 0 && (node.isUp || node.isStarting)) this.#awaySinceMs.delete(nodeId);
      else if (!this.#awaySinceMs.has(nodeId)) this.#awaySinceMs.set(nodeId, nowMs);
    }
    cluster.cuts.clear();
    const others = ["master", ...this.ids.filter((nodeId) => !this.#cutCounts.has(nodeId))];
    for (const nodeId of this.#cutCounts.keys()) {
      for (const other of others) cluster.cut(nodeId, other);
    }
  }

  /** The reference node itself opens its copies before it registers. */
  #changeReports(node: SimulatedNode): void {
    const handle = node.handle.bind(node);
    node.handle = async (method, request) => {
      const response = await handle(method, request);
      if (method !== "GetNodeStats" || !this.isOpening(node.nodeId)) return response;
      const stats = response as DataNodeStats__Output;
      return {
        ...stats,
        shards: stats.shards.map((shard) => ({ ...shard, state: "SHARD_STATE_INITIALIZING" })),
      };
    };
  }
}
