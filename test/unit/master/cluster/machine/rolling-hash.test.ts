/** Tests the state hash and the stored items, read at arbitrary moments. */
import { describe, expect, it } from "vitest";

import { createRandom, type Random } from "../../../../../src/common/base/random.js";
import { unhashedChangesMax } from "../../../../../src/master/cluster/limits.js";
import {
  emptyMachineState,
  hashText,
} from "../../../../../src/master/cluster/machine/machine-codec.js";
import {
  afterHashing,
  Machine,
  type MachineState,
} from "../../../../../src/master/cluster/machine/machine.js";
import type { Slicing } from "../../../../../src/master/cluster/machine/rolling-hash.js";
import type { Command } from "../../../../../src/master/state/commands.js";
import { hashState } from "../../../../../src/master/state/encoding/hash.js";
import { itemsOf } from "../../../../../src/master/state/encoding/items.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import {
  aliasAdd,
  indexAliases,
  indexCreate,
  keywordFields,
  nodeRegister,
} from "../../../../support/state/commands.js";

const founders = [{ memberId: 1, nodeId: "m1", address: "h1:1" }];

/** A machine whose items are stored. */
class StoredMachine {
  readonly machine: Machine;
  readonly stored: Map<string, string>;
  foldsCount = 0;

  constructor(slicing?: Slicing, hash = hashText) {
    this.machine = new Machine(emptyMachineState(founders), hash, slicing);
    this.stored = new Map(itemsOf(this.machine.state.cluster));
    this.machine.onItems(({ puts, deletes }) => {
      this.foldsCount += 1;
      for (const key of deletes) expect(this.stored.delete(key)).toBe(true);
      for (const [key, value] of puts) {
        this.stored.set(key, typeof value === "string" ? value : value());
      }
    });
  }

  apply(command: Command): MachineState {
    const { commands, state } = this.machine;
    const logIndex = state.logIndex + 1;
    const data = commands.encodeEntry({
      kind: "command",
      epoch: 1,
      timeMs: logIndex,
      origin: "test",
      tag: { member: 1, boot: 2, sequence: logIndex },
      uuid: String(logIndex).padStart(22, "u"),
      payload: commands.encode(command),
    });
    this.machine.applyEntry({ logIndex, term: 1, kind: "normal", data });
    return this.machine.state;
  }

  /** Nothing is left out, and nothing is there twice. */
  checkStored(): void {
    expect([...this.stored].sort()).toEqual([...itemsOf(this.machine.state.cluster)].sort());
  }
}

function anyCommand(random: Random): Command {
  const name = `i${String(random.below(4))}`;
  switch (random.below(6)) {
    case 0:
      return { kind: "index.delete", name };
    case 1:
      return { kind: "index.settings", name, patch: { numberOfReplicas: random.below(3) } };
    case 2:
      return { kind: "cluster.settings", changes: {} };
    case 3:
      return nodeRegister(`n${String(random.below(3))}`, { grpcPort: 1 + random.below(9) });
    default:
      return indexCreate(name, { numberOfShards: 1 + random.below(4) });
  }
}

function wholeHash({ cluster }: MachineState): string {
  return hashState(cluster, hashText);
}

describe("the incremental hash of the cluster state", () => {
  it("equals a hash computed from scratch at every log position", () => {
    const random = createRandom(11);
    const scene = new StoredMachine();
    const unread: MachineState[] = [];
    for (let n = 0; n < 300; n += 1) {
      const state = scene.apply(anyCommand(random));
      if (random.below(8) > 0) unread.push(state);
      else {
        expect(state.hash).toBe(wholeHash(state));
        scene.checkStored();
      }
      if (random.below(4) > 0) continue;
      const [earlier] = unread.splice(random.below(unread.length), 1);
      if (earlier !== undefined) expect(earlier.hash).toBe(wholeHash(earlier));
    }
    for (const state of unread) expect(state.hash).toBe(wholeHash(state));
    expect(scene.machine.state.hash).toBe(wholeHash(scene.machine.state));
    scene.checkStored();
  });

  it.each([1, 2, 3, 4])(
    "equals a hash computed from scratch even if computed in small steps (seed %i)",
    (seed) => {
      const random = createRandom(seed);
      const slices: (() => void)[] = [];
      const scene = new StoredMachine({ soon: (slice) => slices.push(slice), sliceLength: 500 });
      const states: MachineState[] = [];
      let [askedCount, usedCount] = [0, 0];
      for (let n = 0; n < 300; n += 1) {
        const state = scene.apply(anyCommand(random));
        states.push(state);
        for (let count = random.below(6); count > 0; count -= 1) slices.shift()?.();
        const earlier = states[random.below(20 * states.length)];
        if (earlier !== undefined) expect(earlier.hash).toBe(wholeHash(earlier));
        if (random.below(5) > 0) continue;
        askedCount += 1;
        afterHashing(state, () => {
          usedCount += 1;
          expect(state.hash).toBe(wholeHash(state));
          expect([...scene.stored].sort()).toEqual([...itemsOf(state.cluster)].sort());
        });
      }
      while (slices.length > 0) slices.shift()?.();
      expect(usedCount).toBe(askedCount);
      expect(scene.machine.state.hash).toBe(wholeHash(scene.machine.state));
    },
  );

  it("hashes a change of many indices in steps of bounded size", () => {
    const slices: (() => void)[] = [];
    let length = 0;
    const scene = new StoredMachine(
      { soon: (slice) => slices.push(slice), sliceLength: 5000 },
      (text) => {
        length += text.length;
        return hashText(text);
      },
    );
    scene.apply({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    const names = Array.from({ length: 100 }, (_, at) => `i${String(at)}`);
    for (const name of names) scene.apply({ ...indexCreate(name), mappings: keywordFields(10) });
    expect(scene.machine.state.hash).toBe(wholeHash(scene.machine.state));
    while (slices.length > 0) slices.shift()?.();
    const lengths: number[] = [];
    length = 0;
    scene.apply(indexAliases({ ...aliasAdd("i0", "all"), otherIndices: names.slice(1) }));
    while (slices.length > 0) {
      lengths.push(length);
      length = 0;
      slices.shift()?.();
    }
    expect(lengths.length).toBeGreaterThan(20);
    expect(Math.max(...lengths)).toBeLessThan(10_000);
    scene.checkStored();
  });

  it("is computed only when read, or when too many changes have accumulated", () => {
    const scene = new StoredMachine();
    for (let n = 0; n < 20; n += 1) scene.apply(indexCreate(`a${String(n)}`));
    expect(scene.foldsCount).toBe(0);
    for (let n = 0; n < unhashedChangesMax; n += 1) scene.apply(indexCreate(`b${String(n)}`));
    expect(scene.foldsCount).toBeGreaterThan(0);
  });

  it("stays correct for an earlier state after a snapshot is installed", () => {
    const scene = new StoredMachine();
    const replaced = scene.apply(indexCreate("old"));
    const other = new StoredMachine();
    for (const name of ["a", "b", "c"]) other.apply(indexCreate(name));
    scene.machine.replace(other.machine.state);
    expect(replaced.hash).toBe(wholeHash(replaced));
    expect(scene.foldsCount).toBe(0);
    expect(scene.apply(indexCreate("d")).hash).toBe(wholeHash(scene.machine.state));
    expect([...scene.stored.keys()]).toContain("index/d");
    expect([...scene.stored.keys()]).not.toContain("index/old");
  });
});
