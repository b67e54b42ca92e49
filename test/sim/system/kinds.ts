/** Checks that all copies of an index stay on one kind of node. */
import type { StateDelta } from "../../../src/master/state/changes.js";
import { type IndexRecord, isActive } from "../../../src/common/model/model.js";
import type { Machines } from "./machines.js";
import type { World } from "./world.js";

type Scene = World & { readonly machines: Machines };

export const requiredOfKinds: readonly string[] = [
  "mixed cluster: index on the library",
  "mixed cluster: index on other nodes",
];

export class Kinds {
  readonly #scene: Scene;
  /** By index UUID: true if its first started copy was on a node of the library. */
  readonly #isOnLibrary = new Map<string, boolean>();

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  onDelta({ after, changes }: StateDelta): void {
    if (!changes.some(({ kind }) => kind === "index" || kind === "shard")) return;
    for (const index of after.indices.values()) this.#check(index);
  }

  /** A backup can be older than the first start of a copy. */
  onRestored(): void {
    this.#isOnLibrary.clear();
  }

  /** True if the node has the kind of the index. A new index prefers the library. */
  fits(nodeId: string, index: IndexRecord): boolean {
    const { machines, state } = this.#scene;
    const intents = [...state.intents.values()];
    const isOffered = (id: string): boolean =>
      machines.isLibrary(id) && machines.isUp(id) && !intents.some((one) => one.nodeId === id);
    const isBound = index.shards.some(({ everStarted }) => everStarted);
    const isOnLibrary = isBound ? index.engineKind !== undefined : machines.ids.some(isOffered);
    return machines.isLibrary(nodeId) === isOnLibrary;
  }

  #check({ name, uuid, shards, engineKind }: IndexRecord): void {
    const { machines, findings, coverage, config } = this.#scene;
    const placed = shards
      .flatMap(({ copies }) => copies)
      .filter((one) => one.state !== "UNASSIGNED");
    const isOnLibrary = this.#isOnLibrary.get(uuid) ?? engineKind !== undefined;
    const stray = placed.find(({ nodeId }) => machines.isLibrary(nodeId) !== isOnLibrary);
    findings.expect(!stray, "kind", () => `${stray?.nodeId ?? ""} has another kind than ${name}`);
    if (this.#isOnLibrary.has(uuid) || !placed.some(isActive)) return;
    this.#isOnLibrary.set(uuid, isOnLibrary);
    if (config.libraryNodesCount > 0 && config.libraryNodesCount < config.nodesCount)
      coverage.count(`mixed cluster: index on ${isOnLibrary ? "the library" : "other nodes"}`);
  }
}
