import { expect, it } from "vitest";

import { ownFindings } from "../../../../src/api/findings/master-findings.js";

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
  ["master_waiting", "it is waiting to join the cluster", { waitsBecause: "no peer responds" }, {}],
  [
    "master_state_differs",
    "its cluster state differs from another master's",
    { selfCheck: { differingMembersCount: 1 } },
    {},
  ],
  [
    "old_master",
    "it has rejected a peer with data from before the cluster was restored",
    oldMasters(false),
    { severity: "critical" },
  ],
  [
    "old_master",
    "a peer with data from before the cluster was restored is about to rejoin",
    oldMasters(true),
    { severity: "warning" },
  ],
])("a master reports a problem of kind %s if %s", (kind, _situation, status, rest) => {
  const deps = { memberStatus: () => status };
  const found = ownFindings(deps as unknown as Parameters<typeof ownFindings>[0]);
  expect(found).toMatchObject([{ kind, ...rest }]);
});

it("a master reports a peer with an unknown CA as a distrusted peer, not as a general warning", () => {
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
