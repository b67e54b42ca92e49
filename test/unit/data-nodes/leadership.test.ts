/** Tests how the leader handles errors of its proposals. */
import { describe, expect, it } from "vitest";

import { AssertionError } from "../../../src/base/assert.js";
import { MasterError } from "../../../src/base/errors.js";
import { LeaderFixture } from "../../support/data-nodes/leader-fixture.js";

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
