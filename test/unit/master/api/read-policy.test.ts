/** Tests when a read with the default consistency returns the last applied state. */
import { describe, expect, it } from "vitest";

import { Reader } from "../../../../src/master/api/read-policy.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

/** Its timers fire a little early, as those of an event loop with a cached time do. */
class HastyClock extends VirtualClock {
  override after(delayMs: number, callback: () => void): ReturnType<VirtualClock["after"]> {
    return super.after(delayMs - 12, callback);
  }
}

describe("a cluster state read with the default consistency", () => {
  it("returns stale state even if the timeout for finding a leader fires slightly early", async () => {
    const clock = new HastyClock();
    const controlPlane = new FakeControlPlane(clock);
    controlPlane.hasLeader = false;
    const reader = new Reader({ controlPlane, clock }, () => undefined);
    const read = reader.read("default", { deadlineMs: 8_000 });
    await controlPlane.untilCallWaits();
    clock.advanceSync(1_990);
    await expect(read).resolves.toMatchObject({ stale: true });
  });
});
