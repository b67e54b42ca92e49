/** Parses and checks the mappings in requests, with the error types and messages of OpenSearch. */
import { isJsonObject } from "../../base/canonical-json.js";
import { MasterError } from "../../base/errors.js";
import { aliasProblem, fieldAt, parseMapping } from "../../state/requested-mapping.js";
import { requireDefined, requireWithinLimits } from "../../state/mapping-references.js";
import { type MappingTree, toMappingTree } from "../../state/mapping.js";
import type { ClusterState } from "../../state/model.js";
import { listOf } from "../../state/setting-values.js";
import { RestError } from "./errors.js";

/**
 * Returns the mapping as JSON text, for a command of the state machine.
 *
 * @throws RestError for an invalid mapping
 */
export function mappingOf(given: unknown): string {
  if (isJsonObject(given) && isJsonObject(given["_doc"]) && Object.keys(given).length === 1) {
    const text = "The mapping definition cannot be nested under a type [_doc]; remove that level";
    throw new MasterError("invalid_argument", text, { field: "mappings" });
  }
  return withRestErrors(() => parseMapping(given));
}

/**
 * Like {@link mappingOf}, for a new index. References to analyzers and fields are checked only if
 * the cluster has no templates, because a template can define them.
 */
export function newMappingOf(
  given: unknown,
  settings: Readonly<Record<string, string>>,
  { templates }: Pick<ClusterState, "templates">,
): string {
  const text = withMappingErrorAsCause(() => {
    const mapping = mappingOf(given);
    if (templates.size === 0) requireValidReferences(toMappingTree(mapping), settings);
    return mapping;
  });
  const mapping = toMappingTree(text);
  withRestErrors(() => {
    requireWithinLimits(mapping, settings);
  });
  const sortFields = templates.size === 0 ? listOf(settings["index.sort.field"] ?? "") : [];
  const missing = sortFields.find((name) => fieldAt(mapping, name.split(".")) === undefined);
  if (missing === undefined) return text;
  throw new MasterError("invalid_argument", `unknown index sort field:[${missing}]`);
}

function requireValidReferences(
  mapping: MappingTree,
  settings: Readonly<Record<string, string>>,
): void {
  withRestErrors(() => {
    requireDefined(mapping, settings);
  });
  const problem = aliasProblem(mapping, mapping);
  if (problem !== undefined) throw mapperParsingError(problem);
}

export function withRestErrors<T>(check: () => T): T {
  try {
    return check();
  } catch (thrown) {
    throw thrown instanceof MasterError ? toRestError(thrown) : thrown;
  }
}

function withMappingErrorAsCause(parse: () => string): string {
  try {
    return parse();
  } catch (thrown) {
    if (!(thrown instanceof RestError)) throw thrown;
    const { type, message: reason, details } = thrown;
    const { caused_by: inner } = details;
    const cause = { type, reason, ...(inner === undefined ? {} : { caused_by: inner }) };
    const text = `Failed to parse mapping [_doc]: ${reason}`;
    throw new RestError(400, "mapper_parsing_exception", text, { caused_by: cause });
  }
}

export function mapperParsingError(reason: string): RestError {
  return new RestError(400, "mapper_parsing_exception", reason);
}

/** Each line of `details.cause` becomes a `caused_by`, nested in that of the previous line. */
function toRestError({ message, details }: MasterError): RestError {
  const { type = "mapper_parsing_exception", cause = "" } = details;
  const reasons = String(cause).split("\n");
  const causedBy = reasons.reduceRight<Cause | undefined>(
    (inner, reason) => ({
      type: "illegal_argument_exception",
      reason,
      ...(inner === undefined ? {} : { caused_by: inner }),
    }),
    undefined,
  );
  const more = cause === "" || causedBy === undefined ? {} : { caused_by: causedBy };
  return new RestError(400, String(type), message, more);
}

interface Cause {
  readonly [name: string]: unknown;
  readonly type: string;
  readonly reason: string;
  readonly caused_by?: Cause;
}
