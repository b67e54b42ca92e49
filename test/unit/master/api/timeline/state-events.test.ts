/** Tests the texts of unusual changes of nodes and indices. */
import { expect, it } from "vitest";

import { eventsOfDelta } from "../../../../../src/master/api/timeline/state-events.js";
import type { Command } from "../../../../../src/master/state/commands.js";
import type { IndexSettings } from "../../../../../src/common/model/model.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import { indexAdopt, indexCreate, nodeRegister } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

/** Returns the texts of the events of the last command. */
function textsOf(...commands: readonly Command[]): string[] {
  const fixture = StateFixture.withNodes(1);
  fixture.ok({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
  let texts: string[] = [];
  for (const command of commands) {
    const before = fixture.state;
    const { state: after, changes } = fixture.apply(command);
    texts = [...eventsOfDelta({ before, after, changes }, 1)].map(({ text }) => text);
  }
  return texts;
}

function textsOfSettings(from: Partial<IndexSettings>, to: Partial<IndexSettings>): string[] {
  const fixture = StateFixture.withNodes(1);
  fixture.ok(indexCreate("logs"));
  const { state } = fixture;
  const [before, after] = [from, to].map((changed) => {
    const index = state.indices.get("logs");
    return index && { ...index, settings: { ...index.settings, ...changed } };
  });
  const changes = [{ kind: "index", name: "logs", before, after }] as const;
  return [...eventsOfDelta({ before: state, after: state, changes }, 1)].map(({ text }) => text);
}

it("the timeline shows that an imported dangling index was created from existing files", () => {
  expect(textsOf(indexAdopt("logs", ["n1"]))).toEqual([
    "was created with 1 shard, from adopted files",
  ]);
});

it("the timeline shows an unregistered coordination node as 'left' instead of 'stopped'", () => {
  const register = nodeRegister("c1", { nodeType: "coordination" });
  expect(textsOf(register, { kind: "node.unregister", nodeId: "c1" })).toEqual(["left"]);
});

it("the timeline shows a change to the rules that assign an index to a storage tier", () => {
  const tiering = { defaultTier: "hot", tierRules: { "30d": "cold" } };
  expect(textsOfSettings({}, { tiering })).toEqual([
    "changed tier rule 30d from its default to cold",
  ]);
});

it("the timeline truncates a setting's long old value so that the new value stays visible", () => {
  const [text] = textsOfSettings({ custom: { a: "x".repeat(9_000) } }, { custom: { a: "new" } });
  expect(text).toMatch(/^changed a from x{1,200}… to new$/);
});
