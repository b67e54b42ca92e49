/** Generates request bodies from the schema of a route: each large value at each position. */
import { encodedWhole, type DataFormat } from "../../../src/master/api/rest/response-format.js";
import type { Schema } from "../../../src/master/api/rest/schema.js";
import { yamlBodyBytesMax } from "../../../src/master/api/limits.js";
import { EncodedBody } from "./input.js";
import { bodyBytes, dataNodeName, scratch, scratchAlias } from "./large-state.js";
import { itemsWithin, valueShapes, type ShapeName } from "./shapes.js";

export interface NamedBody {
  readonly name: string;
  readonly body: () => EncodedBody;
}

/** A position in a body. */
interface Slot {
  readonly path: string;
  readonly schema: Schema;
  /** Returns a body that has `value` at this position. */
  readonly bodyWith: (value: unknown) => unknown;
}

const samples: Readonly<Record<string, unknown>> = {
  index: scratch,
  alias: scratchAlias,
  index_patterns: [`${scratch}-*`],
  node: dataNodeName(0),
};

/** Returns a small value of the schema, with its required members and the names of its subject. */
export function sampleOf(schema: Schema): unknown {
  if (schema["type"] === "array") return [];
  if (schema["type"] === "string") return scratch;
  if (schema["type"] === "boolean") return false;
  if (schema["type"] !== "object") return 0;
  const required = (schema["required"] ?? []) as readonly string[];
  const members = membersOf(schema).filter(([name]) => required.includes(name) || name in samples);
  return Object.fromEntries(members.map(([name, one]) => [name, samples[name] ?? sampleOf(one)]));
}

function membersOf(schema: Schema): readonly (readonly [string, Schema])[] {
  return Object.entries((schema["properties"] ?? {}) as Readonly<Record<string, Schema>>);
}

function* slotsOf(slot: Slot): Generator<Slot, undefined> {
  const { path, schema, bodyWith } = slot;
  yield slot;
  for (const [name, member] of membersOf(schema)) {
    const around = (value: unknown): unknown =>
      bodyWith({ ...(sampleOf(schema) as object), [name]: value });
    yield* slotsOf({ path: `${path}.${name}`, schema: member, bodyWith: around });
  }
  const { items, additionalProperties: values } = schema as Readonly<Record<string, Schema>>;
  if (items?.["type"] === "object") {
    yield* slotsOf({ path: `${path}[]`, schema: items, bodyWith: (value) => bodyWith([value]) });
  }
  if (values !== undefined) {
    yield* slotsOf({ path: `${path}.*`, schema: values, bodyWith: (a) => bodyWith({ a }) });
  }
  return undefined;
}

function shapesFor(schema: Schema): readonly ShapeName[] {
  if (schema["type"] === "array") return ["many items", "many texts"];
  if (schema["type"] === "string") return ["long text", "long list in a text"];
  if (schema["type"] !== "object") return ["many keys"];
  if (membersOf(schema).length > 0) return ["many keys"];
  return ["many keys", "many objects", "dotted key", "deep nesting"];
}

const shapeTexts = new Map<ShapeName, string>();

function jsonBodyWith({ bodyWith }: Slot, valueText: string): EncodedBody {
  const text = JSON.stringify(bodyWith("VALUE")).replace('"VALUE"', () => valueText);
  return new EncodedBody("json", Buffer.from(text));
}

export function* bodiesOf(schema: Schema): Generator<NamedBody, undefined> {
  for (const slot of slotsOf({ path: "body", schema, bodyWith: (value) => value })) {
    for (const shape of shapesFor(slot.schema)) {
      const body = (): EncodedBody => {
        const text = shapeTexts.get(shape) ?? JSON.stringify(valueShapes[shape](bodyBytes));
        shapeTexts.set(shape, text);
        return jsonBodyWith(slot, text);
      };
      yield { name: `${slot.path}: ${shape}`, body };
    }
    const items = slot.schema["items"] as Schema | undefined;
    for (const [name, member] of membersOf(items ?? {})) {
      const item = { [name]: sampleOf(member) };
      const body = (): EncodedBody =>
        jsonBodyWith(slot, JSON.stringify(itemsWithin(bodyBytes, () => item)));
      yield { name: `${slot.path}: many times ${name}`, body };
    }
  }
  return undefined;
}

/** Share of the size limit that a value may have as JSON, so that it also fits in the format. */
const formatBytes: Readonly<Record<DataFormat, number>> = {
  json: bodyBytes,
  yaml: yamlBodyBytesMax - 100,
  cbor: bodyBytes,
  smile: bodyBytes * 0.9,
};

const rawTexts: Readonly<Record<string, (bytes: number) => string>> = {
  "only opening brackets": (bytes) => "[".repeat(bytes),
  "many decimals": (bytes) => `[${"1.0,".repeat(bytes / 4 - 1)}1]`,
  "long number": (bytes) => `[${"1".repeat(bytes - 2)}]`,
  "many escapes": (bytes) => `["${"\\n".repeat(bytes / 2 - 2)}"]`,
  "error at the end": (bytes) => `[${"{},".repeat(bytes / 3 - 1)}?`,
};

function cached(name: string, build: () => EncodedBody): NamedBody {
  let known: EncodedBody | undefined;
  return { name, body: () => (known ??= build()) };
}

/** Whole bodies in each format, which depend on no schema. YAML accepts the syntax of JSON. */
export const formatBodies: readonly NamedBody[] = (
  Object.entries(formatBytes) as [DataFormat, number][]
).flatMap(([format, bytes]) => {
  const isText = format === "json" || format === "yaml";
  const values = Object.entries(valueShapes).map(([name, shape]) =>
    cached(`${format}: ${name}`, () => {
      const value = shape(Math.floor(bytes));
      const encoded = isText
        ? Buffer.from(JSON.stringify(value))
        : encodedWhole(value, format, false);
      return new EncodedBody(format, encoded);
    }),
  );
  const texts = Object.entries(isText ? rawTexts : {}).map(([name, text]) =>
    cached(`${format}: ${name}`, () => new EncodedBody(format, Buffer.from(text(bytes)))),
  );
  return [...values, ...texts];
});
