/** A data node that crashes at any call to its disk keeps what it acknowledged. */
import { expect, it } from "vitest";

import { createRandom } from "../../../../src/common/base/random.js";
import type { NodeFiles } from "../../../../src/node/library/files.js";
import type { ShardRecord } from "../../../../src/node/library/copies/controlled-copy.js";
import type { ShardCopy } from "../../../../src/node/devnode/shard-copy.js";
import { ShardRegistry } from "../../../../src/node/devnode/shard-registry.js";
import { silentLogger } from "../../../support/cluster/silent-logger.js";
import { crashAtCall } from "../../../support/devnode/crash-points.js";
import { MemoryFiles, type CrashKind } from "../../../support/devnode/memory-files.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

const dataDir = "/data";
const callsMax = 300;

class Acknowledged {
  /** Documents of each copy that exists, by index. */
  readonly documents = new Map<string, Set<string>>();
  /** Copies of which the deletion has begun. */
  readonly doomed = new Set<string>();
  readonly deleted = new Set<string>();
}

function recordOf(index: string): ShardRecord {
  return {
    indexName: index,
    indexUuid: index,
    shard: 0,
    allocationId: `copy-of-${index}`,
    primaryTerm: 1,
    role: "primary",
    state: "STARTED",
    shardVersion: 0,
    everStarted: false,
    createdAtMs: 1,
    source: null,
  };
}

async function put(copy: ShardCopy, id: string, done: Acknowledged): Promise<void> {
  await copy.put({ id, body: Buffer.from(id), term: 1, sequence: copy.nextSequence() });
  done.documents.get(copy.record.indexUuid)?.add(id);
}

/** Creates, changes, writes and deletes copies, some of them at the same time. */
async function work(files: NodeFiles, done: Acknowledged): Promise<void> {
  await files.makeDirectory(dataDir);
  const registry = await ShardRegistry.open(files, dataDir, silentLogger);
  const create = async (index: string): Promise<ShardCopy> => {
    const copy = registry.find(index, 0) ?? (await registry.create(recordOf(index), "empty"));
    if (!done.documents.has(index)) done.documents.set(index, new Set());
    return copy;
  };
  const remove = async (copy: ShardCopy): Promise<void> => {
    const { indexUuid } = copy.record;
    done.doomed.add(indexUuid);
    await registry.delete(copy);
    done.documents.delete(indexUuid);
    done.deleted.add(indexUuid);
  };
  const [a, b, c] = await Promise.all(["a", "b", "c"].map(create));
  if (a === undefined || b === undefined || c === undefined) throw new Error("three copies");
  a.changeWithNextDocument({ shardVersion: 3 });
  await Promise.all([put(a, "first", done), b.change({ primaryTerm: 2 }), remove(c)]);
  await Promise.all([put(a, "second", done), put(a, "third", done), create("d")]);
  await Promise.all([registry.find("d", 0)?.createFolder(), put(b, "first", done)]);
  await remove(a);
  await registry.close();
}

/** Differences between what a new process finds and what was acknowledged. */
async function differences(files: NodeFiles, done: Acknowledged): Promise<string[]> {
  const registry = await ShardRegistry.open(files, dataDir, silentLogger);
  const found: string[] = [];
  for (const [index, ids] of done.documents) {
    const copy = registry.find(index, 0);
    if (copy === undefined) {
      if (!done.doomed.has(index)) found.push(`${index} is missing`);
      continue;
    }
    if (!copy.readable) found.push(`${index}: ${copy.failure}`);
    else for (const id of ids) if (!copy.documents.get(id)) found.push(`${index} lacks ${id}`);
  }
  for (const index of done.deleted) {
    if (registry.find(index, 0) !== undefined) found.push(`${index} was deleted`);
  }
  for (const copy of registry.all()) if (!copy.readable) found.push(copy.failure);
  await registry.close();
  return found;
}

const crashes = (["process", "power"] as const).flatMap((kind) =>
  [false, true].map((isAfter): [CrashKind, string, boolean] => [
    kind,
    isAfter ? "after" : "before",
    isAfter,
  ]),
);

it.each(crashes)(
  "a data node loses no acknowledged write if its %s fails (tested just %s each disk operation)",
  async (kind, _when, isAfter) => {
    let hasCrashed = true;
    let at = 0;
    for (; hasCrashed; at += 1) {
      expect(at).toBeLessThan(callsMax);
      for (let seed = 1; seed <= (kind === "power" ? 6 : 1); seed += 1) {
        const random = createRandom(seed);
        const disk = new MemoryFiles({ clock: VirtualClock.repeatable(), random, syncMs: () => 0 });
        const done = new Acknowledged();
        const run = (files: NodeFiles): Promise<void> => work(files, done);
        hasCrashed = await crashAtCall(disk, { at: at + 1, kind, isAfter }, run);
        await disk.mount().makeDirectory(dataDir);
        const where = `call ${String(at + 1)}, seed ${String(seed)}`;
        expect(await differences(disk.mount(), done), where).toEqual([]);
        // The next process continues on the same disk.
        if (!hasCrashed) continue;
        done.deleted.clear();
        done.doomed.clear();
        await work(disk.mount(), done);
        expect(await differences(disk.mount(), done), `${where}, next process`).toEqual([]);
        disk.crash("power");
        expect(await differences(disk.mount(), done), `${where}, power failure`).toEqual([]);
      }
    }
    expect(at).toBeGreaterThan(30);
  },
);
