import { expect, it } from "vitest";

import { pause } from "../../../../src/common/host/pause.js";
import { DiskWatch, HangingDiskError } from "../../../../src/node/library/disk/disk-watch.js";
import { watchedEngine, watchedFiles } from "../../../../src/node/library/disk/watched-disk.js";
import type { Engine, ShardStore } from "../../../../src/node/library/engine.js";
import type { NodeFiles } from "../../../../src/node/library/files.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

const stallMsMax = 10_000;
const folder = "/data/shards/i-u.0";
const never = (): Promise<never> => new Promise(() => undefined);
const outcomeOf = (call: Promise<unknown>): Promise<unknown> =>
  call.then(
    () => "ended",
    (error: unknown) => (error instanceof HangingDiskError ? "hangs" : error),
  );

/** Each method of the result hangs. */
function hanging(): object {
  return new Proxy({}, { get: (_, name) => (name === "then" ? undefined : never) });
}

it("each call to the files and to a store fails if it hangs", async () => {
  const clock = new VirtualClock();
  const watch = new DiskWatch(clock, stallMsMax);
  const open = (): Promise<ShardStore> => Promise.resolve(hanging() as ShardStore);
  const engine = watchedEngine({ kind: "e", open, isWorking: () => false }, watch, "/data");
  const store = await engine.open(`${folder}/store`);
  const files = watchedFiles(hanging() as NodeFiles, watch, "/data");
  const methods: unknown[] = [store, files].flatMap((one): unknown[] => Object.values(one));
  const calls = (methods as ((path: string) => Promise<unknown>)[])
    .filter((method) => method !== (store.sizes as unknown))
    .map((method) => outcomeOf(method(folder)));
  await clock.advance(2 * stallMsMax);
  expect(calls.length).toBeGreaterThan(15);
  expect(new Set(await Promise.all(calls))).toEqual(new Set(["hangs"]));
});

it("a call may wait for any time behind earlier calls that end", async () => {
  const clock = new VirtualClock();
  const watch = new DiskWatch(clock, stallMsMax);
  const calls = Array.from({ length: 20 }, (_, at) =>
    outcomeOf(watch.run({ folder: `f${at}`, start: () => pause(clock, 8000 * (at + 1)) })),
  );
  await clock.advance(200_000);
  expect(new Set(await Promise.all(calls))).toEqual(new Set(["ended"]));
});

it("later calls that end do not hide a call that hangs", async () => {
  const clock = new VirtualClock();
  const watch = new DiskWatch(clock, stallMsMax);
  const call = outcomeOf(watch.run({ folder, start: never }));
  for (let count = 0; count < 30; count += 1) {
    await watch.run({ folder: "other", start: () => Promise.resolve() });
    await clock.advance(500);
  }
  expect(await call).toBe("hangs");
});

it("neither a working engine nor a pause of the process counts as a hang", async () => {
  const clock = new VirtualClock();
  const watch = new DiskWatch(clock, stallMsMax);
  const working = watch.run({ folder, start: () => pause(clock, 100_000), isWorking: () => true });
  const paused = watch.run({ folder, start: () => pause(clock, 62_000) });
  const calls = [working, paused].map(outcomeOf);
  clock.stall(60_000);
  await clock.advance(100_000);
  expect(await Promise.all(calls)).toEqual(["ended", "ended"]);
});

it("a copy cannot be used until its hanging call has ended and its store is closed", async () => {
  const clock = new VirtualClock();
  const watch = new DiskWatch(clock, stallMsMax);
  const events: string[] = [];
  const close = (): Promise<void> => pause(clock, 1000).then(() => void events.push("closed"));
  const open: Engine["open"] = () => pause(clock, 30_000).then(() => ({ close }) as ShardStore);
  const remove = (path: string): Promise<void> => Promise.resolve(void events.push(path));
  const files = watchedFiles({ remove } as NodeFiles, watch, "/data");
  const opened = outcomeOf(watchedEngine({ kind: "e", open }, watch, "/data").open(`${folder}/s`));
  await clock.advance(30_500);
  expect(await opened).toBe("hangs");
  for (const path of [folder, "/data/shards/trash-i-u.0"]) {
    expect(await outcomeOf(files.remove(path))).toBe("hangs");
  }
  await files.remove("/data/shards/i-u.1");
  await clock.advance(1000);
  await files.remove(folder);
  expect(events).toEqual(["/data/shards/i-u.1", "closed", folder]);
});
