import { describe, expect, it } from "vitest";
import { decideFilter } from "../../../../src/placement/rules/node-selection.js";
import {
  nodeQuestion,
  configure,
  register,
  decisionText,
} from "../../../support/placement/rule-inputs.js";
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
  return decisionText(decideFilter(nodeQuestion(made, "node-a1")));
}

function refused(what: string, key: string): string {
  return `no filter: node [node-a1] ${what} (${key})`;
}

const include: readonly Row[] = [
  ["accepts any node if no filter is set", {}, "yes"],
  ["include._name accepts a matching node", { "include._name": "node-a1" }, "yes"],
  ["include._id accepts a matching node", { "include._id": "other,node-a1" }, "yes"],
  ["include._ip accepts a matching node", { "include._ip": "10.0.1.7" }, "yes"],
  ["include._host accepts a matching address", { "include._host": "10.0.1.*" }, "yes"],
  ["include._tier accepts a node of a listed tier", { "include._tier": "warm, hot" }, "yes"],
  ["include accepts a node with a listed label value", { "include.zone": "z2,z1" }, "yes"],
  ["include needs only one matching label", { "include.zone": "z9", "include.rack": "r-*" }, "yes"],
  [
    "include._name rejects a node with another name",
    { "include._name": "node-b1,node-b2" },
    refused(
      `matches none of [${cluster}.include._name=node-b1,node-b2]`,
      `${cluster}.include._name`,
    ),
  ],
  [
    "include rejects a node that matches none of several attributes",
    { "include._name": "b", "include.zone": "z9" },
    refused(
      `matches none of [${cluster}.include._name=b], [${cluster}.include.zone=z9]`,
      `${cluster}.include._name`,
    ),
  ],
  [
    "include rejects a node that lacks the label",
    { "include.colour": "*" },
    refused(`matches none of [${cluster}.include.colour=*]`, `${cluster}.include.colour`),
  ],
  [
    "include does not treat the inherited property 'constructor' as a label",
    { "include.constructor": "*" },
    refused(`matches none of [${cluster}.include.constructor=*]`, `${cluster}.include.constructor`),
  ],
  ["an empty include list accepts any node", { "include._name": "" }, "yes"],
];

const require: readonly Row[] = [
  [
    "require accepts if all attributes match",
    { "require.zone": "z1", "require._tier": "hot" },
    "yes",
  ],
  ["require accepts a node that matches all values", { "require.rack": "r-*,*-12" }, "yes"],
  [
    "require rejects a node that matches only one of two labels",
    { "require.zone": "z1", "require.rack": "r-1" },
    refused(`does not match [${cluster}.require.rack=r-1]`, `${cluster}.require.rack`),
  ],
  [
    "require rejects a node that matches only one of two values",
    { "require.zone": "z1,z2" },
    refused(`does not match [${cluster}.require.zone=z1,z2]`, `${cluster}.require.zone`),
  ],
  ["require._ip needs only one matching address", { "require._ip": "10.0.1.7,10.0.1.8" }, "yes"],
  [
    "require._ip rejects a node that matches neither of two addresses",
    { "require._ip": "10.0.2.*,10.0.3.*" },
    refused(`does not match [${cluster}.require._ip=10.0.2.*,10.0.3.*]`, `${cluster}.require._ip`),
  ],
  [
    "require rejects a node that lacks the label",
    { "require.colour": "*" },
    refused(`does not match [${cluster}.require.colour=*]`, `${cluster}.require.colour`),
  ],
];

const exclude: readonly Row[] = [
  [
    "exclude accepts a node that does not match",
    { "exclude._name": "node-b1,node-c*", "exclude.colour": "*" },
    "yes",
  ],
  [
    "exclude._name rejects a matching node",
    { "exclude._name": "node-b1,node-a1" },
    refused(`matches [${cluster}.exclude._name=node-b1,node-a1]`, `${cluster}.exclude._name`),
  ],
  [
    "exclude._ip rejects a node that matches a wildcard",
    { "exclude._ip": "10.0.1.*" },
    refused(`matches [${cluster}.exclude._ip=10.0.1.*]`, `${cluster}.exclude._ip`),
  ],
  [
    "exclude takes precedence over include",
    { "include.zone": "z1", "exclude._tier": "hot" },
    refused(`matches [${cluster}.exclude._tier=hot]`, `${cluster}.exclude._tier`),
  ],
];

function prefixed(prefix: string, settings: Settings): Settings {
  const entries = Object.entries(settings);
  return Object.fromEntries(entries.map(([key, value]) => [`${prefix}.${key}`, value]));
}

describe("allocation filters", () => {
  it.each([...include, ...require, ...exclude])("cluster level: %s", (_, settings, expected) => {
    expect(answer(prefixed(cluster, settings))).toBe(expected);
  });

  it.each([...include, ...require, ...exclude])("index level: %s", (_, settings, expected) => {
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
    ["node-a1", "matches", true],
    ["*", "matches", true],
    ["**", "matches", true],
    ["node*", "matches", true],
    ["*a1", "matches", true],
    ["*o*e*1", "matches", true],
    ["node-a1*", "matches", true],
    ["n*a*a1", "does not match", false],
    ["node", "does not match", false],
    ["node-a", "does not match", false],
    ["node-a11", "does not match", false],
    ["*a", "does not match", false],
    ["a1*", "does not match", false],
    ["n?de-a1", "does not match", false],
    ["node.a1", "does not match", false],
  ])("the pattern '%s' %s the node name node-a1", (pattern, _label, matches) => {
    const said = answer(prefixed(cluster, { "include._name": pattern }));
    expect(said === "yes").toBe(matches);
  });
});
