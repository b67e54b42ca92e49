/** `/_mapping`: reads the mappings of indices, and adds fields to them. */
import type { JsonObject } from "../../../../common/base/canonical-json.js";
import { MasterError } from "../../../../common/base/errors.js";
import { entriesOf } from "../../../../common/base/large-json.js";
import { ownValue } from "../../../../common/base/own-value.js";
import type { Steps } from "../../../../common/base/steps.js";
import { textOf } from "../../../state/mappings/field-types.js";
import { aliasProblem } from "../../../state/mappings/requested-mapping.js";
import {
  isGroup,
  mappingTreeSteps,
  mergeSteps,
  propertiesOf,
  typeOf,
  multiFieldsOf,
  type MappingTree,
} from "../../../state/mappings/mapping.js";
import { requireDefined, requireWithinLimits } from "../../../state/mappings/mapping-references.js";
import type { IndexRecord } from "../../../../common/model/model.js";
import { writeOptions } from "../../operations/indices.js";
import { RestError } from "../../../../common/rest/errors.js";
import { selectionParameters } from "../../../../common/rest/index-expressions.js";
import {
  changeEach,
  eachIndexInSteps,
  matcherOf,
  selectedIndices,
  writeIndexNameOf,
} from "../requests/index-selection.js";
import { flagOf } from "../../../../common/rest/parameters.js";
import { mappingOf, mapperParsingError, withRestErrors } from "../requests/requested-mappings.js";
import {
  changeRoute,
  readRoute,
  type ApiRoute,
  type ChangeRequest,
  type HttpDeps,
} from "../../rest/route.js";
import {
  acknowledged,
  described,
  mapOf,
  object,
  open,
  requiredBody,
  responseBody,
  text,
} from "../../rest/schema.js";
import { selectedFields, shownMapping } from "../responses/shown-mappings.js";
import {
  mayHaveGuesses,
  replacingGuesses,
  withoutGuesses,
} from "../../../state/mappings/guess-marks.js";
import { featureWarnings, mappingWarnings } from "../requests/mapping-warnings.js";

export const mappingRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: ["/_mapping", "/_mappings", "/:index/_mapping", "/:index/_mappings"],
    summary: "Mappings of indices",
    parameters: [...selectionParameters, "index"],
    response: responseBody("IndexMappings", mapOf(object({ mappings: open }))),
    respond: async (request) => {
      const indices = await selectedIndices(request, "read", { expand_wildcards: "open" });
      return eachIndexInSteps(indices, function* ({ mappings }) {
        return { mappings: yield* shownMapping(mappings) };
      });
    },
  }),
  readRoute({
    paths: ["/_mapping/field/:fields", "/:index/_mapping/field/:fields"],
    summary: "Mappings of fields",
    parameters: [...selectionParameters, "include_defaults"],
    response: responseBody(
      "FieldMappings",
      mapOf(object({ mappings: mapOf(object({ full_name: text, mapping: open })) })),
    ),
    respond: async (request) => {
      const indices = await selectedIndices(request, "read", { expand_wildcards: "open" });
      const isSelected = matcherOf(request.part("fields"));
      const hasDefaults = flagOf(request.query, "include_defaults");
      const response = eachIndexInSteps(indices, function* ({ mappings }) {
        return { mappings: yield* selectedFields(mappings, isSelected, hasDefaults) };
      });
      return indices.length === 0 ? { ...response, status: 404 } : response;
    },
  }),
  changeRoute({
    methods: ["PUT", "POST"],
    paths: ["/:index/_mapping", "/:index/_mappings"],
    operation: "UpdateIndexSettings",
    summary: "Add fields to mappings",
    parameters: [...selectionParameters, "write_index_only"],
    body: requiredBody(object({ "properties?": described(mapOf(open), "Fields by name") })),
    response: acknowledged,
    respond: addFields,
  }),
];

async function addFields(change: ChangeRequest, deps: HttpDeps): Promise<unknown> {
  const mapping = await change.slicer.runAll(mappingOf(change.body));
  const added = await change.slicer.runAll(mappingTreeSteps(mapping));
  const view = await change.read();
  const isWriteIndexOnly = flagOf(change.query, "write_index_only");
  const names = change.part("index").split(",");
  const expression = names.map((name) =>
    isWriteIndexOnly ? writeIndexNameOf(name, view.state) : name,
  );
  const part = (): string => expression.join(",");
  const defaults = { allow_no_indices: "false" };
  const indices = await selectedIndices({ ...change, view, part }, "write", defaults);
  // The changes of all indices are validated before any index is changed.
  for (const index of indices) {
    await change.slicer.runAll(requireMergeable(index, added));
    const changed = { name: index.name, mapping: added, settings: index.settings.custom };
    change.warn(await change.slicer.runAll(featureWarnings(changed, view.state, index)));
    change.warn(await change.slicer.runAll(mappingWarnings(added, view.state, index)));
  }
  await changeEach(indices, deps.clock, ({ name, uuid: expectedUuid }) => {
    const command = { kind: "index.mappings", name, mapping, expectedUuid } as const;
    return deps.writer.write(command, writeOptions(change.context));
  });
  return { acknowledged: true };
}

function* requireMergeable({ mappings, settings }: IndexRecord, given: MappingTree): Steps<void> {
  const stored = yield* mappingTreeSteps(mappings);
  const hasGuesses = mayHaveGuesses(mappings);
  const [existing, added] = hasGuesses ? yield* replacingGuesses(stored, given) : [stored, given];
  yield* requireSameObjects(existing, added, "");
  requireSameSource(existing, added);
  const result = yield* mergeSteps(existing, added);
  if ("problem" in result) throw new MasterError("invalid_argument", result.problem);
  // A replaced guess can be the target of an older alias.
  const checksAll = hasGuesses && (yield* aliasProblem(stored, stored)) === undefined;
  const problem = yield* aliasProblem(checksAll ? result.merged : added, result.merged);
  if (problem !== undefined) throw mapperParsingError(problem);
  yield* withRestErrors(requireDefined(added, settings.custom));
  const declared = hasGuesses ? yield* withoutGuesses(result.merged) : result.merged;
  yield* withRestErrors(requireWithinLimits(declared, settings.custom));
}

/** Field parameters that cannot change, in addition to those that the state machine checks. */
const fixedFieldParameters = [
  "index_phrases",
  "index_prefixes",
  "locale",
  "null_value",
  "position_increment_gap",
  "preserve_position_increments",
  "preserve_separators",
  "print_format",
];

const typesWithoutDefaultDocValues = ["binary", "wildcard"];

/** Rejects changes of parameters with which existing documents were indexed. */
function requireSameParameters(old: JsonObject, field: JsonObject, name: string): void {
  // A `geo_point` is exempt, because these parameters do not affect how it is stored.
  const fixed = typeOf(old) === "geo_point" ? [] : fixedFieldParameters;
  const isOptIn = typesWithoutDefaultDocValues.includes(typeOf(old));
  const defaults: JsonObject = isOptIn ? { doc_values: false } : {};
  for (const key of [...fixed, ...Object.keys(defaults)]) {
    const [from, to] = [old, field].map((one) => textOf(one[key] ?? defaults[key] ?? null));
    if (from === to) continue;
    const text =
      `Mapper for [${name}] conflicts with existing mapper: ` +
      `Cannot update parameter [${key}] from [${String(from)}] to [${String(to)}]`;
    throw new MasterError("invalid_argument", text);
  }
}

const fixedObjectDefaults = { enabled: true, include_in_parent: false, include_in_root: false };

/**
 * Rejects changes of the `fixedObjectDefaults` of an object field, with status 500 as in
 * OpenSearch, and changes of the `fixedFieldParameters` of any field or multi-field.
 *
 * @throws RestError or MasterError
 */
function* requireSameObjects(existing: JsonObject, added: JsonObject, path: string): Steps<void> {
  const known = propertiesOf(existing);
  for (const [name, field] of entriesOf(propertiesOf(added))) {
    yield;
    const old = ownValue(known, name);
    if (old === undefined || typeOf(old) !== typeOf(field)) continue;
    requireSameParameters(old, field, `${path}${name}`);
    if (!isGroup(old)) {
      yield* requireSameObjects(multiFieldsOf(old), multiFieldsOf(field), `${path}${name}.`);
      continue;
    }
    const [changed] =
      Object.entries(fixedObjectDefaults).find(([key, fallback]) => {
        return field[key] !== undefined && textOf(field[key]) !== textOf(old[key] ?? fallback);
      }) ?? [];
    if (changed !== undefined) {
      const text = `the [${changed}] parameter can't be updated for the object mapping [${path}${name}]`;
      throw new RestError(500, "mapper_exception", text);
    }
    yield* requireSameObjects(old, field, `${path}${name}.`);
  }
}

function requireSameSource(
  { _source: oldSource = {} }: { readonly _source?: JsonObject },
  { _source: newSource }: { readonly _source?: JsonObject },
): void {
  if (newSource === undefined) return;
  for (const key of ["includes", "excludes"]) {
    const [from, to] = [oldSource, newSource].map((source) => JSON.stringify(source[key] ?? []));
    if (from === to) continue;
    const text =
      "Mapper for [_source] conflicts with existing mapper: " +
      `Cannot update parameter [${key}] from ${String(from)} to ${String(to)}`;
    throw new MasterError("invalid_argument", text);
  }
}
