/**
 * Commands that need a newer feature version are refused with advice, and do not change the state.
 */
import { describe, expect, it } from "vitest";
import { apply, type Command, featureGateProblem } from "../../../../src/master/state/commands.js";
import { itemsOf } from "../../../../src/master/state/encoding/items.js";
import {
  aliasAdd,
  indexAdopt,
  indexAliases,
  indexCreate,
  tokenSet,
} from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";
import { backing, backingCreate, lifecycleSet } from "../../../support/state/lifecycle-commands.js";
import { indexRestore } from "../../../support/state/snapshot-commands.js";
import { initialState } from "../../../../src/common/model/model.js";

const template = { template: "component", name: "a" } as const;
const lifecycle = {
  policy: "p",
  state: "a",
  revision: 1,
  nextAction: 0,
  enteredAtMs: 1,
  resumedAtMs: 1,
};
const target = { name: "a", expectedUuid: "u", expectedVersion: 1 };
const ofVersion23: Readonly<Record<string, readonly Command[]>> = {
  "a data stream": [
    backingCreate(1),
    indexAdopt("b", ["n1"], backing(1)),
    indexRestore(initialState(), backing(1)),
    { kind: "stream.delete", names: ["a"] },
  ],
  "an index with a lifecycle policy": [
    indexAdopt("b", ["n1"], { lifecycle }),
    indexRestore(initialState(), { lifecycle }),
  ],
  "a lifecycle policy": [
    lifecycleSet({ a: [] }),
    { kind: "lifecyclePolicy.delete", name: "p" },
    { kind: "lifecycle.add", indices: [], policy: "p" },
    { kind: "lifecycle.change", indices: [], policy: "p" },
    { kind: "lifecycle.remove", indices: [] },
    { kind: "lifecycle.retry", indices: [] },
    { kind: "lifecycle.step", epoch: 1, ...target, policyVersion: 1, step: { kind: "delete" } },
  ],
};
const early: readonly (readonly [string, number, string, Command])[] = [
  [
    "migrating the cluster state to Kubernetes storage",
    6,
    "moving the cluster",
    { kind: "cluster.move", to: "kubernetes" },
  ],
  [
    "recording a step of a storage migration",
    11,
    "moving the cluster",
    { kind: "cluster.moveStep", event: { step: "request" } },
  ],
  ["creating an access token", 6, "an access token", tokenSet("ci", "a")],
  ["revoking an access token", 6, "an access token", { kind: "token.delete", name: "ci" }],
  [
    "creating a component template",
    6,
    "a template",
    { kind: "template.set", ...template, body: '{"template":{}}', mustBeNew: false },
  ],
  [
    "deleting a component template",
    6,
    "a template",
    { kind: "template.delete", template: "component", names: ["a"] },
  ],
  ["updating index aliases", 6, "a change of aliases", indexAliases(aliasAdd("a", "x"))],
  [
    "updating an index mapping",
    6,
    "a change of mappings",
    { kind: "index.mappings", name: "a", mapping: "{}" },
  ],
  [
    "creating an index with a JSON mapping",
    6,
    "a mapping in OpenSearch's form",
    indexCreate("b", {}, { mappings: "{}" }),
  ],
  [
    "importing a dangling index",
    6,
    "taking over an index with its documents",
    indexAdopt("b", ["n1"]),
  ],
  [
    "deleting dangling shards",
    6,
    "deleting dangling shards",
    {
      kind: "index.discard",
      name: "b",
      uuid: "u",
      shards: [{ nodeId: "n1", shard: 0, allocationId: "a" }],
    },
  ],
  [
    "force-allocating a primary for a shard that has active copies",
    6,
    "forcing a primary that replaces active copies",
    replacing(),
  ],
  ...Object.entries(ofVersion23).flatMap(([what, commands]) =>
    commands.map((command) => [`${what} in ${command.kind}`, 23, what, command] as const),
  ),
  ["recording a backup", 7, "recording a backup", { kind: "cluster.backedUp", version: 1 }],
  ...[
    indexCreate("b", {}, { mappings: '{"_meta":{"n":1.0}}' }),
    { ...indexAdopt("b", ["n1"]), mappings: '{"_meta":{"n":1.0}}' },
    { kind: "index.mappings", name: "a", mapping: '{"_meta":{"n":1.0}}' } as const,
    {
      ...({ kind: "template.set", ...template } as const),
      ...{ body: '{"template":{},"version":1.0}', mustBeNew: false },
    },
  ].map(
    (command) =>
      [
        `using the JSON number 1.0 in a command of type ${command.kind}`,
        7,
        "the number 1.0",
        command,
      ] as const,
  ),
  [
    "creating an index with a hidden alias",
    ...([6, "an alias with more than a filter"] as const),
    indexCreate("b", {}, { aliases: { x: "" }, aliasOptions: { x: { isHidden: true } } }),
  ],
];

/** A command that members of an older release cannot decode. */
function replacing(): Command {
  const ref = { indexName: "a", indexUuid: "u", shard: 0, expectedShardVersion: 1 };
  const place = { slot: 0, nodeId: "n1", allocationId: "b", acceptDataLoss: true };
  const assignment = { action: "stalePrimary", ...ref, ...place, replacesActive: true } as const;
  const why = { reason: "because", plan: "", origin: "eve" };
  return { kind: "shard.assign", epoch: 0, ...why, assignments: [assignment] };
}

describe("during a rolling upgrade", () => {
  it.each(early)("%s is not yet allowed", (_label, needed, what, command) => {
    const cluster = new StateFixture();
    const featureVersion = needed === 6 ? 1 : needed - 1;
    cluster.ok({ kind: "cluster.init", clusterUuid: "c", clusterName: "c", featureVersion });
    cluster.ok(indexCreate("a"));
    const { message } = cluster.rejects(command, "wrong_state");
    expect(message).toBe(
      `${what} needs feature version ${String(needed)}, and the cluster has ` +
        `${String(featureVersion)}: run \`quidditch-admin upgrade finish\` once every master runs ` +
        "this release",
    );
    expect(featureGateProblem({ featureVersion: needed }, command)).toBeUndefined();
  });

  it("a new index is stored in the previous release's format", () => {
    const cluster = new StateFixture();
    cluster.ok(indexCreate("a", {}, { aliases: { x: "f" } }));
    const textOf = (): string | undefined => new Map(itemsOf(cluster.state)).get("index/a");
    const text = textOf();
    expect(text).toMatch(
      /"mappings":\{\},"aliases":\{"x":"f"\},"state":"open","createdAtMs":\d+\}$/,
    );
    cluster.upgrade();
    expect(textOf()).toBe(text);
  });

  it("a command that only the new release supports leaves the cluster state unchanged", () => {
    const cluster = new StateFixture();
    const context = { nowMs: 1, uuid: "u".repeat(22), epoch: 1 };
    for (const [, , , command] of early) {
      expect(apply(cluster.state, command, context).state).toBe(cluster.state);
    }
  });
});
