/** A request waits for the moves that the leader has not started yet. */
import { afterEach, beforeEach, expect, it, vi } from "vitest";

import { firstMovesWaitMs, upcomingMovesPollMs } from "../../../../src/master/api/limits.js";
import { MasterError } from "../../../../src/common/base/errors.js";
import { HttpHarness } from "../../../support/api/http-harness.js";
import { settledProbe } from "../../../support/virtual-clock.js";

let http: HttpHarness;

beforeEach(async () => {
  http = new HttpHarness();
  await http.start();
  for (const name of ["logs", "books"])
    await http.sendJson(`PUT /${name}?wait_for_active_shards=0`);
});

afterEach(() => http.stop());

const moves = "wait_for_no_relocating_shards=true";
const events = "wait_for_events=languid";

const rows = [
  { request: `?${moves}`, unplanned: 0, moving: [], status: 408 },
  { request: `?${events}`, unplanned: 0, moving: [], status: 408 },
  { request: `?${moves}`, unplanned: 1, moving: [], status: 200 },
  { request: `?${moves}`, unplanned: 1, moving: ["logs"], status: 408 },
  { request: `/logs?${moves}`, unplanned: 1, moving: ["logs"], status: 408 },
  { request: `/books?${moves}`, unplanned: 1, moving: ["logs"], status: 200 },
  { request: `?${events}`, unplanned: 1, moving: ["logs"], status: 200 },
  { request: `?${moves}&local=true`, unplanned: 0, moving: [], status: 200 },
  { request: "?level=cluster", unplanned: 0, moving: ["logs"], status: 200 },
];

function situationOf({ unplanned, moving }: (typeof rows)[number]): string {
  if (unplanned === 0) return "a reroute is pending";
  return moving.length === 0
    ? "no relocation is pending"
    : "a shard of the index `logs` is waiting to relocate";
}

it.each(rows.map((row) => [row.request, row.status, situationOf(row), row] as const))(
  "/_cluster/health%s returns %i while %s",
  async (_request, _status, _situation, { request, unplanned, moving, status }) => {
    const unplannedVersion = http.controlPlane.state.version + unplanned;
    http.deps.leaderQueries.plannedMoves = { unplannedVersion, indexNames: new Set(moving) };
    expect((await http.sendJson(`GET /_cluster/health${request}&timeout=0s`)).status).toBe(status);
  },
);

it.each([
  ["index.routing.allocation.exclude._name", "n1", 3],
  ["routing.allocation.require.zone", "a", 3],
  ["index.refresh_interval", "5s", 0],
])("a change of %s to %s responds after %i reads of the plans", async (name, value, count) => {
  const { leaderQueries } = http.deps;
  const pending = { unplannedVersion: 0, indexNames: new Set<string>() };
  const plans = vi
    .spyOn(leaderQueries, "plannedMoves", "get")
    .mockReturnValue({ ...pending, unplannedVersion: undefined })
    .mockReturnValueOnce(pending)
    .mockReturnValueOnce(pending);
  const response = http.sendJson("PUT /logs/_settings", { [name]: value });
  const isSettled = settledProbe(response);
  await vi.waitUntil(() => {
    if (plans.mock.calls.length > 0) http.clock.advanceSync(upcomingMovesPollMs);
    return isSettled();
  }, 20_000);
  expect((await response).status).toBe(200);
  expect(plans).toHaveBeenCalledTimes(count);
});

it("a change of a filter succeeds in time if the leader is lost after its commit", async () => {
  const { reader } = http.deps;
  const read = reader.read.bind(reader);
  const { version } = http.controlPlane.state;
  const spy = vi.spyOn(reader, "read").mockImplementation((...parameters) => {
    if (http.controlPlane.state.version === version) return read(...parameters);
    return Promise.reject(new MasterError("no_leader", "no leader"));
  });
  const body = { "index.routing.allocation.exclude._name": "n1" };
  expect((await http.sendJson("PUT /logs/_settings", body)).status).toBe(200);
  const deadlineMs = http.clock.monotonicMs() + firstMovesWaitMs;
  expect(spy.mock.lastCall?.[1]).toMatchObject({ deadlineMs });
});
