/** Passes each value of many sources to a receiver for its path and shape. */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { indexersOf, type Shape, shapeOf } from "./indexers.js";
import { hasMembers, type Mapping } from "./mapping.js";
import type { Scalar } from "./scalars.js";
import { fieldNameLengthMax } from "../limits.js";

export type Receiver = (value: unknown, source: JsonObject) => void;

/** Called for the first value of a path and shape, and again if a source spells the path in another way. */
export type ReceiverOf = (path: string, shape: Shape) => Receiver;

interface Place {
  readonly path: string;
  readonly hasMembers: boolean;
  readonly receivers: Map<Shape, Receiver>;
  /** Null for a member that is skipped. */
  members: Map<string, Place | null> | undefined;
}

export class SourceWalker {
  readonly #mapping: Mapping;
  readonly #receiverOf: ReceiverOf;
  readonly #includes: (path: string) => boolean;
  readonly #root: Place = { path: "", hasMembers: true, receivers: new Map(), members: undefined };
  #source: JsonObject = {};

  /** @param includes Must also be true for the objects around an included path. */
  constructor(
    mapping: Mapping,
    receiverOf: ReceiverOf,
    includes: (path: string) => boolean = () => true,
  ) {
    this.#mapping = mapping;
    this.#receiverOf = receiverOf;
    this.#includes = includes;
  }

  walk(source: JsonObject): void {
    this.#source = source;
    this.#visitMembers(this.#root, source);
  }

  #visitMembers(around: Place, object: JsonObject): void {
    const members = (around.members ??= new Map<string, Place | null>());
    for (const key of Object.keys(object)) {
      let place = members.get(key);
      if (place === undefined) {
        place = this.#placeAt(around === this.#root ? key : `${around.path}.${key}`);
        members.set(key, place);
      }
      if (place !== null) this.#visit(place, object[key]);
    }
  }

  #placeAt(given: string): Place | null {
    if (given.length > fieldNameLengthMax) return null;
    const path = given.toWellFormed();
    if (!this.#includes(path)) return null;
    const field = this.#mapping.fieldAt(path);
    return { path, hasMembers: hasMembers(field), receivers: new Map(), members: undefined };
  }

  #visit(place: Place, value: unknown): void {
    if (Array.isArray(value)) {
      for (const element of value) this.#visit(place, element);
    } else if (isJsonObject(value)) {
      this.#send(place, place.hasMembers ? "object" : "whole", value);
      if (place.hasMembers) this.#visitMembers(place, value);
    } else {
      this.#send(place, shapeOf(value as Scalar | null), value);
    }
  }

  #send({ path, receivers }: Place, shape: Shape, value: unknown): void {
    let receiver = receivers.get(shape);
    if (receiver === undefined) {
      receiver = this.#receiverOf(path, shape);
      receivers.set(shape, receiver);
    }
    receiver(value, this.#source);
  }
}

/** Returns a function that lists the fields that ignore a value of a source. */
export function ignoredFieldsFinder(mapping: Mapping): (source: JsonObject) => string[] {
  const names = new Set<string>();
  const receiverOf: ReceiverOf = (path, shape) => {
    const listing = indexersOf(mapping, path, shape).filter(({ listsMisfits }) => listsMisfits);
    return (value, source) => {
      for (const { column, convert } of listing) {
        if (convert(value, source) === undefined) names.add(column.name);
      }
    };
  };
  const walker = new SourceWalker(
    mapping,
    receiverOf,
    (path) => mapping.hasCustomAnalyzers || mapping.fieldAt(path).is !== "unmapped",
  );
  return (source) => {
    names.clear();
    walker.walk(source);
    return [...names].sort();
  };
}
