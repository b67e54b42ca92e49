/** Templates are stored as sent, tied to their components, and removed all or none. */
import { describe, expect, it } from "vitest";
import {
  outlineOf,
  templateKey,
  type TemplateKind,
} from "../../../../src/common/model/template.js";
import { base, set, upgraded } from "../../../support/state/template-commands.js";

const logs = {
  index_patterns: ["logs-*"],
  composed_of: ["base"],
  priority: 7,
  _meta: { b: 1, a: [] },
};

describe("templates", () => {
  it("a template is stored as sent, with its patterns, priority and components", () => {
    const cluster = upgraded();
    cluster.ok(set("component", "base", base));
    cluster.ok(set("index", "logs", logs));
    const kept = cluster.state.templates.get(templateKey("index", "logs"));
    expect(JSON.parse(kept?.body ?? "")).toEqual(logs);
    const outline = { indexPatterns: ["logs-*"], priority: 7, composedOf: ["base"] };
    expect(kept && outlineOf(kept)).toEqual(outline);
    cluster.unchanged(set("index", "logs", { ...logs, _meta: { a: [], b: 1 } }));
    cluster.rejects(set("index", "logs", logs, true), "invalid_argument");
  });

  it("a legacy template uses its `order` field as its priority", () => {
    const cluster = upgraded();
    cluster.ok(set("legacy", "old", { index_patterns: "a*", order: -3, composed_of: 1 }));
    const kept = cluster.state.templates.get("legacy/old");
    const outline = { indexPatterns: ["a*"], priority: -3, composedOf: [] };
    expect(kept && outlineOf(kept)).toEqual(outline);
  });

  it("an index template can never refer to a missing or deleted component template", () => {
    const cluster = upgraded();
    const early = cluster.rejects(set("index", "logs", logs), "invalid_argument");
    expect(early.message).toContain("component templates [base] that do not exist");
    cluster.ok(set("component", "base", base));
    cluster.ok(set("component", "free", base));
    cluster.ok(set("index", "logs", logs));
    const remove = {
      kind: "template.delete",
      template: "component",
      names: ["free", "base"],
    } as const;
    expect(cluster.rejects(remove, "invalid_argument").message).toContain(
      "in use by index templates [logs]",
    );
    cluster.rejects({ ...remove, names: ["free", "none"] }, "template_not_found");
    cluster.ok({ kind: "template.delete", template: "index", names: ["logs"] });
    cluster.ok(remove);
    expect(cluster.state.templates.size).toBe(0);
  });

  it.each<readonly [string, TemplateKind, string, unknown, string]>([
    ["an index template without index_patterns", "index", "x", {}, "[index_patterns] must be"],
    [
      "an index template with empty index_patterns",
      "index",
      "x",
      { index_patterns: [] },
      "[index_patterns] must be",
    ],
    [
      "a number as an index pattern",
      "index",
      "x",
      { index_patterns: ["a", 1] },
      "[index_patterns] must be",
    ],
    [
      "a number as the `template` section",
      "index",
      "x",
      { index_patterns: ["a"], template: 1 },
      "[template] must be an object",
    ],
    [
      "a negative priority",
      "index",
      "x",
      { index_patterns: ["a"], priority: -1 },
      "[priority] must be",
    ],
    [
      "a composed_of entry that is not a string",
      "index",
      "x",
      { index_patterns: ["a"], composed_of: [{}] },
      "[composed_of] must be",
    ],
    [
      "a string as the order of a legacy template",
      "legacy",
      "x",
      { index_patterns: ["a"], order: "1" },
      "[order] must be",
    ],
    [
      "a component template without a `template` section",
      "component",
      "x",
      {},
      "[template] is missing",
    ],
    ["an array as the body of a template", "component", "x", [], "canonical JSON of an object"],
    ["a template name that starts with _", "component", "_x", base, "must not start with [_]"],
    ["a template name with a slash", "component", "a/b", base, "must not contain [/]"],
    ["an uppercase template name", "component", "X", base, "lowercase; use [x]"],
    ["an empty template name", "component", "", base, "empty"],
  ])("%s is rejected", (...row) => {
    const [, kind, name, body, text] = row;
    const { message } = upgraded().rejects(set(kind, name, body), "invalid_argument");
    expect(message).toContain(text);
  });
});
