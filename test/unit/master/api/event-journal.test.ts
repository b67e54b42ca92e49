/** Tests the journal of recent events that each master has, and the method ListEvents. */
import { describe, expect, it } from "vitest";

import { EventJournal } from "../../../../src/master/api/event-journal.js";
import {
  eventsPerKindMax,
  eventsPerPageMax,
  eventTextLengthMax,
} from "../../../../src/master/api/limits.js";
import type { CallContext } from "../../../../src/master/api/call-context.js";
import { listEvents } from "../../../../src/master/api/operations/master-admin.js";
import { FakeMemberAdmin } from "../../../support/api/fake-member-admin.js";
import { testDeps } from "../../../support/api/grpc-harness.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import { seedRange } from "../../../support/seed-range.js";
import { copy, describeExchanges, eventAt } from "./event-journal.suite.js";

describeExchanges(seedRange(0, 4));

describe("a master's history of cluster events", () => {
  it("finishes syncing with another master even if all events have the same timestamp", () => {
    const [first, second] = [new EventJournal("first"), new EventJournal("second")];
    for (let count = 0; count < eventsPerKindMax; count += 1) {
      first.add({ ...eventAt(5), subject: `a${String(count)}` });
      second.add({ ...eventAt(5), subject: `b${String(count)}` });
    }
    const cursor = copy(first, second, "");
    copy(second, first, "");
    expect(first.after(cursor).events).toEqual([]);
  });

  it.each(["", "earlier/1", "run/x", "run"])(
    "is read from the beginning for the invalid pagination cursor '%s'",
    (cursor) => {
      const journal = new EventJournal("run");
      journal.add(eventAt(5));
      expect(journal.after(cursor).events).toEqual([eventAt(5)]);
    },
  );

  it("deduplicates events with truncated text", () => {
    const journal = new EventJournal("run");
    journal.add({ ...eventAt(5.5), text: "😀".repeat(eventTextLengthMax) });
    const [{ atMs, text } = eventAt(0)] = journal.all();
    journal.add({ ...eventAt(atMs), text: Buffer.from(text).toString() });
    expect(text.length).toBeLessThanOrEqual(eventTextLengthMax);
    expect(journal.all()).toHaveLength(1);
  });
});

it("the journal keeps events with the same time once, in the order of their arrival", () => {
  const journal = new EventJournal("run");
  const events = ["b", "c", "a"].map((subject) => ({ ...eventAt(5), subject }));
  for (const event of [...events, ...events]) journal.add(event);
  expect(journal.all()).toEqual(events);
});

describe("ListEvents", () => {
  const context = {} as CallContext;

  function requestOf(cursor: string): Parameters<typeof listEvents>[0] {
    return { cursor, known_after_version: 0, known_until_version: 0 };
  }

  function depsOf(): ReturnType<typeof testDeps> {
    const clock = new VirtualClock();
    return testDeps(new FakeControlPlane(clock), clock);
  }

  it("returns the events in pages, with the UUID of the cluster", async () => {
    const journal = new EventJournal("run");
    for (let atMs = 0; atMs <= eventsPerPageMax; atMs += 1) journal.add(eventAt(atMs));
    const deps = { ...depsOf(), journal, memberAdmin: new FakeMemberAdmin() };
    const { cursor = "", has_more: hasMore } = await listEvents(requestOf(""), context, deps);
    expect(hasMore).toBe(true);
    expect(await listEvents(requestOf(cursor), context, deps)).toMatchObject({
      events: [{ at_ms: eventsPerPageMax, kind: "index", subject: "logs", text: "was created" }],
      has_more: false,
      cluster_uuid: "cluster-uuid",
    });
  });

  it("returns an empty cluster UUID if the master has not joined a cluster", async () => {
    const memberAdmin = Object.assign(new FakeMemberAdmin(), { isInCluster: false });
    const deps = { ...depsOf(), journal: new EventJournal("run"), memberAdmin };
    expect((await listEvents(requestOf(""), context, deps)).cluster_uuid).toBe("");
  });
});
