/** Numbers that a JavaScript number would change, from a command to the stored state and back. */
import { describe, expect, it } from "vitest";

import { parseJson } from "../../../../src/common/base/exact-number.js";
import { itemsOf, stateFromItems } from "../../../../src/master/state/encoding/items.js";
import { toMappingTree } from "../../../../src/master/state/mappings/mapping.js";
import { indexAliases, indexCreate } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const id = "1524753829371840599";

describe("JSON numbers that JavaScript would round or reformat", () => {
  it("are unchanged after a mapping merge and a restore from a snapshot", () => {
    const cluster = new StateFixture();
    cluster.upgrade();
    const field = `{"null_value":${id},"type":"long"}`;
    const mappings = `{"_meta":{"a":-0,"b":1e400},"properties":{"x":${field}}}`;
    cluster.ok(indexCreate("a", {}, { mappings, aliases: { t: `{"term":{"id":${id}}}` } }));
    cluster.ok({ kind: "index.mappings", name: "a", mapping: `{"properties":{"y":${field}}}` });
    const merged = mappings.replace(`"x":${field}`, `"x":${field},"y":${field}`);
    expect(cluster.state.indices.get("a")?.mappings).toBe(merged);
    expect(JSON.stringify(toMappingTree(merged))).toBe(merged);
    const body = `{"template":{},"version":${id}}`;
    cluster.ok({ kind: "template.set", template: "component", name: "c", body, mustBeNew: true });

    const read = stateFromItems(itemsOf(cluster.state));
    if (!read.ok) throw new Error(read.problem);
    expect(read.state.indices.get("a")).toEqual(cluster.state.indices.get("a"));
    expect(read.state.templates.get("component/c")?.body).toBe(body);
    expect([...itemsOf(read.state)]).toEqual([...itemsOf(cluster.state)]);
  });

  it("are compared as text in mappings, so replacing 1.0 with 1.00 counts as a change", () => {
    const cluster = new StateFixture();
    cluster.upgrade();
    cluster.ok(indexCreate("a"));
    const put = (n: string) =>
      ({ kind: "index.mappings", name: "a", mapping: `{"_meta":{"n":${n}}}` }) as const;
    for (const n of [id, "1524753829371840600", "1.0", "1", "1.00"]) {
      cluster.ok(put(n));
      cluster.unchanged(put(n));
    }
  });

  it("are kept unchanged in alias filters, even during a rolling upgrade", () => {
    const cluster = new StateFixture();
    cluster.ok({ kind: "cluster.init", clusterUuid: "c", clusterName: "c", featureVersion: 6 });
    cluster.ok(indexCreate("a", {}, { aliases: { x: `{"id":${id}}` } }));
    const options = {};
    cluster.ok(indexAliases({ action: "add", indexName: "a", alias: "y", filter: "1.0", options }));
    expect(cluster.state.indices.get("a")?.aliases).toEqual({ x: `{"id":${id}}`, y: "1.0" });
  });
});

it("JSON numbers that older releases stored are parsed and written back unchanged", () => {
  const text = JSON.stringify([0, -1.5, 1e21, 1e-7, 5e-324, 1.7976931348623157e308, 2 ** 53]);
  expect(parseJson(text)).toEqual(JSON.parse(text));
  expect(JSON.stringify(parseJson(text))).toBe(text);
});
