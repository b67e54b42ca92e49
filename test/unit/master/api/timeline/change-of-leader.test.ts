/** Tests which master reports a change of the members shortly before or after an election. */
import { expect, it } from "vitest";

import { EventJournal } from "../../../../../src/master/api/event-journal.js";
import { EventRecorder } from "../../../../../src/master/api/timeline/recorder.js";
import { FakeMemberAdmin } from "../../../../support/api/fake-member-admin.js";
import { silentLogger as log } from "../../../../support/cluster/silent-logger.js";
import { FakeControlPlane } from "../../../../support/fake-control-plane.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

it.each([
  {
    title: "a new leader records no event for a member that was removed before the election",
    leads: false,
    removed: "m2",
  },
  {
    title:
      "a leader records an event for a member that was removed just before the leader stepped down",
    leads: true,
    removed: "m3",
  },
])("$title", ({ leads, removed }) => {
  const clock = new VirtualClock();
  const controlPlane = new FakeControlPlane(clock);
  const memberAdmin = new FakeMemberAdmin();
  const journal = new EventJournal("own");
  const self = { nodeId: "m1", version: "1.2.3" };
  const deps = { controlPlane, memberAdmin, clock, log, self, journal };
  const recorder = new EventRecorder(deps, { events: () => Promise.resolve(undefined) });
  controlPlane.setLeading(leads);
  recorder.start();
  memberAdmin.drop(103);
  controlPlane.setLeading(!leads);
  memberAdmin.drop(102);
  clock.advanceSync(2_000);
  recorder.close();
  const removals = journal.all().filter(({ text }) => text.startsWith("was removed"));
  expect(removals.map(({ subject }) => subject)).toEqual([removed]);
});
