/** The options `version` and `version_type` of a write. Each function throws a RestError. */
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { illegalArgument, invalidRequest, type RestError } from "../../../common/rest/errors.js";
import type { ExternalVersion, Operation } from "../../library/documents.js";
import { preview } from "../../search/request-error.js";
import { wordOf } from "../requests/options.js";

export const versionKeys: readonly string[] = ["version", "version_type"];

/** OpenSearch's numbers for "any version" and "only a new document", which some clients send. */
const neutralVersions = ["-3", "-4"];

/** Returns undefined for internal versions. */
export function versionTypeOf(given: unknown): ExternalVersion["type"] | undefined {
  const types = ["internal", "external", "external_gt", "external_gte"] as const;
  const type = wordOf("version_type", given, types) ?? "internal";
  if (type === "internal") return undefined;
  return type === "external_gt" ? "external" : type;
}

export function versionOf(
  { action, hasNewId }: Pick<Operation, "action" | "hasNewId">,
  options: JsonObject,
): Pick<Operation, "version"> | undefined {
  const type = versionTypeOf(options["version_type"]);
  const text = options["version"] === undefined ? undefined : preview(options["version"]);
  if (type === undefined && (text === undefined || isNeutral(text, action))) return undefined;
  if (type === undefined || action === "update" || action === "upsert") throw internalError(type);
  if (hasNewId === true)
    throw invalidRequest("an id must be provided if version type or value are set");
  if (action === "create") throw createVersionError();
  if (preview(options["if_seq_no"] ?? -2) !== "-2")
    throw invalidRequest("compare and write operations can not use versioning");
  return { version: { type, value: valueOf(text, type) } };
}

export function createVersionError(): RestError {
  return invalidRequest("create operations only support internal versioning. use index instead");
}

function isNeutral(text: string, action: Operation["action"]): boolean {
  return neutralVersions.slice(0, action === "create" ? 2 : 1).includes(text);
}

function internalError(type: string | undefined): RestError {
  const problem =
    type === undefined
      ? "internal versioning can not be used for optimistic concurrency control"
      : "an update cannot have an external version";
  return invalidRequest(`${problem}. Please use \`if_seq_no\` and \`if_primary_term\` instead`);
}

function valueOf(text: string | undefined, type: string): number {
  if (text === undefined) throw invalidRequest(`[version_type: ${type}] needs a [version]`);
  if (/^\d+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  const reason = `[version] must be a whole number from 0 to ${Number.MAX_SAFE_INTEGER}, but is [${text}]`;
  throw /^-\d+$/.test(text) ? invalidRequest(reason) : illegalArgument(reason);
}
