/** `/_cat/templates`: index templates and legacy templates. */
import { ExactNumber, parseJson } from "../../../../common/base/exact-number.js";
import { outlineOf, type Template } from "../../../../common/model/template.js";
import { tableRoute, type Row } from "../responses/cat-table.js";
import type { ApiRoute } from "../../rest/route.js";
import { selectedTemplates } from "./templates.js";

export const catTemplates: ApiRoute = tableRoute({
  paths: ["/_cat/templates", "/_cat/templates/:name"],
  summary: "Index templates",
  columns: [
    "name n: name of the template",
    "index_patterns t: index patterns of the template",
    "order o p: order or priority",
    "version v: version",
    "composed_of c: component templates",
  ],
  find: ({ view: { state }, part }) => {
    const templates = (["legacy", "index"] as const).flatMap((kind) =>
      selectedTemplates(kind, part("name"), state),
    );
    return function* (): Generator<Row, undefined> {
      for (const template of templates) yield templateRow(template);
    };
  },
});

function templateRow(template: Template): Row {
  const { indexPatterns, priority, composedOf } = outlineOf(template);
  const { version, order } = parseJson(template.body) as Readonly<Record<string, unknown>>;
  return {
    name: template.name,
    index_patterns: `[${indexPatterns.join(", ")}]`,
    order: numberOrNull(order) ?? priority,
    version: version instanceof ExactNumber ? version.text : numberOrNull(version),
    composed_of: template.kind === "index" ? `[${composedOf.join(", ")}]` : "",
  };
}

function numberOrNull(value: unknown): number | null {
  return typeof value === "number" ? value : null;
}
