/** `action.auto_create_index`, which names the indices that a write may create. */
import { globOf } from "../base/glob.js";
import { RestError } from "./errors.js";

export const autoCreationKey = "action.auto_create_index";

/** The setting is `true`, `false`, or a list of patterns in which the first match decides. */
export function requireAutoCreation(name: string, setting = "true"): void {
  if (setting === "true") return;
  const patterns = setting === "false" ? [] : setting.split(",").map((one) => one.trim());
  const match = patterns.find((one) => globOf(one.replace(/^[-+]/, ""))(name));
  if (match !== undefined && !match.startsWith("-")) return;
  const text = `no such index [${name}], and [${autoCreationKey}] is [${setting}]`;
  throw new RestError(404, "index_not_found_exception", text, { index: name, index_uuid: "_na_" });
}
