import { describe, expect, it } from "vitest";
import { decideFilter } from "../../../../../src/master/placement/rules/node-selection.js";
import {
  nodeQuestion,
  configure,
  registerCommand,
  decisionText,
} from "../../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

type Settings = Readonly<Record<string, string>>;
type Row = readonly [what: string, settings: Settings, expected: string];

const cluster = "cluster.routing.allocation";
const index = "index.routing.allocation";

/** Returns the decision for node `node-a1`, tier hot, host 10.0.1.7, in zone z1. */
function answer(clusterSettings: Settings, custom: Settings = {}): string {
  const made = new StateFixture();
  const labels = { zone: "z1", rack: "r-12" };
  made.ok(registerCommand("node-a1", { host: "10.0.1.7", labels }));
  configure(made, clusterSettings);
  createIndex(made, "logs", { custom });
  return decisionText(decideFilter(nodeQuestion(made, "node-a1")));
}

function refused(what: string, key: string): string {
  return `no filter: node [node-a1] ${what} (${key})`;
}

const include: readonly Row[] = [
  ["the absence of filters allows any node", {}, "yes"],
  ["the filter include._name accepts a matching node", { "include._name": "node-a1" }, "yes"],
  ["the filter include._id accepts a matching node", { "include._id": "other,node-a1" }, "yes"],
  ["the filter include._ip accepts a matching node", { "include._ip": "10.0.1.7" }, "yes"],
  ["the filter include._host accepts a matching address", { "include._host": "10.0.1.*" }, "yes"],
  [
    "the filter include._tier accepts a node of a listed tier",
    { "include._tier": "warm, hot" },
    "yes",
  ],
  [
    "an 'include' filter accepts a node with a listed label value",
    { "include.zone": "z2,z1" },
    "yes",
  ],
  [
    "an 'include' filter accepts a node that matches one of two labels",
    { "include.zone": "z9", "include.rack": "r-*" },
    "yes",
  ],
  [
    "the filter include._name rejects a node with another name",
    { "include._name": "node-b1,node-b2" },
    refused(
      `matches none of [${cluster}.include._name=node-b1,node-b2]`,
      `${cluster}.include._name`,
    ),
  ],
  [
    "an 'include' filter rejects a node that matches none of the listed attributes",
    { "include._name": "b", "include.zone": "z9" },
    refused(
      `matches none of [${cluster}.include._name=b], [${cluster}.include.zone=z9]`,
      `${cluster}.include._name`,
    ),
  ],
  [
    "an 'include' filter rejects a node that lacks the label",
    { "include.colour": "*" },
    refused(`matches none of [${cluster}.include.colour=*]`, `${cluster}.include.colour`),
  ],
  [
    "an 'include' filter does not mistake Object.prototype.constructor for a node label",
    { "include.constructor": "*" },
    refused(`matches none of [${cluster}.include.constructor=*]`, `${cluster}.include.constructor`),
  ],
  ["an empty 'include' filter accepts any node", { "include._name": "" }, "yes"],
];

const require: readonly Row[] = [
  [
    "a 'require' filter accepts a node that matches all listed attributes",
    { "require.zone": "z1", "require._tier": "hot" },
    "yes",
  ],
  [
    "a 'require' filter accepts a node that matches all listed values",
    { "require.rack": "r-*,*-12" },
    "yes",
  ],
  [
    "a 'require' filter rejects a node that matches only one of two labels",
    { "require.zone": "z1", "require.rack": "r-1" },
    refused(`does not match [${cluster}.require.rack=r-1]`, `${cluster}.require.rack`),
  ],
  [
    "a 'require' filter that lists two zones rejects a node in one of them",
    { "require.zone": "z1,z2" },
    refused(`does not match [${cluster}.require.zone=z1,z2]`, `${cluster}.require.zone`),
  ],
  [
    "the filter require._ip accepts a node that has one of the listed addresses",
    { "require._ip": "10.0.1.7,10.0.1.8" },
    "yes",
  ],
  [
    "the filter require._ip rejects a node whose address matches none of the listed patterns",
    { "require._ip": "10.0.2.*,10.0.3.*" },
    refused(`does not match [${cluster}.require._ip=10.0.2.*,10.0.3.*]`, `${cluster}.require._ip`),
  ],
  [
    "a 'require' filter rejects a node that lacks the label",
    { "require.colour": "*" },
    refused(`does not match [${cluster}.require.colour=*]`, `${cluster}.require.colour`),
  ],
];

const exclude: readonly Row[] = [
  [
    "an 'exclude' filter accepts a node that does not match",
    { "exclude._name": "node-b1,node-c*", "exclude.colour": "*" },
    "yes",
  ],
  [
    "the filter exclude._name rejects a matching node",
    { "exclude._name": "node-b1,node-a1" },
    refused(`matches [${cluster}.exclude._name=node-b1,node-a1]`, `${cluster}.exclude._name`),
  ],
  [
    "the filter exclude._ip rejects a node whose address matches a listed wildcard pattern",
    { "exclude._ip": "10.0.1.*" },
    refused(`matches [${cluster}.exclude._ip=10.0.1.*]`, `${cluster}.exclude._ip`),
  ],
  [
    "an 'exclude' filter takes precedence over an 'include' filter",
    { "include.zone": "z1", "exclude._tier": "hot" },
    refused(`matches [${cluster}.exclude._tier=hot]`, `${cluster}.exclude._tier`),
  ],
];

function prefixed(prefix: string, settings: Settings): Settings {
  const entries = Object.entries(settings);
  return Object.fromEntries(entries.map(([key, value]) => [`${prefix}.${key}`, value]));
}

describe("allocation filters", () => {
  it.each([...include, ...require, ...exclude])(
    "in the cluster settings, %s",
    (_, settings, expected) => {
      expect(answer(prefixed(cluster, settings))).toBe(expected);
    },
  );

  it.each([...include, ...require, ...exclude])(
    "in the index settings, %s",
    (_, settings, expected) => {
      const said = answer({}, prefixed(index, settings));
      expect(said).toBe(expected.replaceAll(cluster, index));
    },
  );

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
