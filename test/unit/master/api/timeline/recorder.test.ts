/** Tests how a master fills its journal, with a fake control plane and fake other masters. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { EventJournal, type JournalKind } from "../../../../../src/master/api/event-journal.js";
import { eventsPerPageMax } from "../../../../../src/master/api/limits.js";
import {
  EventRecorder,
  type JournalLink,
} from "../../../../../src/master/api/timeline/recorder.js";
import { unknownLeader } from "../../../../../src/master/cluster/control-plane.js";
import type { Audit, AuditEntry } from "../../../../../src/common/security/audit/audit-log.js";
import type { Step } from "../../../../../src/master/state/policies/step.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import { AllocationSetup } from "../../../../support/api/allocation-setup.js";
import { FakeMemberAdmin } from "../../../../support/api/fake-member-admin.js";
import { FakeLog } from "../../../../support/api/grpc-harness.js";
import { FakeControlPlane } from "../../../../support/fake-control-plane.js";
import {
  aliasAdd,
  indexAliases,
  indexCreate,
  intentSet,
  nodeRegister,
} from "../../../../support/state/commands.js";
import { lifecycleSet, lifecycleStep } from "../../../../support/state/lifecycle-commands.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

let clock: VirtualClock;
let controlPlane: FakeControlPlane;
let setup: AllocationSetup;
let journal: EventJournal;
let recorder: EventRecorder;
let auditLines: AuditEntry[];
/** The master m2. The master m3 never responds, like one of a release without a journal. */
let peer: { journal: EventJournal; clusterUuid: string; callsCount: number; sentCount: number };

const link: JournalLink = {
  events: (address, request) => {
    if (address !== "m2:9301") return Promise.resolve(undefined);
    peer.callsCount += 1;
    const known = { after: request.known_after_version, until: request.known_until_version };
    const { events, cursor, hasMore } = peer.journal.after(request.cursor, known);
    peer.sentCount += events.length;
    return Promise.resolve({
      events: events.map(({ atMs, ...others }) => ({ at_ms: atMs, ...others })),
      cursor,
      has_more: hasMore,
      cluster_uuid: peer.clusterUuid,
    });
  },
};

beforeEach(() => {
  clock = new VirtualClock();
  controlPlane = new FakeControlPlane(clock);
  setup = new AllocationSetup(controlPlane);
  setup.commit({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
  journal = new EventJournal("own");
  peer = {
    journal: new EventJournal("peer"),
    clusterUuid: "cluster-uuid",
    callsCount: 0,
    sentCount: 0,
  };
  const self = { nodeId: "m1", version: "1.2.3" };
  const memberAdmin = new FakeMemberAdmin();
  memberAdmin.edit(103, { lastContactMs: 0 });
  auditLines = [];
  const audit: Audit = {
    write: (line) => void auditLines.push(line),
    beforeChange: () => undefined,
  };
  const deps = { controlPlane, memberAdmin, clock, log: new FakeLog(), self, journal, audit };
  recorder = new EventRecorder(deps, link);
  recorder.start();
});

afterEach(() => {
  recorder.close();
});

/** In the order of their arrival. */
function linesOf(kind: JournalKind): string[] {
  const events = journal.after("").events.filter((event) => event.kind === kind);
  return events.map(({ subject, text }) => `${subject} ${text}`);
}

describe("a master's event recorder", () => {
  it("records the start of the master", () => {
    expect(linesOf("master")).toEqual(["m1 started with release 1.2.3"]);
  });

  it("names the policy as the author of its steps, which only the leader audits", () => {
    const take = (step: Step): void => {
      setup.commit(lifecycleStep(controlPlane.fixture, "logs", step));
    };
    const policy = lifecycleSet({ kept: [{ kind: "read_only" }], gone: [{ kind: "delete" }] });
    setup.commit(indexCreate("logs"), policy);
    setup.commit({ kind: "lifecycle.add", policy: "p", indices: [{ name: "logs" }] });
    take({ kind: "action" });
    const { version } = controlPlane.state;
    controlPlane.setLeader({ ...controlPlane.leader(), isSelf: false });
    take({ kind: "transition", to: "gone" });
    take({ kind: "delete" });
    expect(linesOf("index").slice(1)).toEqual([
      " created lifecycle policy p",
      "logs began policy p in state kept",
      "logs followed policy p: block writes",
      "logs followed policy p: enter state gone",
      "logs was deleted by policy p",
    ]);
    const request = { index: "logs", action: "block writes" };
    expect(auditLines).toMatchObject([{ caller: { name: "p", via: "policy" }, request, version }]);
  });

  it("records each election and each loss of the leader once", () => {
    const { state } = controlPlane;
    const next = { ...unknownLeader, epoch: 2, nodeId: "m2" };
    const elected = { ...next, electedAtMs: 1_700_000_000_500 };
    for (const leader of [unknownLeader, next, elected, elected, unknownLeader, elected])
      controlPlane.setLeader(leader);
    expect(linesOf("leader")).toEqual([
      "master-1 became the leader of epoch 1",
      "m1 has no leader; the last was master-1",
      "m2 became the leader of epoch 2",
      "m1 has no leader; the last was m2",
      "m1 follows the leader m2 again",
    ]);
    expect(controlPlane.state).toBe(state);
  });

  it("records each status change of a data node, from registration to removal", () => {
    setup.commit(nodeRegister("n1", { processUuid: "first" }));
    setup.loseNode("n1");
    setup.commit(
      nodeRegister("n1", { processUuid: "second" }),
      intentSet("n1"),
      { kind: "node.unregister", nodeId: "n1" },
      { kind: "node.remove", nodeId: "n1", incarnation: 0 },
    );
    expect(linesOf("node").toSorted()).toEqual([
      "n1 became offline: silent",
      "n1 is being drained, at the request of ann: old disks",
      "n1 is no longer being drained",
      "n1 joined at 10.0.0.1:9303",
      "n1 restarted at 10.0.0.1:9303",
      "n1 stopped",
      "n1 was removed by an operator",
    ]);
  });

  it("records when an index is created, changed, closed, deleted and undeleted", () => {
    setup.registerNodes("n1");
    setup.createStartedIndex("logs", ["n1"]);
    const uuid = controlPlane.state.indices.get("logs")?.uuid ?? "";
    setup.commit(
      { kind: "index.settings", name: "logs", patch: { numberOfReplicas: 1 } },
      indexAliases(aliasAdd("logs", "current")),
      { kind: "index.mappings", name: "logs", mapping: '{"properties":{"a":{"type":"long"}}}' },
      { kind: "index.state", name: "logs", state: "closed" },
      { kind: "index.delete", name: "logs" },
      { kind: "index.undelete", uuid, withoutAliases: false },
    );
    expect(linesOf("index")).toEqual([
      "logs was created with 1 shard",
      "logs changed index.number_of_replicas from 0 to 1",
      "logs changed its aliases",
      "logs changed its mapping",
      "logs was closed",
      "logs was deleted",
      "logs was restored",
    ]);
  });

  it("opens exactly one new watch on the cluster state after the previous watch ends", async () => {
    controlPlane.endWatches();
    // Unlike a member, the fake retains a watch that has ended.
    const endedCount = controlPlane.watchCount;
    await clock.advance(3_000);
    expect(controlPlane.watchCount).toBe(endedCount + 1);
  });

  it("stops recording and fetching events after it is closed", async () => {
    await clock.settle();
    recorder.close();
    const [events, { callsCount }] = [journal.all(), peer];
    setup.registerNodes("n1");
    controlPlane.setLeader(unknownLeader);
    await clock.advance(20_000);
    expect([journal.all(), peer.callsCount]).toEqual([events, callsCount]);
  });
});

describe("event replication between masters", () => {
  const event = { atMs: 5, kind: "index", subject: "logs", text: "was deleted" } as const;

  it("a master fetches all events from one peer even if another peer does not respond", async () => {
    const count = 2 * eventsPerPageMax + 1;
    for (let atMs = 0; atMs < count; atMs += 1) peer.journal.add({ ...event, atMs });
    await clock.advance(7_000);
    expect(journal.all().filter(({ kind }) => kind === "index")).toHaveLength(count);
  });

  it("a master fetches only the events of state versions that it has not applied", async () => {
    const before = controlPlane.state.version;
    setup.registerNodes("n1", "n2");
    const last = controlPlane.state.version;
    for (const version of [before, before + 1, last, last + 1])
      peer.journal.add({ ...event, subject: `v${String(version)}` }, version);
    await clock.advance(7_000);
    expect(peer.sentCount).toBe(2);
    expect(linesOf("index")).toEqual(
      [before, last + 1].map((one) => `v${String(one)} was deleted`),
    );
  });

  it("a master fetches the new events of a peer that has restarted", async () => {
    peer.journal.add(event);
    await clock.advance(7_000);
    peer.journal = new EventJournal("restarted");
    peer.journal.add({ ...event, subject: "shop" });
    await clock.advance(7_000);
    expect(linesOf("index")).toEqual(["logs was deleted", "shop was deleted"]);
  });

  it("a master ignores events from a peer that belongs to another cluster", async () => {
    await clock.settle();
    peer.clusterUuid = "other";
    peer.journal.add(event);
    await clock.advance(7_000);
    expect(peer.callsCount).toBeGreaterThan(1);
    expect(linesOf("index")).toEqual([]);
  });
});
