/** The machines of the data nodes, and the truth about them that the cluster cannot know. */
import type { CrashKind } from "../../support/devnode/memory-files.js";
import { reportAsOpening } from "../../support/devnode/opening-copies.js";
import type { SimulatedNode } from "../../support/devnode/simulated-node.js";
import { watchNodes } from "../replication/node-events.js";
import { LibraryMachine } from "./library-machine.js";
import type { World } from "./world.js";

export const gib: number = 2 ** 30;
const stopMs = 5000;
export const diskMsMax = 4;
/** Time after a fault in which the leader may not know of it yet. */
const detectionMs = 25_000;
const goDetectionMs = 45_000;

interface Cut {
  readonly nodeIds: readonly string[];
  readonly from: "all" | "the leader" | "the data nodes";
}

export class Machines {
  readonly #ids: string[] = [];
  readonly #scene: World;
  /** Nodes that never start again. */
  readonly dead: Set<string> = new Set<string>();
  readonly #stopping = new Set<string>();
  readonly #openingUntilMs = new Map<string, number>();
  /** Nodes that send heartbeats, but respond to no call. */
  readonly deaf: Set<string> = new Set<string>();
  /** Time since which the leader cannot reach a node. */
  readonly #awaySinceMs = new Map<string, number>();
  readonly #cuts = new Set<Cut>();
  /** Nodes whose real disk is not mounted. */
  readonly #unmounted = new Set<string>();
  /** IDs of the documents on the disk of each node that is down. */
  readonly #disks = new Map<string, ReadonlySet<string>>();
  #disturbedUntilMs = 0;
  /** Rises with each fault. */
  faultsCount = 0;

  constructor(scene: World) {
    this.#scene = scene;
    while (this.ids.length < scene.config.nodesCount) this.add();
  }

  get ids(): readonly string[] {
    return this.#ids;
  }

  /** Returns the ID of a new machine. Machines that join a running cluster run the library. */
  add(): string {
    const scene = this.#scene;
    const { cluster, config } = scene;
    const nodeId = `n${String(this.#ids.length + 1)}`;
    const labels = { zone: "abc".charAt(this.#ids.length % 3) };
    this.#ids.push(nodeId);
    const [isGo, hasDisk] = [this.isGo(nodeId), this.reportsDisk(nodeId)];
    const equipment = {
      diskBytes: hasDisk ? 100 * gib : 0,
      copyBytes: gib,
      recoveryMs: config.recoveryMs,
    };
    const options = { nodeId, labels, tuning: config.tuning, diskMsMax, ...watchNodes(scene) };
    this.#changeResponses(
      this.isLibrary(nodeId)
        ? new LibraryMachine(cluster, options, equipment)
        : cluster.addNode(nodeId, { labels, equipment, isGo, hidesDisk: !hasDisk }),
    );
    return nodeId;
  }

  /** True if the leader has had the time to notice each fault. */
  get isKnown(): boolean {
    return this.#scene.nowMs >= this.#disturbedUntilMs && this.#stopping.size === 0;
  }

  /** True if, besides, each node has opened its copies. */
  get isCalm(): boolean {
    return this.isKnown && !this.ids.some((nodeId) => this.isOpening(nodeId));
  }

  disturb(lastsMs = 0): void {
    this.faultsCount += 1;
    const { nowMs, config } = this.#scene;
    const untilMs = nowMs + lastsMs + (config.goNodesCount > 0 ? goDetectionMs : detectionMs);
    this.#disturbedUntilMs = Math.max(this.#disturbedUntilMs, untilMs);
  }

  awaySinceMs(nodeId: string): number | undefined {
    return this.#awaySinceMs.get(nodeId);
  }

  isUp(nodeId: string): boolean {
    return this.#scene.cluster.node(nodeId).isUp;
  }

  isGo(nodeId: string): boolean {
    const { nodesCount, goNodesCount } = this.#scene.config;
    const at = this.ids.indexOf(nodeId);
    return at >= nodesCount - goNodesCount && at < nodesCount;
  }

  isLibrary(nodeId: string): boolean {
    const { nodesCount, libraryNodesCount } = this.#scene.config;
    const at = this.ids.indexOf(nodeId);
    return at >= nodesCount || (at >= 0 && at < libraryNodesCount);
  }

  reportsDisk(nodeId: string): boolean {
    return !this.isGo(nodeId) && this.ids.indexOf(nodeId) >= this.#scene.config.disklessNodesCount;
  }

  isOpening(nodeId: string): boolean {
    return this.#scene.nowMs < (this.#openingUntilMs.get(nodeId) ?? 0);
  }

  start(nodeId: string, openingMs: number = this.#scene.config.openingMs): void {
    const node = this.#scene.cluster.node(nodeId);
    if (this.dead.has(nodeId) || this.#stopping.has(nodeId) || node.isUp || node.isStarting) return;
    this.#scene.note(`${nodeId} starts`);
    if (this.#disks.has(nodeId) && !this.isGo(nodeId)) {
      this.#openingUntilMs.set(nodeId, this.#scene.nowMs + openingMs);
    }
    if (!this.#isCut(nodeId)) this.#awaySinceMs.delete(nodeId);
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
    cluster.disks.get(nodeId)?.wipe();
    this.#disks.set(nodeId, new Set());
  }

  /** Starts the node on an empty disk, and restarts it later on its real one. */
  async startUnmounted(nodeId: string, lastsMs: number, beforeMount: () => void): Promise<void> {
    if (this.#unmounted.has(nodeId) || this.#stopping.has(nodeId)) return;
    this.crash(nodeId);
    const documents = this.documentsOn(nodeId);
    this.#scene.note(`the disk of ${nodeId} is not mounted`);
    const mount = this.#scene.cluster.disks.get(nodeId)?.hideFiles();
    this.#unmounted.add(nodeId);
    this.disturb(lastsMs);
    this.start(nodeId);
    await this.#scene.wait(lastsMs);
    this.#unmounted.delete(nodeId);
    if (this.dead.has(nodeId)) return;
    beforeMount();
    this.crash(nodeId);
    mount?.();
    this.#disks.set(nodeId, documents);
    this.start(nodeId);
  }

  async deafen(nodeId: string, lastsMs: number): Promise<void> {
    this.#scene.note(`${nodeId} responds to no call`);
    this.disturb(lastsMs);
    this.deaf.add(nodeId);
    await this.#scene.wait(lastsMs);
    this.deaf.delete(nodeId);
  }

  async cutOff(
    nodeIds: readonly string[],
    lastsMs: number,
    from: Cut["from"] = "all",
  ): Promise<void> {
    const cut = { nodeIds, from };
    this.#scene.note(`${nodeIds.join(", ")} cut off from ${from}`);
    this.disturb(lastsMs);
    this.#cuts.add(cut);
    this.#applyCuts(nodeIds);
    await this.#scene.wait(lastsMs);
    this.#scene.note(`${nodeIds.join(", ")} connected`);
    this.#cuts.delete(cut);
    this.#applyCuts(nodeIds);
  }

  /** Each document of a run has its own ID. */
  documentsOn(nodeId: string): ReadonlySet<string> {
    const node = this.#scene.cluster.node(nodeId);
    return node.isUp ? new Set(node.documentIds()) : (this.#disks.get(nodeId) ?? new Set());
  }

  #isCut(nodeId: string): boolean {
    return [...this.#cuts].some(
      ({ nodeIds, from }) => from !== "the data nodes" && nodeIds.includes(nodeId),
    );
  }

  #leave(nodeId: string, how: string): void {
    this.#scene.note(`${nodeId} ${how}`);
    this.#disks.set(nodeId, this.documentsOn(nodeId));
    if (!this.#awaySinceMs.has(nodeId)) this.#awaySinceMs.set(nodeId, this.#scene.nowMs);
    this.disturb();
  }

  #applyCuts(changedIds: readonly string[]): void {
    const { cluster, nowMs } = this.#scene;
    for (const nodeId of changedIds) {
      const { isUp, isStarting } = cluster.node(nodeId);
      if (!this.#isCut(nodeId) && (isUp || isStarting)) this.#awaySinceMs.delete(nodeId);
      else if (!this.#awaySinceMs.has(nodeId)) this.#awaySinceMs.set(nodeId, nowMs);
    }
    cluster.cuts.clear();
    for (const { nodeIds, from } of this.#cuts) {
      const others = from === "the leader" ? [] : this.ids.filter((id) => !nodeIds.includes(id));
      if (from !== "the data nodes") others.push("master");
      for (const nodeId of nodeIds) {
        for (const other of others) cluster.cut(nodeId, other);
      }
    }
  }

  #changeResponses(node: SimulatedNode): void {
    reportAsOpening(node, () => this.isOpening(node.nodeId));
    const handle = node.handle.bind(node);
    node.handle = (method, request) =>
      this.deaf.has(node.nodeId) ? new Promise<never>(() => undefined) : handle(method, request);
  }
}
