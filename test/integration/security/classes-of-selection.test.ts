/**
 * "Range widening": a request that names indices or versions gets exactly those, whatever form the
 * name has.
 */
import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import {
  selectedIndices,
  selectIndices,
  selectNamedIndices,
} from "../../../src/master/api/opensearch/requests/index-selection.js";
import type { ReadRequest } from "../../../src/master/api/rest/route.js";
import { Slicer } from "../../../src/master/api/slicer.js";
import type { IndexRecord } from "../../../src/common/model/model.js";
import { FakeControlPlane } from "../../support/fake-control-plane.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";
import { HttpHarness } from "../../support/api/http-harness.js";
import { VirtualClock } from "../../support/virtual-clock.js";
import { indexCreate } from "../../support/state/commands.js";

const hidden: readonly string[] = ["h", ".a", ".ab"];
const names: readonly string[] = ["a", "ab", "abc", "b", "b.a", ...hidden];
/** An alias and its index. */
const [alias, aliased] = ["al", "ab"];

function addIndices(controlPlane: FakeControlPlane): void {
  for (const name of names) {
    const custom = hidden.includes(name) ? { "index.hidden": "true" } : {};
    const aliases = name === aliased ? { [alias]: "" } : {};
    controlPlane.accept(indexCreate(name, { custom }, { aliases }));
  }
}

/** The indices that an expression selects in OpenSearch; undefined if it is rejected. */
function meant(expression: string): readonly string[] | undefined {
  const parts = expression.replace(/,+$/, "").split(",");
  const [only = ""] = parts;
  if (parts.length === 1 && ["_all", "*"].includes(only)) return matching("*");
  let selected: readonly string[] = [];
  let isAfterPattern = false;
  for (const part of parts) {
    if (part === "" || part.startsWith("_")) return undefined;
    const isTaken: boolean = isAfterPattern && part.startsWith("-");
    const pattern: string = isTaken ? part.slice(1) : part;
    const isPattern = pattern.includes("*");
    if (!isPattern && !names.includes(pattern)) return undefined;
    const found = isPattern ? matching(pattern) : [pattern];
    selected = isTaken ? selected.filter((name) => !found.includes(name)) : [...selected, ...found];
    isAfterPattern ||= isPattern;
  }
  return [...new Set(selected)].sort();
}

function matching(pattern: string): readonly string[] {
  const units = Array.from(pattern, (unit) =>
    unit === "*" ? "[^]*" : `\\u{${(unit.codePointAt(0) ?? 0).toString(16)}}`,
  );
  const matches = new RegExp(`^${units.join("")}$`, "u");
  const isSeen = (name: string): boolean =>
    !hidden.includes(name) || (name.startsWith(".") && pattern.startsWith("."));
  return names.filter((name) => matches.test(name) && isSeen(name)).sort();
}

const odd: readonly string[] = [
  ...["", "*", "\0", "a\0", "_all", "-*", "-", "-a", "-.*", ".*", "a*", "*,a", "none", alias],
];
const part = fc.oneof(
  fc.constantFrom(...names, ...odd),
  fc.string({ unit: fc.constantFrom("a", "b", "h", ".", "*", "-", "\0"), maxLength: 4 }),
);
const expressions = fc.array(part, { minLength: 1, maxLength: 4 }).map((parts) => parts.join(","));

describe("index expressions in HTTP requests", () => {
  const clock = new VirtualClock();
  const controlPlane = new FakeControlPlane(clock);
  addIndices(controlPlane);
  const { state } = controlPlane;

  type Select = (expression: string) => Promise<readonly IndexRecord[]>;

  async function check(select: Select, wanted: typeof meant): Promise<void> {
    const seen = async (expression: string): Promise<readonly string[] | undefined> =>
      select(expression).then(
        (found) => found.map(({ name }) => name),
        () => undefined,
      );
    await fc.assert(
      fc.property(expressions, async (expression) => {
        expect(await seen(expression)).toEqual(wanted(expression));
      }),
      { seed: 8231, numRuns: 1500 },
    );
  }

  const withoutAlias = (expression: string): string =>
    expression
      .split(",")
      .map((one) => (one === alias ? aliased : one))
      .join(",");

  it("a delete request selects only the matching indices and never resolves an alias", async () => {
    await check(
      (expression) => new Slicer(clock).runAll(selectNamedIndices(expression, {}, state)),
      meant,
    );
  });

  it("a request to modify indices selects exactly the indices that match by name, wildcard or alias", async () => {
    await check(
      (expression) => new Slicer(clock).runAll(selectIndices(expression, {}, state)),
      (expression) => meant(withoutAlias(expression)),
    );
  });

  it("a read request selects exactly the indices that match by name, wildcard or alias", async () => {
    await check(
      (expression) => {
        const view = controlPlane.local();
        const reading: Pick<ReadRequest, "view" | "query" | "part" | "slicer"> = {
          view,
          query: {},
          slicer: new Slicer(clock),
          part: () => expression,
        };
        return selectedIndices(reading);
      },
      // A path without a name is about all indices.
      (expression) => meant(expression === "" ? "_all" : withoutAlias(expression)),
    );
  });
});

describe("an HTTP request whose index list is empty or selects nothing", () => {
  let http: HttpHarness;

  beforeEach(async () => {
    http = new HttpHarness();
    await http.start();
    addIndices(http.controlPlane);
  });

  afterEach(async () => {
    await http.stop();
  });

  it.each([
    ["DELETE /", 400],
    ["DELETE /?ignore_unavailable=true", 400],
    ["DELETE //", 400],
    ["POST //_close", 400],
    ["PUT //_settings", 400],
    ["PUT //_mapping", 400],
    ["DELETE //_alias/*", 400],
    ["DELETE /%00", 404],
    ["DELETE /,", 400],
    ["DELETE /,?ignore_unavailable=true", 400],
    ["DELETE /-*", 200],
  ])("changes nothing (request '%s', status %i)", async (request, expected) => {
    const { state } = http.controlPlane;
    const bodies: Readonly<Record<string, object>> = {
      "PUT //_settings": { number_of_replicas: 3 },
      "PUT //_mapping": { properties: { f: { type: "keyword" } } },
    };
    expect((await http.sendJson(request, bodies[request])).status).toBe(expected);
    expect(http.controlPlane.state).toBe(state);
  });
});

describe("the gRPC API", () => {
  let harness: GrpcHarness;

  beforeEach(async () => {
    harness = new GrpcHarness();
    await harness.start();
    addIndices(harness.controlPlane);
  });

  afterEach(async () => {
    await harness.stop();
  });

  it("returns only the indices that a request names, with or without paging", async () => {
    const asked = fc.array(fc.constantFrom(...names, ...odd), { minLength: 1, maxLength: 5 });
    await fc.assert(
      fc.property(asked, fc.boolean(), async (index_names, isPaged) => {
        const answer = await harness.ok("GetClusterState", {
          index_names,
          include_indices: true,
          include_routing: true,
          ...(isPaged ? { page_token: "" } : {}),
        });
        const wanted = names.filter((name) => index_names.includes(name)).sort();
        expect(answer.indices.map((index) => index.index_name).sort()).toEqual(wanted);
        expect(Object.keys(answer.routing_table?.indices ?? {}).sort()).toEqual(wanted);
        const [index_name = ""] = index_names;
        const one = await harness.call("GetIndexMetadata", { index_name });
        const found = names.includes(index_name) ? index_name : undefined;
        expect(one.response?.metadata?.index_name).toBe(found);
      }),
      { seed: 8232, numRuns: 100 },
    );
  });

  it("streams exactly the cluster state versions after a watch's from_version", async () => {
    const { version: last } = harness.controlPlane.state;
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: last - 1 }), async (from_version) => {
        const watch = harness.watch({ from_version, cluster_uuid: "cluster-uuid" });
        await watch.untilVersion(last);
        watch.cancel();
        const versions = [...new Set(watch.events.map(({ version }) => version))];
        const count = last - from_version;
        expect(versions).toEqual(Array.from({ length: count }, (_, n) => from_version + n + 1));
      }),
      { seed: 8233, numRuns: 20 },
    );
  });
});
