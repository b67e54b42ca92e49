/** Tests log ownership: which writer may append which command in which state. */
import { type Backend, backendField, initialState } from "../../../../../src/common/model/model.js";
import { describe, expect, it } from "vitest";

import {
  encodeEnvelope,
  type Envelope,
} from "../../../../../src/master/cluster/machine/log-entry.js";
import {
  encodeLeader,
  mayWrite,
  movedTo,
  noEpochLeader,
  takeoverLeader,
} from "../../../../../src/master/cluster/machine/machine.js";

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

describe("log storage modes", () => {
  it.each([
    // Columns: title; backend of the state, last leader, writer; may write first entry, command
    [
      "a master in Raft mode may write to a cluster in the same mode",
      "raft",
      "raft",
      "raft",
      true,
      true,
    ],
    [
      "a master in Kubernetes mode may not write to a cluster in Raft mode",
      "raft",
      "raft",
      "kubernetes",
      false,
      false,
    ],
    [
      "a master in Raft mode may keep writing during a migration to Kubernetes",
      "kubernetes",
      "raft",
      "raft",
      true,
      true,
    ],
    [
      "a master in Kubernetes mode must become leader before it writes to a migrated cluster",
      "kubernetes",
      "raft",
      "kubernetes",
      true,
      false,
    ],
    [
      "a master in Kubernetes mode may write to a cluster in the same mode",
      "kubernetes",
      "kubernetes",
      "kubernetes",
      true,
      true,
    ],
    [
      "a master in Raft mode may not write to a cluster in Kubernetes mode",
      "kubernetes",
      "kubernetes",
      "raft",
      false,
      false,
    ],
    [
      "a master in Kubernetes mode may keep writing during a migration to Raft",
      "raft",
      "kubernetes",
      "kubernetes",
      true,
      true,
    ],
    [
      "a master in Raft mode must become leader before it writes to a migrated cluster",
      "raft",
      "kubernetes",
      "raft",
      true,
      false,
    ],
  ] as const)("%s", (...row) => {
    const [, home, leads, asks, ...may] = row;
    const state = lived(home, leads);
    const kinds = ["epoch", "command"] as const;
    expect(kinds.map((kind) => mayWrite(state, asks, kind))).toEqual(may);
    expect(movedTo(state, asks)).toBe(home === asks ? undefined : home);
  });

  it("in both modes, a new log accepts no command until it has a leader", () => {
    for (const home of homes) {
      const none = { cluster: initialState(), leader: noEpochLeader };
      expect(mayWrite(none, home, "epoch")).toBe(true);
      expect(mayWrite(none, home, "command")).toBe(false);
      expect(movedTo(none, home)).toBeUndefined();
    }
  });
});

describe("a migration from Kubernetes storage to Raft storage", () => {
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

  it("is detected from the first log entry of a Raft leader", () => {
    const leader = { ...noEpochLeader, epoch: 4, nodeId: "m1" };
    expect(takeoverLeader(entry({ payload: encodeLeader(leader) }))).toEqual(leader);
    const other = { ...leader, ...backendField("kubernetes") };
    expect(takeoverLeader(entry({ payload: encodeLeader(other) }))).toBeUndefined();
    expect(takeoverLeader(entry({ kind: "command" }))).toBeUndefined();
    expect(takeoverLeader(entry({ payload: Buffer.from("{}") }))).toBeUndefined();
    expect(takeoverLeader(new Uint8Array(3))).toBeUndefined();
  });
});
