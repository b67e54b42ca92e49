/** Tests the first command of a new cluster, which may find no free space at first. */
import { describe, expect, it } from "vitest";

import { AssertionError } from "../../../../src/common/base/assert.js";
import { MasterError } from "../../../../src/common/base/errors.js";
import type { ControlPlane, LeaderView } from "../../../../src/master/cluster/control-plane.js";
import { nameCluster } from "../../../../src/master/cluster/name-cluster.js";
import { silentLogger } from "../../../support/cluster/silent-logger.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

const leader = { epoch: 3, nodeId: "m1", grpcAddress: "", electedAtMs: 0, isSelf: true };

describe("the leader of a new cluster", () => {
  it("retries a failed cluster initialization every second until it loses leadership", async () => {
    const clock = new VirtualClock();
    const proposed: number[] = [];
    let now: LeaderView = leader;
    let lead: (leader: LeaderView) => void = () => undefined;
    const controlPlane = {
      onLeaderChange: (listener: (leader: LeaderView) => void) => {
        lead = listener;
      },
      local: () => ({ state: { clusterUuid: "" } }),
      leader: () => now,
      propose: () => {
        proposed.push(clock.monotonicMs());
        return Promise.reject(new MasterError("overloaded", "no room"));
      },
    } as unknown as ControlPlane;
    const clusterUuid = (): string => "uuid";
    nameCluster(controlPlane, { clusterName: "c", clusterUuid, log: silentLogger, clock });
    lead(leader);
    for (let second = 0; second < 3; second += 1) {
      await Promise.resolve();
      await Promise.resolve();
      clock.advanceSync(1000);
    }
    expect(proposed).toHaveLength(4);
    now = { ...leader, epoch: 4, isSelf: false };
    await Promise.resolve();
    await Promise.resolve();
    clock.advanceSync(5000);
    expect(proposed).toHaveLength(4);
  });

  it("passes a failed assertion to the crash handler", async () => {
    const clock = new VirtualClock();
    const error = new AssertionError("broken invariant");
    const controlPlane = new FakeControlPlane(clock);
    controlPlane.state = { ...controlPlane.state, clusterUuid: "" };
    controlPlane.propose = () => Promise.reject(error);
    const clusterUuid = (): string => "uuid";
    nameCluster(controlPlane, { clusterName: "c", clusterUuid, log: silentLogger, clock });
    controlPlane.setLeader(leader);
    await expect(clock.advance(100)).rejects.toBe(error);
  });
});
