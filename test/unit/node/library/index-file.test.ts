import { expect, it } from "vitest";

import { createRandom } from "../../../../src/common/base/random.js";
import { IndexFile } from "../../../../src/node/library/copies/index-file.js";
import type { NodeFiles } from "../../../../src/node/library/files.js";
import { crashAtCall } from "../../../support/devnode/crash-points.js";
import { MemoryFiles } from "../../../support/devnode/memory-files.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

const folder = "/copy";
const first = { version: 3, mapping_json: "{}", metadata_json: "first" };
const second = { ...first, version: 4, metadata_json: "second" };

async function diskWithRecord(seed = 1): Promise<MemoryFiles> {
  const random = createRandom(seed);
  const disk = new MemoryFiles({ clock: VirtualClock.repeatable(), random, syncMs: () => 0 });
  await disk.mount().makeDirectory(folder);
  await new IndexFile(disk.mount(), folder).write(first);
  return disk;
}

it("a copy ignores an older record of its index, even after a restart", async () => {
  const file = new IndexFile((await diskWithRecord()).mount(), folder);
  await file.read();
  await file.write({ ...second, version: 2 });
  expect(await file.read()).toEqual(first);
});

it("a copy has the old or the new record after a power failure at any step", async () => {
  for (let at = 1, hasCrashed = true; hasCrashed; at += 1) {
    const disk = await diskWithRecord(at);
    const write = (files: NodeFiles): Promise<void> => new IndexFile(files, folder).write(second);
    hasCrashed = await crashAtCall(disk, { at, kind: "power", isAfter: true }, write);
    expect([first, second]).toContainEqual(await new IndexFile(disk.mount(), folder).read());
  }
});

it("a copy reports version 0 if any byte of the record is damaged", async () => {
  const disk = await diskWithRecord();
  const intact = (disk.peek(`${folder}/index.json`) ?? Buffer.alloc(0)).toString().trimEnd();
  expect(intact).toContain("first");
  for (let at = 0; at < intact.length; at += 1) {
    const damaged = Buffer.from(intact).map((byte, place) => (place === at ? byte ^ 1 : byte));
    const read = (): Promise<Buffer> => Promise.resolve(Buffer.from(damaged));
    const file = new IndexFile({ ...disk.mount(), read }, folder);
    expect([await file.read(), file.version]).toEqual([undefined, 0]);
  }
});
