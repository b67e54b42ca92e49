/** The options that name the field of an aggregation, and the type that a shard finds for it. */
import { cachedZone, type TimeZone, timeZoneOf } from "../../../../common/dates/time-zones.js";
import type { Scalar } from "../../fields/scalars.js";
import { formatLengthMax } from "../limits.js";
import type { Options } from "./options.js";

export type ValueKind = "keyword" | "ip" | "long" | "unsigned" | "double" | "date" | "boolean";

export interface FieldType {
  readonly kind: ValueKind;
  readonly isMapped: boolean;
  /** The date format of the mapping. */
  readonly format?: string | undefined;
}

export interface SourceUse {
  /** The supported kinds. An unmapped field has the first one. */
  readonly kinds: readonly [ValueKind, ...ValueKind[]];
  /** True if a number counts as often as a document has it. */
  readonly countsRepeats?: boolean;
}

export interface Source extends SourceUse {
  readonly position: number;
  readonly options: Options;
  readonly name: string;
  readonly missing: Scalar | undefined;
  readonly unmappedType: FieldType;
  readonly format: string | undefined;
  readonly zone: TimeZone | undefined;
}

export const numbers: SourceUse = { kinds: ["double", "long", "unsigned", "date", "boolean"] };
export const dates: SourceUse = { kinds: ["date", ...numbers.kinds] };
export const anyValues: SourceUse = { kinds: ["keyword", "ip", ...numbers.kinds] };
export const sourceKeys: readonly string[] = ["field", "missing", "format", "value_type"];

const kindsOfValueTypes = new Map<string, ValueKind>([
  ["string", "keyword"],
  ["unsigned_long", "unsigned"],
  ...["long", "integer", "short", "byte"].map((type) => [type, "long"] as const),
  ...["double", "float", "number", "numeric"].map((type) => [type, "double"] as const),
  ...(["date", "ip", "boolean"] as const).map((type) => [type, type] as const),
]);

/** Adds the source to the list. @throws RequestError, or MasterError for an unknown time zone */
export function sourceOf(options: Options, sources: Source[], use: SourceUse): Source {
  const name = options.text("field");
  if (name === undefined) {
    throw options.invalid(
      "Required one of fields [field, script], but none were specified. Set [field]",
    );
  }
  const valueType = options.choice("value_type", [...kindsOfValueTypes.keys()]) ?? "";
  const kind = kindsOfValueTypes.get(valueType) ?? use.kinds[0];
  if (!use.kinds.includes(kind)) throw options.invalid(`[value_type] cannot be [${valueType}]`);
  const zone = options.text("time_zone");
  const source = {
    ...use,
    position: sources.length,
    options,
    name,
    missing: options.scalar("missing"),
    unmappedType: { kind, isMapped: false },
    format: formatOptionOf(options),
    zone: zone === undefined ? undefined : cachedZone(timeZoneOf(zone)),
  };
  sources.push(source);
  return source;
}

export function formatOptionOf(options: Options): string | undefined {
  const format = options.text("format");
  if (format === undefined || format.length <= formatLengthMax) return format;
  throw options.invalid(`[format] can have at most ${formatLengthMax} characters`);
}

export function hasNumbers({ kind }: FieldType): boolean {
  return kind !== "keyword" && kind !== "ip";
}

/** Returns the type for the results of several shards. @throws RequestError if there is none */
export function commonTypeOf(source: Source, all: readonly FieldType[]): FieldType {
  const types = all.filter(({ isMapped }) => isMapped || source.missing !== undefined);
  const mapped = types.filter(({ isMapped }) => isMapped);
  const type = mapped.find(({ kind }) => kind === "double") ?? mapped[0] ?? source.unmappedType;
  const other = types.find((one) => (hasNumbers(type) ? !hasNumbers(one) : one.kind !== type.kind));
  if (other === undefined) return type;
  throw source.options.invalid(
    `the field [${source.name}] has the type [${type.kind}] in one shard and [${other.kind}] in ` +
      "another; search the indices separately, or set [value_type] for those without the field",
  );
}
