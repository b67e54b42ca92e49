/** Checks the fields by which an index is sorted, with the errors of OpenSearch. */
import type { JsonObject } from "../../../../common/base/canonical-json.js";
import { isGroup, typeOf } from "../../../state/mappings/mapping.js";
import { illegalArgument, RestError } from "../../../../common/rest/errors.js";

const withoutDocValuesByDefault = ["binary", "completion", "match_only_text", "text", "wildcard"];

/** Accepts the types of plugins, whose rules are unknown. @throws RestError */
export function requireSortable(path: string, field: JsonObject): void {
  const type = typeOf(field);
  const advice = "use a keyword, number or date field with doc values";
  if (isGroup(field)) throw illegalArgument(`unknown index sort field:[${path}]; ${advice}`);
  if (field["fielddata"] === true || type === "geo_point" || type.endsWith("_range")) {
    throw illegalArgument(`invalid index sort field:[${path}]; ${advice}`);
  }
  const { doc_values: hasDocValues = !withoutDocValuesByDefault.includes(type) } = field;
  if (hasDocValues !== false) return;
  const cause = { type: "illegal_argument_exception", reason: `[${path}] has no doc values` };
  const text = `docvalues not found for index sort field:[${path}]; ${advice}`;
  throw new RestError(400, cause.type, text, { caused_by: cause });
}
