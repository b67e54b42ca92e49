/**
 * Checks values of settings by the rules of OpenSearch. The tables in this folder give each setting
 * a kind: a type, optionally with a range or the allowed words, such as `bool`, `int:1..`,
 * `time:1ms..10s`, `word:all|none`.
 */

import { listOf } from "../../../common/model/setting-values.js";

/** `cause` is the nested error that an OpenSearch error response has in `caused_by`. */
export interface ValueProblem {
  readonly reason: string;
  readonly cause?: ErrorCause;
}

interface ErrorCause {
  readonly [name: string]: unknown;
  readonly type: string;
  readonly reason: string;
  readonly caused_by?: ErrorCause;
}

interface SettingValue {
  readonly key: string;
  readonly text: string;
  readonly range: string;
}

type Check = (given: SettingValue) => ValueProblem | undefined;

const checks: Readonly<Record<string, Check>> = {
  text: ({ key, text }) =>
    /\._(host_|publish_)?ip$/.test(key) ? addressProblem(key, text) : undefined,
  group: () => undefined,
  bool: ({ key, text }) => {
    if (isBoolean(text)) return undefined;
    return {
      reason: `Failed to parse value [${text}] as only [true] or [false] are allowed. Setting: [${key}]`,
    };
  },
  int: (given) => integerProblem(given, 2n ** 31n),
  long: (given) => integerProblem(given, 2n ** 63n),
  float: decimalProblem,
  double: decimalProblem,
  ratio: (given) =>
    isBoolean(given.text) ? undefined : decimalProblem({ ...given, range: "0..1" }),
  time: timeProblem,
  wait: (given) => (given.text === "-1" ? undefined : timeProblem(given)),
  bytes: bytesProblem,
  memory: (given) =>
    /^\d+(\.\d+)?%$/.test(given.text) && Number.parseFloat(given.text) <= 100
      ? undefined
      : bytesProblem(given),
  watermark: (given) => {
    if (/^\d+(\.\d+)?%?$/.test(given.text) && ratioOf(given.text) <= 1) return undefined;
    const problem = bytesProblem(given);
    if (problem?.cause === undefined) return problem;
    const { type, reason } = problem.cause;
    return { ...problem, cause: { type, reason, suppressed: [{ type, reason }] } };
  },
  word: (given) => wordProblem({ ...given, text: given.text.toLowerCase() }),
  exact: wordProblem,
  list: (given) => {
    if (given.range === "") return undefined;
    const problems = listOf(given.text).map((text) => wordProblem({ ...given, text }));
    return problems.find((problem) => problem !== undefined);
  },
  copies: (given) => {
    if (given.text === "all") return undefined;
    return integerProblem({ ...given, range: "0.." }, 2n ** 31n);
  },
  expansion: ({ key, text }) => {
    const [, min, max] = /^(\d+)-(\d+|all)$/.exec(text) ?? [];
    const isRange = min !== undefined && (max === "all" || Number(min) <= Number(max));
    if (isRange || text === "false") return undefined;
    return {
      reason: `failed to parse [${key}] from value: [${text}]; use [0-1], [0-all] or [false]`,
    };
  },
};

export function valueProblem(key: string, kind: string, text: string): ValueProblem | undefined {
  const [name = "", range = ""] = kind.split(":");
  return checks[name]?.({ key, text, range });
}

function addressProblem(key: string, text: string): ValueProblem | undefined {
  const isAddress = (one: string): boolean =>
    one.includes("*") ||
    (/^(\d{1,3}\.){3}\d{1,3}$/.test(one) && one.split(".").every((part) => Number(part) < 256)) ||
    (one.includes(":") && /^[\da-f:.]*$/i.test(one));
  const invalid = listOf(text).find((one) => !isAddress(one));
  return invalid === undefined
    ? undefined
    : {
        reason: `invalid IP address [${invalid}] for [${key}]; use an address, or a wildcard as in [10.0.1.*]`,
      };
}

function isBoolean(text: string): boolean {
  return text === "true" || text === "false";
}

function ratioOf(text: string): number {
  return text.endsWith("%") ? Number.parseFloat(text) / 100 : Number(text);
}

/** Long lists of allowed words, which the tables refer to by name, as in `word:HASH`. */
const wordLists: ReadonlyMap<string, string> = new Map([
  ["HASH", "fnv_1a_base64|fnv_1a_composite_1"],
  ["MOVEMENT", "no_preference|primary_first|replica_first"],
  ["REBALANCE", "always|indices_primaries_active|indices_all_active"],
]);

function wordProblem({ key, text, range }: SettingValue): ValueProblem | undefined {
  const words = (wordLists.get(range) ?? range).split("|");
  if (words.includes(text)) return undefined;
  return {
    reason: `Illegal value [${text}] for setting [${key}]; use one of [${words.join(", ")}]`,
  };
}

function integerProblem(given: SettingValue, limit: bigint): ValueProblem | undefined {
  const { text } = given;
  const value = /^[-+]?\d{1,40}$/.test(text) ? BigInt(text.replace("+", "")) : undefined;
  if (value === undefined || value < -limit || value >= limit) return notANumber(given);
  return rangeProblem(given, (bound) => compare(value, BigInt(bound)));
}

function decimalProblem(given: SettingValue): ValueProblem | undefined {
  const [, digits] =
    /^([-+]?(?:NaN|Infinity|(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?))[fFdD]?$/.exec(
      given.text.trim(),
    ) ?? [];
  if (digits === undefined) return notANumber(given);
  return rangeProblem(given, (bound) => compare(Number(digits), Number(bound)));
}

function notANumber({ key, text }: SettingValue): ValueProblem {
  const cause = { type: "number_format_exception", reason: `For input string: "${text}"` };
  return { reason: `Failed to parse value [${text}] for setting [${key}]`, cause };
}

function compare<T extends bigint | number>(a: T, b: T): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** `compareTo` returns a negative number if the value is below the bound. */
function rangeProblem(
  { key, text, range }: SettingValue,
  compareTo: (bound: string) => number,
): ValueProblem | undefined {
  const [min = "", max = ""] = range.split("..");
  const start = `Failed to parse value [${text}] for setting [${key}] must be`;
  if (min !== "" && compareTo(min) < 0) return { reason: `${start} >= ${min}` };
  if (max !== "" && compareTo(max) > 0) return { reason: `${start} <= ${max}` };
  return undefined;
}

const nanosPerUnit: Readonly<Record<string, number>> = {
  nanos: 1,
  micros: 1e3,
  ms: 1e6,
  s: 1e9,
  m: 6e10,
  h: 3.6e12,
  d: 8.64e13,
};

function timeProblem(given: SettingValue): ValueProblem | undefined {
  const { key, text } = given;
  const start = `failed to parse setting [${key}] with value [${text}] as a time value:`;
  const [, amount = "", unit = ""] =
    /^(.*?)\s*(nanos|micros|ms|s|m|h|d)$/.exec(normalizeTime(text)) ?? [];
  if (unit === "" && text !== "-1" && !/^0+$/.test(text)) {
    return { reason: `${start} unit is missing or unrecognized; use a unit as in [30s]` };
  }
  if (unit !== "" && !/^[-+]?\d{1,18}$/.test(amount)) {
    const cause = { type: "number_format_exception", reason: `For input string: "${amount}"` };
    return { reason: `failed to parse [${text}], fractional time values are not supported`, cause };
  }
  if (Number(amount) < -1) return { reason: `${start} negative durations are not supported` };
  return rangeProblem(given, (bound) => compare(nanosOf(text), nanosOf(bound)));
}

/** Units are case-insensitive, except that `M` does not mean minutes. */
function normalizeTime(text: string): string {
  const trimmed = text.trim();
  return trimmed.endsWith("M") ? trimmed : trimmed.toLowerCase();
}

function nanosOf(text: string): number {
  const unit = /[a-z]+$/.exec(normalizeTime(text))?.[0] ?? "ms";
  return Number.parseInt(text, 10) * (nanosPerUnit[unit] ?? Number.NaN);
}

const byteUnits = "bkmgtp";

function bytesProblem(given: SettingValue): ValueProblem | undefined {
  const { key, text } = given;
  const [, amount = "", unit = ""] =
    /^(.*?)\s*([kmgtp]b?|b)$/.exec(text.trim().toLowerCase()) ?? [];
  if (unit === "" && !["0", "-1"].includes(text)) {
    const reason =
      `failed to parse setting [${key}] with value [${text}] as a size in bytes: ` +
      "unit is missing or unrecognized";
    return {
      reason: `${reason}; use a unit as in [10mb]`,
      cause: { type: "parse_exception", reason },
    };
  }
  if (unit !== "" && !(/^[-+]?\d{1,19}$/.test(amount) && BigInt(amount) < 2n ** 63n)) {
    const reason = `Failed to parse bytes value [${text}] for setting [${key}]; use an integer`;
    const { cause } = notANumber({ ...given, text: amount });
    return {
      reason,
      cause: { type: "parse_exception", reason, ...(cause && { caused_by: cause }) },
    };
  }
  if (bytesOf(text) < -1) return { reason: `Values less than -1 bytes are not supported: ${text}` };
  return rangeProblem(given, (bound) => compare(bytesOf(text), bytesOf(bound)));
}

function bytesOf(text: string): number {
  const unit = /[a-z]/.exec(text.toLowerCase())?.[0] ?? "b";
  return Number.parseInt(text, 10) * 1024 ** byteUnits.indexOf(unit);
}
