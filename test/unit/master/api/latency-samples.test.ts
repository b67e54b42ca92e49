/** Tests the latency samples that a master records. */
import { expect, it } from "vitest";

import { LatencySamples, quantileMs } from "../../../../src/master/api/dashboard/latency.js";
import { samplesKeptCount } from "../../../../src/master/api/dashboard/limits.js";
import { createMetrics } from "../../../../src/master/api/metrics.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import { nodeRegister } from "../../../support/state/commands.js";

it.each([
  [
    "is null if the histogram is empty",
    [
      [0.1, 0],
      [Infinity, 0],
    ],
    null,
  ],
  [
    "is interpolated within its histogram bucket",
    [
      [0.1, 0],
      [0.2, 10],
      [Infinity, 10],
    ],
    150,
  ],
  [
    "is the highest finite bucket bound if the median lies in the histogram's +Inf bucket",
    [
      [0.1, 1],
      [Infinity, 10],
    ],
    100,
  ],
] as const)("the estimated median latency %s", (_, buckets, expected) => {
  const median = quantileMs(new Map(buckets), 0.5);
  expect(median === null ? null : Math.round(median)).toBe(expected);
});

it("the dashboard's latency history keeps a fixed number of samples, one for every 5 s", async () => {
  const clock = new VirtualClock();
  const metrics = createMetrics();
  const controlPlane = new FakeControlPlane(clock);
  const samples = new LatencySamples({ clock, metrics, controlPlane });
  const wait = async (): Promise<void> => {
    clock.advanceSync(5_000);
    for (let turn = 0; turn < 20; turn += 1) await Promise.resolve();
  };
  samples.start();
  await wait();
  metrics.grpcCall({ method: "CreateIndex", status: "OK", seconds: 0.004, count: 50 });
  metrics.grpcCall({ method: "WatchClusterState", status: "OK", seconds: 900 });
  for (let i = 0; i < 10; i += 1) controlPlane.accept(nodeRegister(`n${String(i)}`));
  await wait();
  expect(samples.shown().at(-1)).toMatchObject({ callsPerSec: 10, changesPerSec: 2, readMs: null });
  expect(samples.shown().at(-1)?.callP99Ms).toBeLessThanOrEqual(5);
  await wait();
  // The samples have been read.
  expect(samples.shown().at(-1)).toMatchObject({ callsPerSec: 0, callP99Ms: null, readMs: 0 });
  for (let i = 0; i < samplesKeptCount; i += 1) await wait();
  expect(samples.shown()).toHaveLength(samplesKeptCount);
  samples.close();
});
