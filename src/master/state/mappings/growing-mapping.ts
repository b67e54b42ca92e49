/**
 * Adds guessed fields to a mapping, within the limits of its index. The state machine uses this
 * file, so a changed rule needs a feature version (versions.ts).
 */
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { parseJson } from "../../../common/base/exact-number.js";
import { entriesOf, objectSteps } from "../../../common/base/large-json.js";
import type { Steps } from "../../../common/base/steps.js";
import { mappingJsonOf } from "../encoding/stored-index.js";
import { limits } from "../../../common/model/limits.js";
import type { IndexMetadata } from "../../../common/model/model.js";
import { markOf, withMark } from "./guess-marks.js";
import { allFields } from "./mapping-references.js";
import { isGroup, mappingTreeSteps, propertiesOf, typeOf } from "./mapping.js";

export interface Guess {
  /** The full name, with dots. */
  readonly name: string;
  /** Canonical JSON of the field. If it is empty, the guess can only mark an existing field. */
  readonly mapping: string;
  readonly isMixed: boolean;
}

interface Branch {
  field: JsonObject;
  /** Replaces the `properties` of `field`, once a guess has read them. */
  children?: Map<string, Branch>;
}

/** OpenSearch's defaults of `index.mapping.*.limit`. */
const defaultLimits = {
  total_fields: 1000,
  depth: 20,
  nested_fields: 50,
  field_name_length: Infinity,
};

/** Upper bound for the characters of the mark, the type and the punctuation of one level. */
const levelLength = 64;

/** Upper bound for the characters that a guess adds to a mapping. */
export function lengthOfGuess({ name, mapping }: Guess): number {
  return JSON.stringify(name).length + mapping.length + levelLength * name.split(".").length;
}

export class GrowingMapping {
  /** Reason why the first skipped guess was not added. */
  problem: string | undefined;
  readonly #root: Branch;
  readonly #settings: Readonly<Record<string, string>>;
  #length: number;
  #fieldsCount = 0;
  #nestedCount = 0;

  private constructor(index: IndexMetadata, tree: JsonObject) {
    this.#root = { field: tree };
    this.#settings = index.settings.custom;
    this.#length = mappingJsonOf(index).length;
  }

  static *of(index: IndexMetadata): Steps<GrowingMapping> {
    const tree = yield* mappingTreeSteps(index.mappings);
    const mapping = new GrowingMapping(index, tree);
    for (const { field } of allFields(tree)) {
      mapping.#fieldsCount += 1;
      if (typeOf(field) === "nested") mapping.#nestedCount += 1;
      yield;
    }
    return mapping;
  }

  get isFull(): boolean {
    return (
      this.#fieldsCount >= Math.min(this.#limit("total_fields"), limits.grownMappingFieldsCountMax)
    );
  }

  /** Returns true if the mapping has changed. */
  add(guess: Guess): boolean {
    const path = guess.name.split(".");
    let parent = this.#root;
    for (const [at, part] of path.entries()) {
      if (!isGroup(parent.field) || parent.field["enabled"] === false) {
        return this.#skip(guess, "its parent is not an enabled object");
      }
      const children = childrenOf(parent);
      // A mapping from gRPC can have names with dots.
      const known = children.get(path.slice(at).join("."));
      if (known !== undefined) return guess.isMixed && this.#markAsMixed(known);
      const child = children.get(part);
      if (child === undefined)
        return guess.mapping !== "" && this.#insert(parent, path.slice(at), guess);
      parent = child;
    }
    return false;
  }

  tree(): Steps<JsonObject> {
    return treeOf(this.#root);
  }

  #markAsMixed(branch: Branch): boolean {
    if (markOf(branch.field) !== "true" || this.#length >= limits.mappingLengthMax) return false;
    branch.field = withMark(branch.field, "mixed");
    this.#length += 1;
    return true;
  }

  #insert(parent: Branch, path: readonly string[], guess: Guess): boolean {
    const field = parseJson(guess.mapping) as JsonObject;
    const fieldsCount = this.#fieldsCount + path.length + [...allFields(field)].length;
    const length = this.#length + lengthOfGuess(guess);
    const isNested = typeOf(field) === "nested";
    const needs = [
      ["total_fields", fieldsCount],
      ["depth", guess.name.split(".").length + Number(isGroup(field))],
      ["nested_fields", isNested ? this.#nestedCount + 1 : 0],
      ["field_name_length", Math.max(...path.map((part) => part.length))],
    ] as const;
    const [exceeded] = needs.find(([name, need]) => need > this.#limit(name)) ?? [];
    if (exceeded !== undefined)
      return this.#skip(guess, `it exceeds [index.mapping.${exceeded}.limit]`);
    if (fieldsCount > limits.grownMappingFieldsCountMax || length > limits.grownMappingLengthMax) {
      return this.#skip(guess, "the mapping has reached its maximum size");
    }
    let branch = parent;
    for (const part of path) {
      const child = { field: withMark({ type: "object" }, "true") };
      childrenOf(branch).set(part, child);
      branch = child;
    }
    branch.field = withMark(field, guess.isMixed ? "mixed" : "true");
    this.#fieldsCount = fieldsCount;
    this.#nestedCount += Number(isNested);
    this.#length = length;
    return true;
  }

  #limit(name: keyof typeof defaultLimits): number {
    const limit = Number(this.#settings[`index.mapping.${name}.limit`]);
    return Number.isNaN(limit) ? defaultLimits[name] : limit;
  }

  #skip({ name }: Guess, why: string): false {
    this.problem ??= `field [${name}]: ${why}`;
    return false;
  }
}

function childrenOf(branch: Branch): Map<string, Branch> {
  branch.children ??= new Map(
    [...entriesOf(propertiesOf(branch.field))].map(([name, field]) => [name, { field }]),
  );
  return branch.children;
}

function* treeOf({ field, children }: Branch): Steps<JsonObject> {
  if (children === undefined || children.size === 0) return field;
  const fields: [string, JsonObject][] = [];
  for (const [name, child] of children) {
    fields.push([name, yield* treeOf(child)]);
    yield;
  }
  return { ...field, properties: yield* objectSteps(fields) };
}
