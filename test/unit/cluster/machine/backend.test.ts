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

describe("write access to the cluster's log, which is stored in Raft or in Kubernetes", () => {
  it.each([
    // Columns: title; backend of the state, last leader, writer; may write first entry, command
    [
      "a master configured for Raft may write if the log is stored in Raft",
      "raft",
      "raft",
      "raft",
      true,
      true,
    ],
    [
      "a master configured for Kubernetes may not write if the log is stored in Raft",
      "raft",
      "raft",
      "kubernetes",
      false,
      false,
    ],
    [
      "a master configured for Raft may keep writing during a migration to Kubernetes",
      "kubernetes",
      "raft",
      "raft",
      true,
      true,
    ],
    [
      "a master configured for Kubernetes must first record itself as the leader during a migration to Kubernetes",
      "kubernetes",
      "raft",
      "kubernetes",
      true,
      false,
    ],
    [
      "a master configured for Kubernetes may write if the log is stored in Kubernetes",
      "kubernetes",
      "kubernetes",
      "kubernetes",
      true,
      true,
    ],
    [
      "a master configured for Raft may not write if the log is stored in Kubernetes",
      "kubernetes",
      "kubernetes",
      "raft",
      false,
      false,
    ],
    [
      "a master configured for Kubernetes may keep writing during a migration to Raft",
      "raft",
      "kubernetes",
      "kubernetes",
      true,
      true,
    ],
    [
      "a master configured for Raft must first record itself as the leader during a migration to Raft",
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

  it("the first entry of a new log must record a leader", () => {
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

  it("is signalled by the log entry that records a new Raft leader, and by no other entry", () => {
    const leader = { ...noEpochLeader, epoch: 4, nodeId: "m1" };
    expect(takeoverLeader(entry({ payload: encodeLeader(leader) }))).toEqual(leader);
    const other = { ...leader, ...backendField("kubernetes") };
    expect(takeoverLeader(entry({ payload: encodeLeader(other) }))).toBeUndefined();
    expect(takeoverLeader(entry({ kind: "command" }))).toBeUndefined();
    expect(takeoverLeader(entry({ payload: Buffer.from("{}") }))).toBeUndefined();
    expect(takeoverLeader(new Uint8Array(3))).toBeUndefined();
  });
});
