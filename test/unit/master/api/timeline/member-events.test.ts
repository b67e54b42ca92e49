/** Tests the events that the leader derives from its list of members. */
import { beforeEach, expect, it } from "vitest";

import { memberSilentMs } from "../../../../../src/master/api/limits.js";
import { MemberEvents } from "../../../../../src/master/api/timeline/member-events.js";
import { FakeMemberAdmin } from "../../../../support/api/fake-member-admin.js";

const leader = { epoch: 7, nodeId: "m1", grpcAddress: "m1:9301", electedAtMs: 1_000, isSelf: true };

let admin: FakeMemberAdmin;
let events: MemberEvents;

function nextLines({ nowMs = leader.electedAtMs, isSelf = true } = {}): string[] {
  const found = events.next(admin.view, { ...leader, isSelf }, nowMs);
  return found.map(({ subject, text }) => `${subject} ${text}`);
}

beforeEach(() => {
  admin = new FakeMemberAdmin();
  events = new MemberEvents();
});

it("a master that has just started records no 'added' events for the existing members", () => {
  expect(nextLines()).toEqual([]);
});

it("the leader records one event for each addition, promotion, address change or removal of a member", async () => {
  nextLines();
  await admin.administer(
    { kind: "add", peerAddress: "m4:9300", suffrage: "voter" },
    { deadlineMs: undefined },
  );
  expect(nextLines()).toEqual(["m4 was added as a learner"]);
  admin.promoteCaughtUp(201);
  admin.edit(102, { peerAddress: "other:9300" });
  admin.drop(103);
  expect(nextLines()).toEqual([
    "m3 was removed from the cluster",
    "m2 moved to other:9300",
    "m4 became a voter",
  ]);
  expect(nextLines()).toEqual([]);
});

it("a new leader records no events for membership changes that it saw as a follower", () => {
  nextLines({ isSelf: false });
  admin.edit(102, { suffrage: "learner" });
  expect(nextLines({ isSelf: false })).toEqual([]);
  expect(nextLines()).toEqual([]);
});

it.each(["raft", "kubernetes"] as const)(
  "the leader records one event when a member stops responding and one when the member returns (%s backend)",
  (backend) => {
    admin.view = { ...admin.view, backend };
    admin.edit(102, { lastContactMs: memberSilentMs[backend] - 1 });
    expect(nextLines()).toEqual([]);
    admin.edit(102, { lastContactMs: memberSilentMs[backend] });
    expect([...nextLines(), ...nextLines()]).toEqual(["m2 does not respond to the leader m1"]);
    admin.edit(102, { lastContactMs: 0 });
    expect([...nextLines(), ...nextLines()]).toEqual(["m2 responds again"]);
  },
);

it("a new leader records a member as unresponsive only after a grace period from the election", () => {
  const nowMs = leader.electedAtMs + memberSilentMs.raft;
  nextLines();
  expect(nextLines({ nowMs: nowMs - 1 })).toEqual([]);
  expect(nextLines({ nowMs })).toEqual(["m3 does not respond to the leader m1"]);
});

it("the leader records a newly added member as unresponsive only after a grace period", async () => {
  admin.edit(103, { lastContactMs: 0 });
  nextLines();
  await admin.administer(
    { kind: "add", peerAddress: "m4:9300", suffrage: "voter" },
    { deadlineMs: undefined },
  );
  admin.edit(201, { lastContactMs: undefined });
  expect(nextLines({ nowMs: 60_000 })).toEqual(["m4 was added as a learner"]);
  expect(nextLines({ nowMs: 60_000 + memberSilentMs.raft })).toEqual([
    "m4 does not respond to the leader m1",
  ]);
});
