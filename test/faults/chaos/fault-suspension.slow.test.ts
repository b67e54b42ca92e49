/** A chaos run must not report a wait as too long while its own faults prevent a majority. */
import { beforeEach, expect, it, onTestFinished, vi } from "vitest";

import { wire } from "../../../src/common/net/protocol/load.js";
import { FaultSuspension } from "./fault-suspension.js";
import type { FaultContext } from "./fault-context.js";
import { suspendAfterMs } from "./limits.js";
import { Nemeses } from "./nemeses.js";
import { onDataNodes } from "./node-faults.js";
import { replaceWiped } from "./replacement.js";
import { MasterClient } from "../../support/master-client.js";

/** Nothing connects to it, because the calls of the clients are replaced. */
const place = { address: "127.0.0.1" };
let nowMs: number;
let suspension: FaultSuspension;

beforeEach(() => {
  nowMs = 0;
  suspension = new FaultSuspension();
  vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  onTestFinished(() => {
    vi.restoreAllMocks();
  });
});

/** The simulated masters have a leader only while faults are suspended. Each call takes time. */
function hasLeader(): boolean {
  const wasSuspended = suspension.isActive;
  nowMs += suspendAfterMs / 2;
  return wasSuspended;
}

function contextWith(fakes: {
  readonly cluster: object;
  readonly nodes?: object;
  readonly say?: object;
}): FaultContext {
  return { ...fakes, suspension, over: new AbortController().signal } as FaultContext;
}

it("new faults stay suspended until the last slow step has ended", async () => {
  const [first, second] = [Promise.withResolvers<number>(), Promise.withResolvers<number>()];
  const steps = [suspension.ifSlow(() => first.promise), suspension.ifSlow(() => second.promise)];
  nowMs = suspendAfterMs - 1;
  expect(suspension.isActive).toBe(false);
  nowMs = suspendAfterMs;
  first.resolve(1);
  expect(await steps[0]).toBe(1);
  expect(suspension.isActive).toBe(true);
  second.reject(new Error("failed"));
  await expect(steps[1]).rejects.toThrow("failed");
  expect(suspension.isActive).toBe(false);
});

it("a fault that is due during a suspension is skipped and reported", async () => {
  const say = vi.fn();
  const nemeses = new Nemeses(contextWith({ cluster: {}, say }));
  const fault = { kind: "kill", startMs: 0, durationMs: 1, atLeader: false, choice: 0 } as const;
  await suspension.ifSlow(() => nemeses.run([fault]), 0);
  expect(say.mock.calls).toEqual([["kill is skipped: another fault waits for a leader"]]);
  expect(nemeses.counts.get("kill")).toBe(0);
});

it("the restart of a data node completes if other faults have left the masters without a leader", async () => {
  const copies = [true, false].map((isPrimary) => ({
    node_id: isPrimary ? "d1" : "d2",
    is_primary: isPrimary,
    state: "SHARD_STATE_STARTED",
  }));
  const shards = { 0: { shard_id: 0, primary_term: 1, copies } };
  const state = { routing_table: { indices: { a: { shards } } } };
  vi.spyOn(MasterClient.prototype, "state").mockImplementation(() =>
    hasLeader() ? Promise.resolve(state as never) : Promise.reject(new Error("no leader")),
  );
  const nodes = {
    all: [],
    named: (nodeId: string) => ({ nodeId }),
    countInLog: () => (hasLeader() ? 2 : 1),
    kill: vi.fn(),
    start: vi.fn(),
    untilListening: vi.fn(),
  };
  const context = contextWith({ cluster: { members: [{ place }], places: { all: [] } }, nodes });
  const fault = { startMs: 0, durationMs: 1, atLeader: false, choice: 0 };
  const result = await onDataNodes({ ...fault, kind: "node-restart" }, context, vi.fn());
  expect(result).toBe("d1 is still the primary of a:0 in term 1");
});

it("the replacement of a wiped master completes if other faults have left the masters without a leader", async () => {
  const newcomer = { nodeId: "m4", place, process: { isRunning: true } };
  const listed = [{ node_id: "m4", suffrage: "SUFFRAGE_VOTER" }];
  const client = wire.AdminService.prototype as {
    ListMembers(
      request: object,
      options: object,
      respond: (error: null, response: object) => void,
    ): void;
  };
  vi.spyOn(client, "ListMembers").mockImplementation((_request, _options, respond) => {
    respond(null, { members: { members: hasLeader() ? listed : [] } });
  });
  const wiped = {
    nodeId: "m1",
    get gone() {
      return hasLeader();
    },
  };
  const cluster = {
    members: [newcomer],
    sparePlace: () => ({}),
    join: () => newcomer,
    wipe: () => wiped,
    hasLog: () => false,
    discard: vi.fn(),
  };
  const old = { nodeId: "m1" } as Parameters<typeof replaceWiped>[0];
  expect(await replaceWiped(old, contextWith({ cluster }))).toBe("m1 by m4");
});
