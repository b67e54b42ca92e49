import { expect, it } from "vitest";

import { ownFindings } from "../../../../../src/master/api/findings/master-findings.js";

it("the notice that a cluster is moving between Raft and Kubernetes suggests no command to run", () => {
  const deps = { memberStatus: () => ({}), moveAdmin: { isMoving: true } };
  const found = ownFindings(deps as unknown as Parameters<typeof ownFindings>[0]);
  expect(found).toMatchObject([{ kind: "cluster_moving", commands: [] }]);
});

const oldMasters = (rejoins: boolean): object => ({
  selfCheck: { oldMasters: [{ nodeId: "m9", address: "m9:9300", rejoins }] },
});

it.each([
  ["master_data_distrusted", "its data may be damaged", { isSuspect: true }, {}],
  ["master_disk_slow", "its log has waited for the disk", { slowSyncMs: 1500 }, {}],
  ["master_waiting", "it is waiting to join the cluster", { waitsBecause: "no peer responds" }, {}],
  [
    "master_state_differs",
    "its cluster state differs from another master's",
    { selfCheck: { differingMembersCount: 1 } },
    {},
  ],
  [
    "old_master",
    "it has rejected a peer whose data predates a cluster restore",
    oldMasters(false),
    { severity: "critical" },
  ],
  [
    "old_master",
    "a peer with data from before a cluster restore will rejoin automatically",
    oldMasters(true),
    { severity: "warning" },
  ],
])("a master reports a health problem if $1", (kind, _situation, status, rest) => {
  const deps = { memberStatus: () => status };
  const found = ownFindings(deps as unknown as Parameters<typeof ownFindings>[0]);
  expect(found).toMatchObject([{ kind, ...rest }]);
});

it("a master does not report a peer's unknown CA twice", () => {
  const deps = {
    memberStatus: () => ({}),
    warnings: () => ["m2 has an unknown CA", "the clock is wrong"],
    distrustedPeers: () => ["m2 has an unknown CA"],
  };
  expect(ownFindings(deps as unknown as Parameters<typeof ownFindings>[0])).toMatchObject([
    { kind: "peer_distrusted", text: "m2 has an unknown CA" },
    { kind: "master_warning", text: "the clock is wrong" },
  ]);
});
