/** Parses and checks the mappings in requests, with the error types and messages of OpenSearch. */
import { isJsonObject } from "../../../../common/base/canonical-json.js";
import { invalidField, MasterError } from "../../../../common/base/errors.js";
import { keysOf } from "../../../../common/base/large-json.js";
import { type Steps, withConvertedErrors } from "../../../../common/base/steps.js";
import { aliasProblem, parseMapping } from "../../../state/mappings/requested-mapping.js";
import { requireDefined } from "../../../state/mappings/mapping-references.js";
import type { MappingTree } from "../../../state/mappings/mapping.js";
import { RestError, type ErrorCause } from "../../../../common/rest/errors.js";

/**
 * Returns the mapping as JSON text, for a command of the state machine.
 *
 * @throws RestError for an invalid mapping
 */
export function* mappingOf(given: unknown): Steps<string> {
  if (isJsonObject(given) && isJsonObject(given["_doc"]) && keysOf(given).length === 1) {
    const text = "The mapping definition cannot be nested under a type [_doc]; remove that level";
    throw invalidField("mappings", text);
  }
  return yield* withRestErrors(parseMapping(given));
}

/** Like {@link mappingOf}, with the errors for a new index. */
export function newMappingOf(given: unknown): Steps<string> {
  return withMappingErrorAsCause(mappingOf(given));
}

/**
 * Checks the analyzers, normalizers, similarities and fields that `added` names. `all` is the whole
 * mapping, including `added`.
 *
 * @throws RestError
 */
export function* requireValidReferences(
  added: MappingTree,
  all: MappingTree,
  settings: Readonly<Record<string, string>>,
): Steps<void> {
  yield* withMappingErrorAsCause(withRestErrors(requireDefined(added, settings)));
  const problem = yield* aliasProblem(added, all);
  if (problem !== undefined) throw mapperParsingError(problem);
}

export function withRestErrors<T>(check: Steps<T>): Steps<T> {
  return withConvertedErrors(check, (thrown) =>
    thrown instanceof MasterError ? toRestError(thrown) : thrown,
  );
}

export function withMappingErrorAsCause<T>(parse: Steps<T>): Steps<T> {
  return withConvertedErrors(parse, (thrown) => {
    if (!(thrown instanceof RestError)) return thrown;
    const { type, message: reason, details } = thrown;
    const { caused_by: inner } = details;
    const cause = { type, reason, ...(inner === undefined ? {} : { caused_by: inner }) };
    const text = `Failed to parse mapping [_doc]: ${reason}`;
    return new RestError(400, "mapper_parsing_exception", text, { caused_by: cause });
  });
}

export function mapperParsingError(reason: string): RestError {
  return new RestError(400, "mapper_parsing_exception", reason);
}

/** Each line of `details.cause` becomes a `caused_by`, nested in that of the previous line. */
function toRestError({ message, details }: MasterError): RestError {
  const { type = "mapper_parsing_exception", cause = "" } = details;
  const reasons = String(cause).split("\n");
  const causedBy = reasons.reduceRight<ErrorCause | undefined>(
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
