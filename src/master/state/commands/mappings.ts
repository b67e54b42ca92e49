/**
 * The command that extends the mapping of an index, and the validation of mappings. A mapping is
 * either a record of fields from the gRPC API, or JSON text in OpenSearch's format.
 */
import { assertDefined } from "../../../common/base/assert.js";
import {
  canonicalJson,
  isJsonObject,
  type JsonObject,
} from "../../../common/base/canonical-json.js";
import {
  canonicalMembers,
  joinedMembers,
  parsedMembers,
} from "../../../common/base/canonical-text.js";
import { entriesOf, keysOf } from "../../../common/base/large-json.js";
import { lastResult } from "../../../common/base/last-result.js";
import type { Steps } from "../../../common/base/steps.js";
import { string } from "../../../common/model/codec.js";
import { findIndex, preconditionFields, type Draft, type IndexTarget } from "../draft.js";
import { limits } from "../../../common/model/limits.js";
import {
  mappingText,
  fixedRootKeys,
  propertiesOf,
  mergeSteps,
  toMappingTree,
} from "../mappings/mapping.js";
import type { FieldMapping, Mappings } from "../../../common/model/model.js";
import {
  done,
  isRejection,
  rejected,
  rejection,
  type CommandResult,
  type Rejection,
} from "../outcome.js";
import { changeBlock } from "../settings/protections.js";
import { sharedMappings } from "../encoding/state-size.js";
import { indexTargetProblem, invalid, textProblem, wordProblem } from "../validation.js";
import { exactNumberProblem, introducedBy, isEnabled } from "../versions.js";
import type { CommandTable } from "./definition.js";
import { mayHaveGuesses, replacingGuesses } from "../mappings/guess-marks.js";

/**
 * Adds fields to the mapping of an index, and updates existing fields in the parameters that may
 * change after their creation.
 */
export interface IndexMappings extends IndexTarget {
  readonly kind: "index.mappings";
  /** Canonical JSON in OpenSearch's format. */
  readonly mapping: string;
}

const since = introducedBy("mappings", "a change of mappings");

export const mappingCommands: CommandTable<IndexMappings> = {
  "index.mappings": {
    block: changeBlock,
    codec: { name: string, mapping: string, ...preconditionFields },
    validate: (command) => indexTargetProblem(command) ?? mappingsProblem(command.mapping),
    apply: extendMapping,
    since: (state, command) => since(state) ?? exactNumberProblem(state, command.mapping),
  },
};

/** A changed mapping is stored in OpenSearch's format, even if it originally came over gRPC. */
function* extendMapping(draft: Draft, command: IndexMappings): Steps<CommandResult> {
  const index = findIndex(draft, command);
  if (isRejection(index)) return rejected(index);
  const { name, uuid, mappings } = index;
  const added = membersOf(command.mapping);
  const before = membersOf(mappings);
  yield;
  const hasGuesses =
    isEnabled(draft.before, "guessedFields") && [mappings, command.mapping].some(mayHaveGuesses);
  const result = yield* mergedText(before, added, name, hasGuesses);
  yield;
  if (isRejection(result)) return rejected(result);
  const { text } = result;
  const limit = limits.mappingLengthMax;
  if (text === undefined || text.length > limit) {
    const problem = `the mapping of index [${name}] would have more than ${String(limit)} characters`;
    return rejected(rejection("limit_exceeded", problem, { index: name, limit }));
  }
  if (text !== joinedMembers(before)) {
    draft.setMetadata(name, { mappings: sharedMappings(draft.before, text) });
  }
  return done(uuid);
}

/** The canonical JSON of each member of a mapping. */
type Members = ReadonlyMap<string, string>;

/** `text` is undefined if the merged mapping is nested too deeply. */
type MergedText = { readonly text: string | undefined } | Rejection;

/**
 * Parses only the members and top-level fields that the merge reads, and copies the text of all
 * others.
 */
function* mergedText(
  was: Members,
  is: Members,
  index: string,
  hasGuesses: boolean,
): Steps<MergedText> {
  const [oldText, newText] = [was.get("properties"), is.get("properties")];
  const mergesFields = oldText !== undefined && newText !== undefined && oldText !== newText;
  const fields = new Map(mergesFields ? canonicalMembers(oldText, limits.jsonDepthMax) : []);
  yield;
  const added = parsedMembers(is, mergesFields ? [...fixedRootKeys, "properties"] : fixedRootKeys);
  const properties = parsedMembers(fields, keysOf(propertiesOf(added)));
  const existing = { ...parsedMembers(was, fixedRootKeys), properties };
  const [below, above] = hasGuesses ? yield* replacingGuesses(existing, added) : [existing, added];
  const result = yield* mergeSteps(below, above);
  if ("problem" in result) return rejection("invalid_argument", result.problem, { index });
  const members = new Map([...was, ...is]);
  if (!mergesFields) return { text: joinedMembers(members) };
  for (const [name, field] of entriesOf(propertiesOf(result.merged))) {
    yield;
    const text = canonicalJson(field, limits.jsonDepthMax - 2);
    if (text === undefined) return { text };
    fields.set(name, text);
  }
  const text = joinedMembers(fields);
  members.set("properties", text);
  // Both mappings are valid, so only the number of fields can exceed a limit.
  const isFew = objectsCountMax(text) <= limits.mappingFieldsCountMax + 1;
  yield;
  const why = isFew ? undefined : mappingTreeProblem(parsedMembers(members, ["properties"]));
  return why ?? { text: joinedMembers(members) };
}

/** An upper bound for the number of objects in a JSON text. */
function objectsCountMax(text: string): number {
  let count = 0;
  for (let at = text.indexOf("{"); at >= 0; at = text.indexOf("{", at + 1)) count += 1;
  return count;
}

function membersOf(mappings: Mappings): Members {
  const split = (text = ""): Members | undefined => canonicalMembers(text, limits.jsonDepthMax);
  const stored = typeof mappings === "string" ? split(mappings) : undefined;
  return assertDefined(
    stored ?? split(mappingText(toMappingTree(mappings))),
    "a mapping is an object",
  );
}

/** Number of further fields that the validation accepts, shared by all nesting levels. */
interface Budget {
  fieldsLeft: number;
}

const lastProblem = lastResult<Rejection | undefined>();

export function mappingsProblem(mappings: Mappings): Rejection | undefined {
  return lastProblem([mappings], () =>
    typeof mappings === "string"
      ? mappingTextProblem(mappings)
      : grpcFieldsProblem(mappings, 1, { fieldsLeft: limits.mappingFieldsCountMax }),
  );
}

function mappingTextProblem(text: string): Rejection | undefined {
  const members =
    text.length <= limits.mappingLengthMax
      ? canonicalMembers(text, limits.jsonDepthMax)
      : undefined;
  if (members === undefined) {
    const max = `${String(limits.mappingLengthMax)} characters`;
    return invalid("mappings", `must be canonical JSON of an object, of at most ${max}`);
  }
  // The digits of numbers do not matter here, so the faster parser is enough.
  const fields = members.get("properties");
  return mappingTreeProblem(fields === undefined ? {} : { properties: JSON.parse(fields) });
}

function mappingTreeProblem(tree: JsonObject): Rejection | undefined {
  return jsonFieldsProblem(tree["properties"], 1, { fieldsLeft: limits.mappingFieldsCountMax });
}

function grpcFieldsProblem(
  fields: Readonly<Record<string, FieldMapping>>,
  depth: number,
  budget: Budget,
): Rejection | undefined {
  const problem = levelProblem(fields, depth, budget);
  if (problem !== undefined) return problem;
  for (const name of keysOf(fields)) {
    const { type, analyzer, properties } = assertDefined(fields[name], "the name is a key");
    const wrong =
      nameProblem(name) ??
      textProblem(`type of field [${name}]`, type, limits.wordLengthMax) ??
      textProblem(`analyzer of field [${name}]`, analyzer, limits.wordLengthMax) ??
      grpcFieldsProblem(properties, depth + 1, budget);
    if (wrong !== undefined) return wrong;
  }
  return undefined;
}

function jsonFieldsProblem(fields: unknown, depth: number, budget: Budget): Rejection | undefined {
  if (fields === undefined) return undefined;
  if (!isJsonObject(fields))
    return invalid("mappings", "must list fields in an object, keyed by name");
  const problem = levelProblem(fields, depth, budget);
  if (problem !== undefined) return problem;
  for (const name of keysOf(fields)) {
    const wrong = nameProblem(name) ?? jsonFieldProblem(name, fields[name], depth, budget);
    if (wrong !== undefined) return wrong;
  }
  return undefined;
}

function jsonFieldProblem(
  name: string,
  field: unknown,
  depth: number,
  budget: Budget,
): Rejection | undefined {
  const where = `field [${name}]`;
  if (!isJsonObject(field)) return invalid(where, "must be an object with a type");
  const { type = "object", properties, fields } = field;
  if (typeof type !== "string") return invalid(`type of ${where}`, "must be a string");
  return (
    wordProblem(`type of ${where}`, type, limits.wordLengthMax) ??
    jsonFieldsProblem(properties, depth + 1, budget) ??
    jsonFieldsProblem(fields, depth + 1, budget)
  );
}

function levelProblem(fields: object, depth: number, budget: Budget): Rejection | undefined {
  const count = keysOf(fields).length;
  if (count === 0) return undefined;
  if (depth > limits.mappingDepthMax) {
    const text = `nest too deep; use at most ${String(limits.mappingDepthMax)} levels`;
    return invalid("mappings", text);
  }
  budget.fieldsLeft -= count;
  if (budget.fieldsLeft >= 0) return undefined;
  const max = String(limits.mappingFieldsCountMax);
  return invalid("mappings", `have too many fields; use at most ${max} over all levels`);
}

function nameProblem(name: string): Rejection | undefined {
  if (name === "__proto__") return invalid("mappings", "must not have a field [__proto__]");
  return wordProblem("field name", name, limits.mappingNameLengthMax);
}
