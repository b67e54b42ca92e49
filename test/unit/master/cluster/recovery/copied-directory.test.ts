/** A copied data directory, started at another address than the member that it belongs to. */
import { cpSync } from "node:fs";

import { afterEach, expect, it } from "vitest";

import { exitCode, FatalError } from "../../../../../src/common/base/errors.js";
import { createDisk } from "../../../../../src/master/storage/disk.js";
import { writeSuspicion } from "../../../../../src/master/storage/set-aside.js";
import { createIndexAt } from "../../../../support/cluster/member-operations.js";
import { SimCluster } from "../../../../support/cluster/sim-cluster.js";

let cluster: SimCluster | undefined;

afterEach(async () => {
  await cluster?.close();
  cluster = undefined;
});

/** Starts a copy of m2 (10.0.0.2) at `at`, and returns the error that ends it. */
async function copyOf(
  members: SimCluster,
  at: number,
  prepare: (directory: string) => void = () => undefined,
): Promise<unknown> {
  const { directory } = members.paths(at);
  prepare(directory);
  await members.restart(at, { nodeId: "m2" });
  const ended = members.joined(at).then(
    () => "it takes part",
    (thrown: unknown) => thrown,
  );
  return members.settle(ended);
}

function expectCopy(thrown: unknown): void {
  expect(String(thrown)).toContain("this directory is a copy of m2, which runs at 10.0.0.2:9300");
  expect(thrown instanceof FatalError && thrown.exit).toBe(exitCode.dataRefused);
}

it.each([
  { name: "an up-to-date copy", isOld: false },
  { name: "an outdated copy", isOld: true },
])(
  "a master exits if it starts on $name of the data directory of another running master",
  async ({ isOld }) => {
    cluster = await SimCluster.formed({ size: 3 });
    const members = cluster;
    await createIndexAt(members, 0, "first");
    await members.stop(1);
    cpSync(members.paths(1).directory, members.paths(3).directory, { recursive: true });
    await members.restart(1);
    await members.settle(members.joined(1));
    if (isOld) {
      await members.stop(1);
      await members.restart(1);
      await members.settle(members.joined(1));
    }
    expectCopy(await copyOf(members, 3));
    // The member itself is not affected.
    await members.waitForAgreement();
    await createIndexAt(members, 1, "second");
    expect(members.takeFatal()).toEqual([]);
  },
);

it("a master refuses a cloned data directory even if a disk rollback was already detected there", async () => {
  cluster = await SimCluster.formed({ size: 3 });
  const members = cluster;
  await members.stop(1);
  cpSync(members.paths(1).directory, members.paths(3).directory, { recursive: true });
  await members.restart(1);
  await members.settle(members.joined(1));
  const suspicion = { reason: "boot-regress", detail: "as older releases mark it" } as const;
  expectCopy(
    await copyOf(members, 3, (directory) => {
      writeSuspicion(createDisk(), directory, suspicion);
    }),
  );
});

it("a master may start on a copy of a member's data directory if that member is stopped", async () => {
  cluster = await SimCluster.formed({ size: 3 });
  const members = cluster;
  await members.stop(1);
  cpSync(members.paths(1).directory, members.paths(3).directory, { recursive: true });
  expect(await copyOf(members, 3)).toBe("it takes part");
});
