/** Parses the body of a rollover request, with its conditions on age, documents and size. */
import type { JsonObject } from "../../../../common/base/canonical-json.js";
import { parseError, RestError } from "../../../../common/rest/errors.js";
import { durationText, sizeText } from "../../../../common/rest/units.js";
import { anyObject, integerField, parseObject, type Field } from "./object-parser.js";
import { durationMsOf } from "../../../../common/rest/parameters.js";

/** The values that conditions test. Documents and bytes are those of the primaries. */
export interface IndexAmounts {
  readonly ageMs: number;
  readonly docsCount: number;
  readonly bytes: number;
}

interface Condition {
  readonly name: string;
  /** As responses show it, such as `7d`. */
  readonly value: string;
  readonly isMet: (amounts: IndexAmounts) => boolean;
}

interface RolloverBody {
  readonly conditions: readonly Condition[];
  /** Settings, mappings and aliases of the new index. */
  readonly index: JsonObject;
}

/** @throws RestError `x_content_parse_exception` */
export function rolloverBodyOf(body: unknown): RolloverBody {
  const { conditions = {}, ...index } = parsedBody(body) as {
    readonly conditions?: Readonly<Record<string, Condition>>;
  };
  return { conditions: Object.values(conditions), index };
}

function parsedBody(body: unknown): JsonObject {
  try {
    return parseObject("rollover", body ?? {}, {
      conditions: {
        kinds: ["object"],
        parse: (given) => parseObject("conditions", given, conditionFields),
      },
      settings: anyObject,
      mappings: anyObject,
      aliases: anyObject,
    });
  } catch (thrown) {
    // A nested `parse_exception`, as for an invalid `max_size`, becomes the `root_cause`.
    const root = thrown instanceof RestError ? thrown.details.caused_by?.caused_by : undefined;
    if (!(thrown instanceof RestError) || root?.type !== "parse_exception") throw thrown;
    const { statusCode, type, message, details } = thrown;
    const { type: rootType, reason } = root;
    const withRoot = { ...details, root_cause: [{ type: rootType, reason }] };
    throw new RestError(statusCode, type, message, withRoot);
  }
}

const conditionFields: Readonly<Record<string, Field>> = {
  max_age: {
    kinds: ["text"],
    parse: (given): Condition => {
      const ms = durationMsOf({ max_age: String(given) }, "max_age") ?? 0;
      return { name: "max_age", value: durationText(ms), isMet: ({ ageMs }) => ageMs >= ms };
    },
  },
  max_docs: {
    kinds: integerField.kinds,
    parse: (given): Condition => {
      const count = Number(integerField.parse(given));
      return {
        name: "max_docs",
        value: String(count),
        isMet: ({ docsCount }) => docsCount >= count,
      };
    },
  },
  max_size: {
    kinds: ["text"],
    parse: (given): Condition => {
      const size = bytesOf(String(given));
      return { name: "max_size", value: sizeText(size), isMet: ({ bytes }) => bytes >= size };
    },
  },
};

function bytesOf(given: string): number {
  const [, count, unit = ""] = /^\s*(\d{1,15})\s*([kmgtp]?)b?\s*$/.exec(given.toLowerCase()) ?? [];
  const bytes = Number(count) * 1024 ** " kmgtp".indexOf(unit || " ");
  if (count !== undefined && /b|[kmgtp]|^\s*0\s*$/i.test(given)) return bytes;
  const reason =
    `failed to parse setting [max_size] with value [${given}] as a size in bytes: use an integer ` +
    "with a unit, such as [5gb]";
  const isNumber = /^\s*[\d.]+\s*[kmgtp]?b?\s*$/i.test(given);
  const cause = { type: "number_format_exception", reason: `[${given}] is not an integer` };
  throw parseError(reason, isNumber ? { caused_by: cause } : {});
}
