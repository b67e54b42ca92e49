/** The parts of the REST routes for snapshots that need no data node. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { readerContext } from "../../../../src/master/api/call-context.js";
import { completionOutageMsMax } from "../../../../src/master/api/limits.js";
import { untilComplete } from "../../../../src/master/api/opensearch/requests/snapshot-calls.js";
import { MasterError } from "../../../../src/common/base/errors.js";
import { FakeSnapshots, storedIndex } from "../../../support/api/fake-snapshots.js";
import { HttpHarness } from "../../../support/api/http-harness.js";
import { repositorySet, snapshotNode } from "../../../support/state/snapshot-commands.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

describe("the routes for snapshots", () => {
  let http: HttpHarness;
  beforeEach(() => {
    http = new HttpHarness();
  });
  afterEach(() => http.stop());

  it.each([
    ["/_snapshot", 200, "{}"],
    ["/_snapshot/_all", 200, "{}"],
    ["/_snapshot/_status", 200, '{"snapshots":[]}'],
    ["/_snapshot/_all/_status", 200, '{"snapshots":[]}'],
    ["/_snapshot/r/_status", 200, '{"snapshots":[]}'],
    ["/_cat/repositories", 200, "[]"],
    ["/_snapshot/r", 404, "[r] missing"],
    ["/_snapshot/r/_all", 404, "[r] missing"],
    ["/_snapshot/r/s/_status", 404, "[r] missing"],
    ["/_cat/snapshots/r", 404, "[r] missing"],
  ])("%s responds before an upgrade and without a leader", async (path, status, text) => {
    await http.start(21);
    const expected = { status, text: expect.stringContaining(text) as unknown };
    expect(await http.send(`GET ${path}?format=json`)).toMatchObject(expected);
    http.controlPlane.setLeader({ ...http.controlPlane.leader(), isSelf: false, grpcAddress: "" });
    expect(await http.send(`GET ${path}?format=json&local`)).toMatchObject(expected);
  });

  it("a list has the snapshots of all pages of the gRPC API", async () => {
    await http.start();
    http.controlPlane.accept(snapshotNode("n3"));
    http.controlPlane.accept(repositorySet({ name: "r" }));
    const fake = new FakeSnapshots(http.controlPlane.state.clusterUuid);
    http.deps.leaderQueries.leaderSnapshots = fake.leader;
    const indices = Array.from({ length: 1000 }, (_, at) => storedIndex(`${at}`.padEnd(250, "x")));
    const ids = Array.from({ length: 12 }, (_, at) => `s${at}`);
    for (const id of ids) fake.add(id, indices);
    const { json } = await http.sendJson("GET /_cat/snapshots/r?format=json&h=id");
    expect(json).toEqual(ids.map((id) => ({ id })));
  });

  const restore = "POST /_snapshot/r/s/_restore";
  const policies = "/_plugins/_sm/policies";

  it.each([
    ["PUT /_snapshot/r", { type: "s3", crypto_settings: {} }, "[crypto_settings] is not supported"],
    ["PUT /_snapshot/r/s", { feature_states: [] }, "[feature_states] is not supported"],
    ["PUT /_snapshot/r/s", { settings: { compress: true } }, "[settings] of a snapshot"],
    ["PUT /_snapshot/r/s", { index: "a" }, "Unknown parameter index; use [indices,"],
    ["PUT /_snapshot/r/s", { indices: ["a", 1] }, "malformed indices"],
    ["PUT /_snapshot/r/s", { indices: "a,".repeat(20_000) }, "at most 10000"],
    ["PUT /_snapshot/r/s", { expand_wildcards: "some" }, "[some]"],
    [restore, { storage_type: "remote_snapshot" }, "[remote_snapshot] is not supported"],
    [restore, { source_remote_store_repository: "a" }, "no remote store"],
    [restore, { index_settings: { colour: "red" } }, "[index.colour]"],
    [restore, { allow_no_indices: false }, "[allow_no_indices]"],
    [restore, { expand_wildcards: "closed" }, "[expand_wildcards]"],
    [restore, { point_in_time: true }, "malformed point_in_time"],
    [restore, { point_in_time: "" }, "[point_in_time] is empty"],
    [`POST ${policies}/p`, { notification: {} }, "[notification] is not supported"],
    [`POST ${policies}/p`, { creation: { schedule: { interval: {} } } }, "schedule.interval"],
    [`POST ${policies}/p`, { deletion: { condition: { max_count: 1.5 } } }, "condition.max_count"],
    [`PUT ${policies}/p`, {}, "needs if_seq_no"],
    [`GET ${policies}?size=-1`, undefined, "[size]"],
    [`GET ${policies}?queryString=a:b`, undefined, "[queryString]"],
  ])("%s names the invalid part of request %#", async (request, body, reason) => {
    await http.start();
    expect(await http.sendJson(request, body)).toMatchObject({
      status: 400,
      json: { error: { reason: expect.stringContaining(reason) as unknown } },
    });
  });

  it.each([
    { secret_key: "hunter2" },
    { settings: "secret_key=hunter2" },
    { settings: { keys: { secret_key: "hunter2" } } },
    { settings: { bucket: "backups", secret_key: "hunter2" } },
  ])("the error for the repository %j does not repeat the key", async (body) => {
    await http.start();
    const { status, json } = await http.sendJson("PUT /_snapshot/r", { type: "s3", ...body });
    expect(status).toBeGreaterThanOrEqual(400);
    expect(JSON.stringify(json)).not.toContain("hunter2");
  });
});

describe("wait_for_completion", () => {
  const noLeader = new MasterError("no_leader", "there is no leader");
  let clock: VirtualClock;
  let client: AbortController;
  let isStopping: boolean;
  let auditLinesCount: number;

  beforeEach(() => {
    clock = new VirtualClock();
    client = new AbortController();
    isStopping = false;
    auditLinesCount = 0;
  });

  /** Each poll takes a minute. Returns the result, or the error. */
  async function outcomeOf(
    respond: (minute: number) => string | Error | undefined,
  ): Promise<unknown> {
    const change = {
      context: readerContext("test", client.signal, 0),
      writeAuditLine: (): void => {
        auditLinesCount += 1;
      },
    };
    let minute = 0;
    const poll: Parameters<typeof untilComplete>[2] = ({ deadlineMs }) => {
      expect(deadlineMs).toBeGreaterThan(clock.monotonicMs());
      clock.stall(60_000);
      minute += 1;
      const response = respond(minute);
      return response instanceof Error ? Promise.reject(response) : Promise.resolve(response);
    };
    let outcome: unknown;
    const end = (value: unknown): void => {
      outcome = value;
    };
    untilComplete(change, "/progress", poll, { clock, isStopping: () => isStopping }).then(
      end,
      end,
    );
    await clock.advanceUntil(() => outcome !== undefined, 86_400_000);
    return outcome;
  }

  it("lasts for hours, and continues after elections", async () => {
    const outcome = await outcomeOf((minute) => {
      if (minute === 300) return "done";
      return minute % 7 === 0 ? noLeader : undefined;
    });
    expect(outcome).toBe("done");
  });

  it("ends after a long time without a leader, and names the path of the progress", async () => {
    const startMs = clock.monotonicMs();
    expect(String(await outcomeOf(() => noLeader))).toContain("GET /progress");
    expect(clock.monotonicMs() - startMs).toBeGreaterThan(completionOutageMsMax);
  });

  it("ends at once after a permanent error", async () => {
    const error = new MasterError("snapshot_not_found", "deleted");
    expect(await outcomeOf(() => error)).toBe(error);
  });

  it("ends when the master stops", async () => {
    isStopping = true;
    expect(String(await outcomeOf(() => undefined))).toContain("the work continues");
  });

  it("writes the audit line even if the client disconnects", async () => {
    client.abort();
    expect(await outcomeOf(() => undefined)).toMatchObject({ code: "cancelled" });
    expect(auditLinesCount).toBe(1);
  });
});
