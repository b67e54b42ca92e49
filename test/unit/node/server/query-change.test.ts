import { describe, expect, it } from "vitest";

import { noFilter } from "../../../../src/common/rest/index-expressions.js";
import type { Failure, Outcome } from "../../../../src/node/library/documents.js";
import type { IndexView } from "../../../../src/node/library/routing/cluster-view.js";
import type { Router } from "../../../../src/node/library/routing/router.js";
import { RestError } from "../../../../src/common/rest/errors.js";
import { retriesCountMax } from "../../../../src/node/server/changes/limits.js";
import {
  type ChangeDeps,
  type ChangeResponse,
  QueryChange,
} from "../../../../src/node/server/changes/query-change.js";
import { decodeCommand, type PointCommand } from "../../../../src/node/server/points/commands.js";
import { IndexNames } from "../../../../src/node/server/requests/index-names.js";
import { MemoryBudget } from "../../../../src/node/server/requests/memory-budget.js";
import { memoryPointsOf } from "../../../support/node-library/memory-points.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import {
  fullResidentBytesMin,
  heldBytesMax,
  reservedHeldBytes,
} from "../../../../src/node/server/limits.js";

const overload: Failure = { result: "unavailable", reason: "busy", isOverloaded: true };
const deleted: Outcome = { result: "deleted", sequence: 9, term: 1, version: 2 };
const index: IndexView = {
  ...{ name: "books", uuid: "old", state: "open", version: 0, declaredVersion: 0 },
  ...{ format: 2, createdFormat: 2, shardsCount: 1, replicasCount: 0 },
  settings: { custom: {} },
  aliases: new Map(),
};

interface Faults {
  /** The next searches and writes get these results. */
  readonly searches: Failure[];
  readonly writes: Failure[];
  readonly indices: Map<string, IndexView>;
  readonly aborter: AbortController;
}

/** Deletes one batch per second. Checks that no memory and no point remains. */
async function deleteAll(
  afterFirstBatch?: (faults: Faults) => unknown,
  size = 1,
  writeSizes: number[] = [],
  { heldBytes, residentBytes } = { heldBytes: 100, residentBytes: 0 },
): Promise<ChangeResponse> {
  const documents = Array.from({ length: 3 * size }, (_, sequence) => {
    return { id: String(sequence), sequence, term: 1, version: 1, body: Buffer.from("{}") };
  });
  const clock = new VirtualClock();
  const indices = new Map([[index.name, index]]);
  const faults: Faults = { searches: [], writes: [], indices, aborter: new AbortController() };
  const points = memoryPointsOf({ clock, newId: () => "1" }, () => Promise.resolve(documents));
  const router: Partial<Router> = {
    searchShard: async (_, query) => {
      const { command, payload } = decodeCommand(query) ?? expect.fail();
      const bytes = await points.run(command as PointCommand, payload);
      return faults.searches.shift() ?? { result: "found", bytes };
    },
    write: (_, { length }) => {
      writeSizes.push(length);
      return Promise.resolve(Array.from({ length }, () => faults.writes.shift() ?? deleted));
    },
  };
  const view: Partial<ChangeDeps["view"]> = {
    indices,
    activeNodeIds: () => [],
    find: () => undefined,
  };
  const barrier: Partial<ChangeDeps["barrier"]> = { untilCurrent: () => Promise.resolve(true) };
  const node = { router, view, barrier } as ChangeDeps;
  const budget = new MemoryBudget(() => residentBytes);
  const deps = { ...node, clock, budget, names: new IndexNames(node) };
  const response = new QueryChange(deps, {
    effect: { kind: "delete" },
    indices: [{ index, filter: noFilter }],
    search: { sort: [], size },
    skipsConflicts: true,
    documentsCountMax: Infinity,
    documentsPerSec: size,
    keepAliveMs: 300_000,
    owner: "ann",
    heldBytes,
  }).run(faults.aborter.signal);
  await clock.advance(500);
  afterFirstBatch?.(faults);
  await clock.advance(100_000);
  expect([deps.budget.heldBytes, clock.timersCount]).toEqual([0, 0]);
  return response;
}

describe("a change by query", () => {
  it("pauses after each batch", async () => {
    expect(await deleteAll()).toMatchObject({ deleted: 3, took: 3000, throttled_millis: 3000 });
  });

  it("writes a large batch in parts, and omits the rest after an outage", async () => {
    const sizes: number[] = [];
    const fail = ({ writes }: Faults): number => writes.push({ result: "unknown", reason: "" });
    const response = await deleteAll(fail, 600, sizes);
    expect(sizes).toEqual([250, 250, 100, 250]);
    expect(response).toMatchObject({ batches: 2, deleted: 849, failures: [{ status: 503 }] });
  });

  it("repeats the pages and writes that an overloaded node rejects", async () => {
    const response = await deleteAll(({ searches, writes }) => {
      searches.push(overload);
      writes.push(overload, overload);
    });
    expect(response).toMatchObject({ deleted: 3, retries: { search: 1, bulk: 2 }, failures: [] });
  });

  it.each([
    ["its budget", { heldBytes: heldBytesMax, residentBytes: 0 }],
    ["its memory", { heldBytes: 2 * reservedHeldBytes, residentBytes: fullResidentBytesMin }],
  ])("runs alone on a node, even if it fills %s", async (_, memory) => {
    expect(await deleteAll(undefined, 1500, [], memory)).toMatchObject({ deleted: 4500 });
  });

  const overloads = new Array<Failure>(retriesCountMax + 1).fill(overload);
  const stop = ({ aborter }: Faults): void => {
    aborter.abort(new RestError(503, "node_closed_exception", ""));
  };
  it.each<[string, number, (faults: Faults) => unknown]>([
    ["a node stays overloaded", 429, ({ writes }) => writes.push(...overloads)],
    ["an outcome is unknown", 503, ({ writes }) => writes.push({ result: "unknown", reason: "" })],
    [
      "its index is replaced",
      404,
      ({ indices }) => indices.set("books", { ...index, uuid: "new" }),
    ],
    ["its node stops", 503, stop],
  ])("ends with a failure if %s", async (_, status, fault) => {
    expect(await deleteAll(fault)).toMatchObject({ total: 3, deleted: 1, failures: [{ status }] });
  });
});
