import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { exitCode } from "../../../../src/common/base/errors.js";
import { diskFiles } from "../../../../src/node/library/files.js";
import { Fence } from "../../../../src/node/library/copies/fence.js";

let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "fence-"));
});

afterEach(() => {
  rmSync(directory, { recursive: true });
});

describe("the fencing of stale leaders on a data node", () => {
  it("accepts requests with an equal or higher leader epoch", async () => {
    const fence = await Fence.open(diskFiles, directory);
    await fence.admit({ clusterUuid: "one", epoch: 3 });
    await fence.admit({ clusterUuid: "one", epoch: 3 });
    await fence.admit({ clusterUuid: "one", epoch: 5 });
    expect(fence.record).toEqual({ clusterUuid: "one", epoch: 5 });
  });

  it.each([
    ["from another cluster", { clusterUuid: "two", epoch: 9 }, status.FAILED_PRECONDITION],
    ["with a lower leader epoch", { clusterUuid: "one", epoch: 2 }, status.FAILED_PRECONDITION],
    ["without a cluster UUID", { clusterUuid: "", epoch: 9 }, status.INVALID_ARGUMENT],
  ])("rejects a request %s, even after a restart", async (_, order, code) => {
    await (await Fence.open(diskFiles, directory)).admit({ clusterUuid: "one", epoch: 3 });
    const fence = await Fence.open(diskFiles, directory);
    await expect(fence.admit(order)).rejects.toMatchObject({ code });
    expect(fence.record).toEqual({ clusterUuid: "one", epoch: 3 });
  });

  it("never starts with another cluster or epoch after one bit of its file has flipped", async () => {
    const leader = { clusterUuid: "one", epoch: 35 };
    await (await Fence.open(diskFiles, directory)).admit(leader);
    const path = join(directory, "fence.json");
    const intact = readFileSync(path);
    const files = { ...diskFiles, syncDirectory: () => Promise.resolve() };
    for (let bit = 0; bit < intact.length * 8; bit += 1) {
      const flipped = intact.map((byte, at) => (at === bit >> 3 ? byte ^ (1 << (bit % 8)) : byte));
      writeFileSync(path, flipped);
      const found = await Fence.open(files, directory).then(
        ({ record }) => record,
        (error: unknown) => (error as { exit: number }).exit,
      );
      expect([leader, exitCode.dataRefused]).toContainEqual(found);
    }
  });

  it("reads the file of release 0.6, which has no checksum", async () => {
    writeFileSync(join(directory, "fence.json"), '{"clusterUuid":"one","epoch":3}');
    const { record } = await Fence.open(diskFiles, directory);
    expect(record).toEqual({ clusterUuid: "one", epoch: 3 });
  });

  it.each(["{", "[]", '{"clusterUuid":"one"}'])(
    "fails to start if its state file has the invalid content '%s'",
    async (text) => {
      writeFileSync(join(directory, "fence.json"), text);
      await expect(Fence.open(diskFiles, directory)).rejects.toMatchObject({
        exit: exitCode.dataRefused,
      });
    },
  );
});
