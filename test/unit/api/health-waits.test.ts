/** A health request waits for the moves that the leader has not started yet. */
import { afterEach, beforeEach, expect, it } from "vitest";

import { HttpHarness } from "../../support/api/http-harness.js";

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
