import { describe, expect, it } from "vitest";
import { decideFilter } from "../../../../src/placement/rules/node-selection.js";
import { askNode, configure, register, said } from "../../../support/placement/questions.js";
import { createIndex } from "../../../support/data-nodes/report-builders.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

type Settings = Readonly<Record<string, string>>;
type Row = readonly [what: string, settings: Settings, expected: string];

const cluster = "cluster.routing.allocation";
const index = "index.routing.allocation";

/** Returns the decision for node `node-a1`, tier hot, host 10.0.1.7, in zone z1. */
function answer(clusterSettings: Settings, custom: Settings = {}): string {
  const made = new StateFixture();
  const labels = { zone: "z1", rack: "r-12" };
  made.ok(register("node-a1", { host: "10.0.1.7", labels }));
  configure(made, clusterSettings);
  createIndex(made, "logs", { custom });
  return said(decideFilter(askNode(made, "node-a1")));
}

function refused(what: string, key: string): string {
  return `no filter: node [node-a1] ${what} (${key})`;
}

const include: readonly Row[] = [
  ["no filter", {}, "yes"],
  ["by name", { "include._name": "node-a1" }, "yes"],
  ["by id, which is the name", { "include._id": "other,node-a1" }, "yes"],
  ["by address", { "include._ip": "10.0.1.7" }, "yes"],
  ["by host, which is the address", { "include._host": "10.0.1.*" }, "yes"],
  ["by tier", { "include._tier": "warm, hot" }, "yes"],
  ["by label", { "include.zone": "z2,z1" }, "yes"],
  ["by any of several", { "include.zone": "z9", "include.rack": "r-*" }, "yes"],
  [
    "another name",
    { "include._name": "node-b1,node-b2" },
    refused(
      `matches none of [${cluster}.include._name=node-b1,node-b2]`,
      `${cluster}.include._name`,
    ),
  ],
  [
    "none of several",
    { "include._name": "b", "include.zone": "z9" },
    refused(
      `matches none of [${cluster}.include._name=b], [${cluster}.include.zone=z9]`,
      `${cluster}.include._name`,
    ),
  ],
  [
    "a label that the node has not",
    { "include.colour": "*" },
    refused(`matches none of [${cluster}.include.colour=*]`, `${cluster}.include.colour`),
  ],
  [
    "a property that every object has is not a label",
    { "include.constructor": "*" },
    refused(`matches none of [${cluster}.include.constructor=*]`, `${cluster}.include.constructor`),
  ],
  ["switched off by an empty list", { "include._name": "" }, "yes"],
];

const require: readonly Row[] = [
  ["all match", { "require.zone": "z1", "require._tier": "hot" }, "yes"],
  ["all values match", { "require.rack": "r-*,*-12" }, "yes"],
  [
    "one of two labels",
    { "require.zone": "z1", "require.rack": "r-1" },
    refused(`does not match [${cluster}.require.rack=r-1]`, `${cluster}.require.rack`),
  ],
  [
    "one of two values",
    { "require.zone": "z1,z2" },
    refused(`does not match [${cluster}.require.zone=z1,z2]`, `${cluster}.require.zone`),
  ],
  ["one of two addresses, of which a node has one", { "require._ip": "10.0.1.7,10.0.1.8" }, "yes"],
  [
    "none of two addresses",
    { "require._ip": "10.0.2.*,10.0.3.*" },
    refused(`does not match [${cluster}.require._ip=10.0.2.*,10.0.3.*]`, `${cluster}.require._ip`),
  ],
  [
    "a label that the node has not",
    { "require.colour": "*" },
    refused(`does not match [${cluster}.require.colour=*]`, `${cluster}.require.colour`),
  ],
];

const exclude: readonly Row[] = [
  ["others", { "exclude._name": "node-b1,node-c*", "exclude.colour": "*" }, "yes"],
  [
    "by name",
    { "exclude._name": "node-b1,node-a1" },
    refused(`matches [${cluster}.exclude._name=node-b1,node-a1]`, `${cluster}.exclude._name`),
  ],
  [
    "by wildcard",
    { "exclude._ip": "10.0.1.*" },
    refused(`matches [${cluster}.exclude._ip=10.0.1.*]`, `${cluster}.exclude._ip`),
  ],
  [
    "included and excluded",
    { "include.zone": "z1", "exclude._tier": "hot" },
    refused(`matches [${cluster}.exclude._tier=hot]`, `${cluster}.exclude._tier`),
  ],
];

function prefixed(prefix: string, settings: Settings): Settings {
  const entries = Object.entries(settings);
  return Object.fromEntries(entries.map(([key, value]) => [`${prefix}.${key}`, value]));
}

describe("filter", () => {
  it.each([...include, ...require, ...exclude])("of the cluster: %s", (_, settings, expected) => {
    expect(answer(prefixed(cluster, settings))).toBe(expected);
  });

  it.each([...include, ...require, ...exclude])("of an index: %s", (_, settings, expected) => {
    const said = answer({}, prefixed(index, settings));
    expect(said).toBe(expected.replaceAll(cluster, index));
  });

  it("a node must pass both the cluster's and the index's filters", () => {
    const both = prefixed(cluster, { "include.zone": "z1" });
    expect(answer(both, prefixed(index, { "exclude.rack": "r-12" }))).toMatch(/^no filter/);
    expect(answer(both, prefixed(index, { "exclude.rack": "r-13" }))).toBe("yes");
  });

  it("does not treat _tier_preference as a filter", () => {
    expect(answer({}, { [`${index}.include._tier_preference`]: "cold" })).toBe("yes");
  });

  it.each([
    ["node-a1", true],
    ["*", true],
    ["**", true],
    ["node*", true],
    ["*a1", true],
    ["*o*e*1", true],
    ["node-a1*", true],
    ["n*a*a1", false],
    ["node", false],
    ["node-a", false],
    ["node-a11", false],
    ["*a", false],
    ["a1*", false],
    ["n?de-a1", false],
    ["node.a1", false],
  ])("matches the node name against the wildcard pattern %s", (pattern, matches) => {
    const said = answer(prefixed(cluster, { "include._name": pattern }));
    expect(said === "yes").toBe(matches);
  });
});
