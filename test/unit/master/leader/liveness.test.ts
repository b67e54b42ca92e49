/** Signs of life and silence as a table of judgements. */
import { describe, expect, it } from "vitest";
import { limits } from "../../../../src/master/leader/limits.js";
import {
  initialLiveness,
  isNewVerdict,
  verdictOf,
  observe,
  type Liveness,
  type Sign,
} from "../../../../src/master/leader/health/liveness.js";

const capable = { peerRecovery: true };
const plain = { peerRecovery: false };

function after(...signs: readonly (readonly [atMs: number, sign: Sign["kind"]])[]): Liveness {
  let liveness = initialLiveness(0, "healthy");
  for (const [atMs, kind] of signs) {
    const sign: Sign = kind === "stranger" ? { kind, reason: "wrong_node: [x]" } : { kind };
    liveness = observe(liveness, sign, atMs);
  }
  return liveness;
}

describe("the health status of a data node", () => {
  it.each([
    ["is healthy after one TCP reset", after([0, "answered"], [1000, "refused"]), 1000, "healthy"],
    [
      "stays healthy after two connection resets",
      after([1000, "refused"], [2000, "refused"]),
      2000,
      "healthy",
    ],
    [
      "is offline after three connection resets in a row",
      after([1000, "refused"], [1001, "refused"], [2000, "refused"]),
      2000,
      "offline",
    ],
    [
      "is offline at once if the node's port is closed",
      observe(after(), { kind: "refused", isPortClosed: true }, 10),
      10,
      "offline",
    ],
    [
      "stays healthy if the node responds between two connection resets",
      after([1000, "refused"], [1500, "answered"], [2000, "refused"]),
      2000,
      "healthy",
    ],
    [
      "stays healthy if a heartbeat arrives between two connection resets",
      after([1000, "refused"], [1500, "heartbeat"], [2000, "refused"]),
      2000,
      "healthy",
    ],
    ["is healthy at 4.9 s of silence", after([0, "answered"], [2000, "silent"]), 4999, "healthy"],
    ["is unhealthy at 5 s of silence", after([0, "answered"], [2000, "silent"]), 5000, "unhealthy"],
    [
      "is unhealthy, not offline, just before 6 s of silence",
      after([0, "answered"]),
      limits.lostAfterMs - 1,
      "unhealthy",
    ],
    ["is offline at 6 s of silence", after([0, "answered"]), limits.lostAfterMs, "offline"],
    [
      "is healthy again if the node responds after 20 s of silence",
      after([0, "answered"], [20_000, "answered"]),
      20_000,
      "healthy",
    ],
    [
      "is unhealthy if a different node responds at the node's address",
      after([0, "answered"], [1000, "stranger"]),
      1000,
      "unhealthy",
    ],
    [
      "is offline if the wrong node answers the probes for 10 s",
      after([0, "answered"], [9000, "stranger"]),
      10_000,
      "offline",
    ],
    [
      "is degraded if heartbeats arrive but probes time out",
      after([0, "answered"], [4000, "silent"], [5000, "heartbeat"]),
      5000,
      "degraded",
    ],
  ] as const)("%s", (_name, liveness, nowMs, status) => {
    expect(verdictOf(liveness, capable, nowMs).status).toBe(status);
  });

  it("takes longer to become offline if the node does not support peer recovery", () => {
    const silent = after([0, "answered"]);
    expect(verdictOf(silent, plain, limits.lostAfterMs).status).toBe("unhealthy");
    expect(verdictOf(silent, plain, limits.lostWithoutRecoveryAfterMs - 1).status).toBe(
      "unhealthy",
    );
    expect(verdictOf(silent, plain, limits.lostWithoutRecoveryAfterMs).status).toBe("offline");
  });

  it("does not change when a new leader takes over", () => {
    expect(verdictOf(initialLiveness(7, "healthy"), capable, 7).status).toBe("healthy");
    expect(verdictOf(initialLiveness(7, "offline"), capable, 7).status).toBe("offline");
  });

  it("is 'reachable' only if the node itself answered the last probe", () => {
    expect(after().reachable).toBe(false);
    expect(after([0, "answered"]).reachable).toBe(true);
    for (const kind of ["refused", "silent", "stranger"] as const) {
      expect(after([0, "answered"], [1, kind]).reachable).toBe(false);
    }
    expect(after([0, "answered"], [1, "heartbeat"]).reachable).toBe(true);
  });

  it("is not updated if an offline node fails for a different reason", () => {
    const healthy = { status: "healthy", statusReason: "" } as const;
    expect(isNewVerdict(healthy, { status: "healthy", reason: "" })).toBe(false);
    expect(isNewVerdict(healthy, { status: "offline", reason: "silent" })).toBe(true);
    const suspect = { status: "unhealthy", statusReason: "silent" } as const;
    expect(isNewVerdict(suspect, { status: "unhealthy", reason: "wrong_node: [x]" })).toBe(true);
    const away = { status: "offline", statusReason: "silent" } as const;
    expect(isNewVerdict(away, { status: "offline", reason: "connection refused or reset" })).toBe(
      false,
    );
  });
});
