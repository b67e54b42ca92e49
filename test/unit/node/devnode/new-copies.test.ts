import { beforeEach, expect, it } from "vitest";

import { createRandom } from "../../../../src/common/base/random.js";
import type { NodeFiles } from "../../../../src/node/library/files.js";
import { obsoleteLinesMax } from "../../../../src/node/devnode/limits.js";
import { NewCopies } from "../../../../src/node/devnode/new-copies.js";
import { MemoryFiles } from "../../../support/devnode/memory-files.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

const path = "/data/new-copies.log";
let files: NodeFiles;

beforeEach(async () => {
  const clock = VirtualClock.repeatable();
  files = new MemoryFiles({ clock, random: createRandom(1), syncMs: () => 0 }).mount();
  await files.makeDirectory("/data");
});

async function reopened(): Promise<Record<string, unknown>> {
  return Object.fromEntries((await NewCopies.open(files, path)).all());
}

it("a flipped bit damages at most two records in the metadata file for new shards", async () => {
  const list = await NewCopies.open(files, path);
  const records = { a: { term: 1 }, b: { term: 2 }, c: { term: 3 } };
  for (const [name, record] of Object.entries(records)) await list.put(name, record);
  const bytes = (await files.read(path)) ?? Buffer.alloc(0);
  const file = await files.open(path);
  for (let at = 0; at < bytes.length; at += 1) {
    const damaged = Buffer.from(bytes);
    damaged.writeUInt8(damaged.readUInt8(at) ^ 1, at);
    await file.write(damaged, 0);
    const found = await NewCopies.open(files, path);
    expect(found.unreadableCount).toBeGreaterThan(0);
    // A damaged line end damages two lines.
    expect(found.all().length).toBeGreaterThanOrEqual(bytes[at] === 10 ? 1 : 2);
    expect(records).toMatchObject(Object.fromEntries(found.all()));
  }
});

it("the metadata file for new shards stays usable after a disk-full error", async () => {
  let isFull = false;
  const list = await NewCopies.open(
    {
      ...files,
      open: async (name) => {
        const file = await files.open(name);
        return {
          ...file,
          write: async (bytes, position) => {
            await file.write(isFull ? bytes.subarray(0, bytes.length / 2) : bytes, position);
            if (isFull) throw new Error("ENOSPC");
          },
        };
      },
    },
    path,
  );
  await list.put("a", 1);
  isFull = true;
  await expect(list.put("b", 2)).rejects.toThrow("ENOSPC");
  await expect(list.put("c", 3)).rejects.toThrow("ENOSPC");
  isFull = false;
  await list.put("d", 4);
  await list.put("e", 5);
  expect(await reopened()).toEqual({ a: 1, d: 4, e: 5 });
});

it("the metadata file for new shards stays small when many shards are added and dropped", async () => {
  const list = await NewCopies.open(files, path);
  await list.put("first", 1);
  let linesMax = 0;
  for (let at = 0; at < 2 * obsoleteLinesMax; at += 1) {
    await list.put("next", at);
    await list.drop("next");
    const text = (await files.read(path))?.toString() ?? "";
    linesMax = Math.max(linesMax, text.split("\n").length);
  }
  expect(linesMax).toBeLessThan(obsoleteLinesMax + 10);
  expect(await reopened()).toEqual({ first: 1 });
});
