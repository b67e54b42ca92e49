/** Tests log ownership: which writer may append which command in which state. */
import { type Backend, backendField, initialState } from "../../../../src/state/model/model.js";
import { describe, expect, it } from "vitest";

import { encodeEnvelope, type Envelope } from "../../../../src/cluster/machine/log-entry.js";
import {
  encodeLeader,
  mayWrite,
  movedTo,
  noEpochLeader,
  takeoverLeader,
} from "../../../../src/cluster/machine/machine.js";

const homes = ["raft", "kubernetes"] as const;

function lived(
  home: Backend,
  leads: Backend,
  epoch = 1,
): {
  cluster: ReturnType<typeof initialState>;
  leader: typeof noEpochLeader;
} {
  const cluster = { ...initialState(), clusterUuid: "c", ...backendField(home) };
  return { cluster, leader: { ...noEpochLeader, epoch, ...backendField(leads) } };
}

describe("write permission", () => {
  it.each([
    // Columns: home, location of the last leader, caller: first entry, command
    ["raft", "raft", "raft", true, true],
    ["raft", "raft", "kubernetes", false, false],
    ["kubernetes", "raft", "raft", true, true],
    ["kubernetes", "raft", "kubernetes", true, false],
    ["kubernetes", "kubernetes", "kubernetes", true, true],
    ["kubernetes", "kubernetes", "raft", false, false],
    ["raft", "kubernetes", "kubernetes", true, true],
    ["raft", "kubernetes", "raft", true, false],
  ] as const)("state in %s, last leader in %s, writer in %s", (...[home, leads, asks, ...may]) => {
    const state = lived(home, leads);
    const kinds = ["epoch", "command"] as const;
    expect(kinds.map((kind) => mayWrite(state, asks, kind))).toEqual(may);
    expect(movedTo(state, asks)).toBe(home === asks ? undefined : home);
  });

  it("in an empty log is granted only for a leader's first entry, on either backend", () => {
    for (const home of homes) {
      const none = { cluster: initialState(), leader: noEpochLeader };
      expect(mayWrite(none, home, "epoch")).toBe(true);
      expect(mayWrite(none, home, "command")).toBe(false);
      expect(movedTo(none, home)).toBeUndefined();
    }
  });
});

describe("a log that was taken over", () => {
  const entry = (more: Partial<Envelope>): Uint8Array =>
    encodeEnvelope({
      kind: "epoch",
      epoch: 4,
      timeMs: 1,
      tag: { member: 1, boot: 2, sequence: 0 },
      uuid: "u".repeat(22),
      origin: "leader",
      payload: new Uint8Array(),
      ...more,
    });

  it("is recognized only by the first entry of a Raft leader", () => {
    const leader = { ...noEpochLeader, epoch: 4, nodeId: "m1" };
    expect(takeoverLeader(entry({ payload: encodeLeader(leader) }))).toEqual(leader);
    const other = { ...leader, ...backendField("kubernetes") };
    expect(takeoverLeader(entry({ payload: encodeLeader(other) }))).toBeUndefined();
    expect(takeoverLeader(entry({ kind: "command" }))).toBeUndefined();
    expect(takeoverLeader(entry({ payload: Buffer.from("{}") }))).toBeUndefined();
    expect(takeoverLeader(new Uint8Array(3))).toBeUndefined();
  });
});
