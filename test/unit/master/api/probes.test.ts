/** Tests the reasons why a member is not ready: each appears once, and the useful one is shown. */
import { expect, it } from "vitest";

import type { MemberStatus } from "../../../../src/master/api/deps.js";
import { checksOf } from "../../../../src/master/api/http/probes.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { testDeps } from "../../../support/api/grpc-harness.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

function reasons(controlPlane: FakeControlPlane, status: Partial<MemberStatus>): string[] {
  const member = { ...testDeps(controlPlane, new VirtualClock()).memberStatus(), ...status };
  const checks = Object.values(checksOf(controlPlane, member, false));
  return checks.flatMap(({ reason }) => (reason === "" ? [] : [reason]));
}

it("the readiness probe of a master without a leader includes the reason why the master is waiting", () => {
  const controlPlane = new FakeControlPlane(new VirtualClock());
  expect(reasons(controlPlane, {})).toEqual([]);
  controlPlane.leaderView = { ...controlPlane.leaderView, nodeId: "", isSelf: false };
  expect(reasons(controlPlane, {})).toEqual(["no leader is known"]);
  const waitsBecause = "the log was deleted";
  expect(reasons(controlPlane, { waitsBecause })).toEqual([waitsBecause]);
  controlPlane.state = { ...controlPlane.state, clusterUuid: "" };
  expect(reasons(controlPlane, { waitsBecause })).toEqual([waitsBecause, "no leader is known"]);
});
