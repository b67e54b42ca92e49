/** Tests how the leader handles errors of its proposals. */
import { describe, expect, it } from "vitest";

import { AssertionError } from "../../../../src/common/base/assert.js";
import { MasterError } from "../../../../src/common/base/errors.js";
import { LeadershipFence } from "../../../../src/master/leader/leadership.js";
import { LeaderFixture } from "../../../support/data-nodes/leader-fixture.js";

async function leaderWhoseAssignmentThrows(error: Error): Promise<LeaderFixture> {
  const leader = await LeaderFixture.start({ capable: 1 });
  let isDue = true;
  leader.plane.completeCommands((command) => {
    if (command.kind !== "shard.assign" || !isDue) return command;
    isDue = false;
    throw error;
  });
  await leader.createIndex("logs", { numberOfShards: 1, numberOfReplicas: 0 });
  return leader;
}

describe("a failed assertion reaches the crash handler", () => {
  const error = new AssertionError("broken invariant");

  it("from the confirmation of the leadership", async () => {
    const leader = await LeaderFixture.start({ capable: 1 });
    leader.plane.confirmLeadership = () => Promise.reject(error);
    const { clock, plane: controlPlane } = leader;
    const { signal } = new AbortController();
    const deps = {
      controlPlane,
      clock,
      signal,
      epoch: 1,
      gapMs: 1_000,
      onConfirmed: () => undefined,
    };
    expect(await new LeadershipFence(deps).confirmNow()).toBe(false);
    await expect(clock.advance(1)).rejects.toBe(error);
  });

  it.each(["getNodeStats", "send"] as const)("from the call %s to a data node", async (method) => {
    const leader = await LeaderFixture.start({ capable: 0 });
    const node = leader.createNode("n1", true);
    const dial = node.client.bind(node);
    node.client = (onDisconnect) => ({
      ...dial(onDisconnect),
      [method]: () => Promise.reject(error),
    });
    const run = async (): Promise<void> => {
      await leader.join(node);
      await leader.createIndex("logs", { numberOfShards: 1, numberOfReplicas: 0 });
      await leader.clock.advance(5_000);
    };
    await expect(run()).rejects.toBe(error);
  });
});

describe("a proposal of the leader", () => {
  it("is repeated after an expected error", async () => {
    const leader = await leaderWhoseAssignmentThrows(new MasterError("overloaded", "busy"));
    await leader.clock.advance(5_000);
    expect(leader.stateCounts("logs")).toBe("STARTED 1");
  });

  it("passes a failed assertion to the crash handler", async () => {
    const error = new AssertionError("broken invariant");
    const leader = await leaderWhoseAssignmentThrows(error);
    await expect(leader.clock.advance(5_000)).rejects.toBe(error);
  });
});
