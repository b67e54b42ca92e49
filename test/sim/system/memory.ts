/** A master with little memory, and indices that share their mappings. */
import { isDeepStrictEqual } from "node:util";

import type { Capacity } from "../../../src/master/api/deps.js";
import type { StateDelta } from "../../../src/master/state/changes.js";
import { stateBytes } from "../../../src/master/state/encoding/state-size.js";
import { keywordFields } from "../../support/state/commands.js";
import type { Fault } from "../plan.js";
import type { World } from "./world.js";

export const requiredOfMemory: readonly string[] = [
  "growth rejected",
  "purge for memory",
  "mapping by reference",
];

/** Each name has a fixed mapping, and two names have the same. */
export function mappingsOf(indexName: string): ReturnType<typeof keywordFields> {
  return keywordFields(indexName === "i3" ? 7 : 6);
}

type Scene = World & { createIndex(name: string, replicasCount: number): Promise<unknown> };

export class Memory {
  readonly #scene: Scene;
  #capacityBytes = Infinity;

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  get capacities(): readonly Capacity[] {
    return [{ nodeId: "m2", bytes: this.#capacityBytes }];
  }

  /** The capacity is a little below or above the size of the state. */
  async limit({ amount, lastsMs }: Fault<string>, names: readonly string[]): Promise<void> {
    if (this.#capacityBytes < Infinity) return;
    this.#capacityBytes = stateBytes(this.#scene.state) + Math.round((amount - 0.3) * 4000);
    this.#scene.note(`m2 has memory for ${String(this.#capacityBytes)} bytes`);
    const name = names.find((one) => !this.#scene.state.indices.has(one));
    if (name !== undefined) await this.#scene.createIndex(name, 1);
    await this.#scene.wait(lastsMs);
    this.#capacityBytes = Infinity;
  }

  onRejected(method: string, message: string): void {
    if (!message.includes("cannot grow")) return;
    const { coverage, findings } = this.#scene;
    coverage.count("growth rejected");
    const addsIndex = method === "CreateIndex" || method === "AdoptIndex";
    findings.expect(addsIndex, "memory", () => `${method} needs no memory`);
  }

  onDelta({ after }: StateDelta): void {
    const { cluster, coverage, findings } = this.#scene;
    const command = cluster.plane.appliedCommands.at(-1);
    if (command?.kind === "index.purge" && command.reasons?.[0]?.reason.includes("memory")) {
      coverage.count("purge for memory");
      const isReadOnly = after.settings["cluster.blocks.read_only"] === "true";
      findings.expect(!isReadOnly, "memory", () => "a blocked request has purged");
    }
    if (command?.kind !== "index.create") return;
    const { name, mappingsOf: source } = command;
    // A copy of the state has no cached size, so all of it is counted again.
    const bytes = stateBytes({ ...after });
    const isRight = bytes === stateBytes(after) && bytes <= this.#capacityBytes;
    findings.expect(isRight, "memory", () => `with ${name}, the state has ${String(bytes)} bytes`);
    if (source === undefined) return;
    coverage.count("mapping by reference");
    const isEqual = isDeepStrictEqual(after.indices.get(name)?.mappings, mappingsOf(name));
    findings.expect(isEqual, "memory", () => `${name} has got another mapping`);
  }
}
