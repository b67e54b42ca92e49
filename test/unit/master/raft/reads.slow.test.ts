/** The limit on the number of linearizable reads that wait for a confirmation. */
import { describe, expect, it } from "vitest";
import { readWaitingCountMax } from "../../../../src/master/raft/limits.js";
import { settledLeader } from "../../../support/raft/settled-leader.js";

describe("a linearizable read at a leader", () => {
  it("is refused when the maximum number of reads is waiting", () => {
    const solo = settledLeader();
    for (let id = 1; id <= readWaitingCountMax; id += 1) {
      expect(solo.node.readIndex(id)).toEqual({ ok: true });
    }
    expect(solo.node.readIndex(1)).toMatchObject({ ok: false });
    solo.receive(3, "readIndex", { requestId: 9, term: 0 });
    expect(solo.events.at(-1)?.event).toBe("read-dropped");
  });
});
