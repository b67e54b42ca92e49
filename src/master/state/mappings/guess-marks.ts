/**
 * A field that a data node has added to a mapping has the mark `meta.guessed`. A client can replace
 * such a field. The state machine uses this file, so a changed rule needs a feature version
 * (versions.ts).
 *
 * The mark is part of the mapping, so records on nodes, backups and adoptions keep it.
 */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { entriesOf, keysOf, objectOf, objectSteps } from "../../../common/base/large-json.js";
import { ownValue } from "../../../common/base/own-value.js";
import { runToEnd, type Steps } from "../../../common/base/steps.js";
import type { Mappings } from "../../../common/model/model.js";
import {
  isGroup,
  mappingText,
  multiFieldsOf,
  propertiesOf,
  toMappingTree,
  typeOf,
} from "./mapping.js";

/** `mixed` means that a value does not fit the guessed type. */
type GuessMark = "true" | "mixed";

export function markOf({ meta }: JsonObject): GuessMark | undefined {
  const mark = isJsonObject(meta) ? meta["guessed"] : undefined;
  return mark === "true" || mark === "mixed" ? mark : undefined;
}

/** Undefined removes the mark. */
export function withMark(field: JsonObject, mark: GuessMark | undefined): JsonObject {
  if (markOf(field) === mark) return field;
  const others = isJsonObject(field["meta"]) ? without(field["meta"], "guessed") : {};
  if (mark !== undefined) return { ...field, meta: { ...others, guessed: mark } };
  return keysOf(others).length === 0 ? without(field, "meta") : { ...field, meta: others };
}

/** A fast test on the text. It is never false for a mapping with a mark. */
export function mayHaveGuesses(mappings: Mappings): boolean {
  return typeof mappings === "string" && mappings.includes('"guessed":"');
}

/** Keeps a guessed object only if it contains a declared field. */
export function withoutGuesses(group: JsonObject): Steps<JsonObject> {
  return mapFields(group, declaredPart);
}

export function declaredMappings(mappings: Mappings): Mappings {
  if (!mayHaveGuesses(mappings)) return mappings;
  return mappingText(runToEnd(withoutGuesses(toMappingTree(mappings)))) ?? mappings;
}

function* declaredPart(field: JsonObject): Steps<JsonObject | undefined> {
  const rest = yield* withoutGuesses(field);
  if (markOf(field) === undefined) return rest;
  return keysOf(propertiesOf(rest)).length === 0 ? undefined : withMark(rest, undefined);
}

/** Removes the guesses from `existing` that could conflict with `added` in a merge. */
export function withoutReplacedGuesses(existing: JsonObject, added: JsonObject): Steps<JsonObject> {
  return mapFields(existing, function* (old, name) {
    const field = ownValue(propertiesOf(added), name);
    if (field === undefined) return old;
    if (markOf(old) === undefined) return yield* withoutReplacedGuesses(old, field);
    const keepsChildren =
      isGroup(old) &&
      typeOf(old) === typeOf(field) &&
      fixedObjectKeys.every((key) => old[key] === field[key]);
    if (!keepsChildren) return yield* declaredPart(old);
    return withMark(
      yield* withoutReplacedGuesses(old, field),
      becomesStrict(old, field) ? undefined : markOf(old),
    );
  });
}

const fixedObjectKeys = ["enabled", "include_in_parent", "include_in_root"];

/**
 * Returns the two mappings to merge for a request of a client. A field whose guessed type the
 * request repeats keeps its mark and its multi-fields. A declared field never gets a mark.
 */
export function* replacingGuesses(
  existing: JsonObject,
  added: JsonObject,
): Steps<readonly [existing: JsonObject, added: JsonObject]> {
  return [yield* withoutReplacedGuesses(existing, added), yield* withKeptMarks(existing, added)];
}

function withKeptMarks(existing: JsonObject, added: JsonObject): Steps<JsonObject> {
  return mapFields(added, function* (field, name) {
    const old = ownValue(propertiesOf(existing), name);
    if (old === undefined || typeOf(old) !== typeOf(field)) return field;
    const mark = markOf(old) === "true" ? (markOf(field) ?? "true") : markOf(old);
    const kept = yield* withKeptMarks(old, field);
    const marked = withMark(kept, becomesStrict(old, field) ? undefined : mark);
    if (mark === undefined || old["fields"] === undefined) return marked;
    const fields = { ...propertiesOf(multiFieldsOf(old)), ...propertiesOf(multiFieldsOf(field)) };
    return { ...marked, fields };
  });
}

/** Such a request declares the object, because a guessed one would reject no field. */
function becomesStrict(old: JsonObject, { dynamic }: JsonObject): boolean {
  return typeof dynamic === "string" && dynamic.startsWith("strict") && dynamic !== old["dynamic"];
}

/** Replaces each direct child of a group, and drops those for which `change` returns undefined. */
function* mapFields(
  group: JsonObject,
  change: (field: JsonObject, name: string) => Steps<JsonObject | undefined>,
): Steps<JsonObject> {
  if (group["properties"] === undefined) return group;
  const fields: [string, JsonObject][] = [];
  for (const [name, field] of entriesOf(propertiesOf(group))) {
    const changed = yield* change(field, name);
    if (changed !== undefined) fields.push([name, changed]);
    yield;
  }
  return { ...group, properties: yield* objectSteps(fields) };
}

function without(object: JsonObject, key: string): JsonObject {
  return objectOf([...entriesOf(object)].filter(([name]) => name !== key));
}
