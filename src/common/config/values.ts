/**
 * Parses and formats the values of settings and flags, for the master and quidditch-admin, and
 * decodes the text of configuration files.
 */
import { isIP } from "node:net";

import { comparableAddress, hostPortText } from "../base/host-port.js";
import { timeValueText, unicodeEscape } from "../base/text.js";
import * as limits from "./limits.js";
import type { ControlPlaneMode, HostPort, LogLevel } from "./model.js";
import { decoded } from "./encoding.js";
import { type AccessRole, accessRoles } from "../base/access-role.js";

/**
 * A value before parsing. `origin` names its source for messages: `file:line`, flag or variable.
 */
export type RawValue =
  | { readonly kind: "scalar"; readonly value: string; readonly origin: string }
  | { readonly kind: "list"; readonly items: readonly RawValue[]; readonly origin: string }
  | { readonly kind: "map"; readonly origin: string };

export interface Problem {
  readonly origin: string;
  readonly text: string;
  /** Key of the invalid setting, or undefined if the problem can affect any setting. */
  readonly key?: string;
}

export type Parsed<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly problems: readonly Problem[] };

export type Environment = Readonly<Record<string, string | undefined>>;

/** `env` supplies the home directory for paths. */
export interface Parser<T> {
  (raw: RawValue, env?: Environment): Parsed<T>;
  /** Description of the valid values for messages and help, such as "true or false". */
  readonly allowed: string;
}

/**
 * The returned parser trims the value, because variables from files with Windows line ends contain
 * a carriage return.
 *
 * @param convert Returns undefined for an invalid value.
 * @param form Describes the syntax, for messages.
 */
export function scalar<T>(
  allowed: string,
  convert: (text: string) => T | undefined,
  form = "",
): Parser<T> {
  const parse = (raw: RawValue): Parsed<T> => {
    if (raw.kind !== "scalar") return invalid(raw, `a ${raw.kind}`, allowed + form);
    const value = convert(raw.value.trim());
    if (value === undefined) return invalid(raw, redacted(raw.value), allowed + form);
    return { ok: true, value };
  };
  return Object.assign(parse, { allowed });
}

function invalid(raw: RawValue, given: string, allowed: string): Parsed<never> {
  return { ok: false, problems: [{ origin: raw.origin, text: `${given} is not ${allowed}` }] };
}

export function oneOf<Word extends string>(...words: Word[]): Parser<Word> {
  const allowed = `one of ${words.join(", ")}`;
  return scalar(allowed, (text) => words.find((word) => word === text.toLowerCase()));
}

export function wholeNumber(min: number, max: number): Parser<number> {
  return scalar(`a whole number from ${min} to ${max}`, (text) => {
    const number = /^\d{1,15}$/.test(text) ? Number(text) : Number.NaN;
    return number >= min && number <= max ? number : undefined;
  });
}

/** Port 0 is invalid, because other machines must know the port. */
export const portNumber: Parser<number> = wholeNumber(limits.portMin, limits.portMax);

const durationUnitsMs: Readonly<Record<string, number>> = {
  ...sameUnits(1, "ms", "msec", "msecs", "millis", "millisecond", "milliseconds"),
  ...sameUnits(1000, "s", "sec", "secs", "second", "seconds"),
  ...sameUnits(60_000, "m", "min", "mins", "minute", "minutes"),
  ...sameUnits(3_600_000, "h", "hr", "hrs", "hour", "hours"),
  ...sameUnits(86_400_000, "d", "day", "days"),
  ...sameUnits(604_800_000, "w", "week", "weeks"),
};

function sameUnits(ms: number, ...names: readonly string[]): Record<string, number> {
  return Object.fromEntries(names.map((name) => [name, ms]));
}

/** Parses durations such as `50ms`, `1.5s`, `1m30s`, `100 ms`, `30d` and `2 weeks`. */
export function durationMs(min: number, max: number): Parser<number> {
  const allowed = `a duration from ${durationText(min)} to ${durationText(max)}`;
  const convert = (text: string): number | undefined => {
    const parts = /(\d+(?:\.\d+)?)\s*([a-z]+)\s*/gi;
    if (text === "" || text.replace(parts, "") !== "") return undefined;
    let totalMs = 0;
    for (const [, amount, unit = ""] of text.matchAll(parts)) {
      totalMs += Number(amount) * (durationUnitsMs[unit.toLowerCase()] ?? Number.NaN);
    }
    const wholeMs = Math.round(totalMs);
    return wholeMs >= min && wholeMs <= max ? wholeMs : undefined;
  };
  return scalar(allowed, convert, " with a unit (ms, s, m, h, d), such as 100ms or 3s");
}

export function durationText(ms: number): string {
  return ms === 0 ? "0s" : timeValueText(ms);
}

/**
 * All units are powers of 1024, so MB means the same as MiB, as in OpenSearch, PostgreSQL and
 * systemd.
 */
const sizeUnitsBytes: Readonly<Record<string, number>> = {
  k: 1024,
  m: 1024 ** 2,
  g: 1024 ** 3,
  t: 1024 ** 4,
};

/** Parses sizes such as `67108864`, `64MiB`, `64MB`, `64M` and `0.5 GiB`. */
export function sizeBytes(min: number, max: number): Parser<number> {
  const allowed = `a size from ${sizeText(min)} to ${sizeText(max)}`;
  const form = ", in bytes or with a unit (KB, MB, GB, also as KiB or K; 1MB is 1024 KB)";
  const convert = (text: string): number | undefined => {
    const match = /^(\d{1,15}(?:\.\d{1,9})?)\s*(?:([kmgt])(?:i?b)?|b)?$/i.exec(text);
    if (match === null) return undefined;
    const bytes = Number(match[1]) * (sizeUnitsBytes[match[2]?.toLowerCase() ?? ""] ?? 1);
    return Number.isSafeInteger(bytes) && bytes >= min && bytes <= max ? bytes : undefined;
  };
  return scalar(allowed, convert, form);
}

export function sizeText(bytes: number): string {
  const units = { GiB: 1024 ** 3, MiB: 1024 ** 2, KiB: 1024 };
  const [unit, unitBytes] = Object.entries(units).find(([, one]) => bytes % one === 0) ?? ["", 1];
  return `${String(bytes / unitBytes)}${unit}`;
}

export const flag: Parser<boolean> = scalar("true or false", (text) =>
  booleanOf(text.toLowerCase()),
);

function booleanOf(word: string): boolean | undefined {
  if (["true", "yes", "on"].includes(word)) return true;
  return ["false", "no", "off"].includes(word) ? false : undefined;
}

/**
 * Value of `cluster.join`: a new master forms a cluster (`false`), waits until a member adds it
 * (`true`), or adds itself as a learner that replaces a lost voter (`spare`).
 */
export type JoinMode = boolean | "spare";

export const joinMode: Parser<JoinMode> = scalar("true, false or spare", (text) => {
  const word = text.toLowerCase();
  if (word === "spare") return word;
  return booleanOf(word);
});

export const logLevel: Parser<LogLevel> = oneOf("debug", "info", "warn", "error");

export const controlPlaneMode: Parser<ControlPlaneMode> = scalar(
  "one of raft, kubernetes (or k8s), auto",
  (text) => controlPlaneModes.get(text.toLowerCase()),
);
const controlPlaneModes: ReadonlyMap<string, ControlPlaneMode> = new Map([
  ["raft", "raft"],
  ["kubernetes", "kubernetes"],
  ["k8s", "kubernetes"],
  ["auto", "auto"],
]);

export const logFormat: Parser<"json"> = scalar("json (no other format exists)", (text) =>
  text.toLowerCase() === "json" ? "json" : undefined,
);

export const grpcServerKind: Parser<string> = oneOf("native", "grpc-js");

export const name: Parser<string> = nameUpTo(limits.nameLengthMax);

const uuid = nameUpTo(limits.clusterUuidLengthMax);

/** Existing configuration files can contain an empty UUID, which is ignored. */
export const clusterUuid: Parser<string | undefined> = Object.assign(
  (raw: RawValue): Parsed<string | undefined> =>
    raw.kind === "scalar" && raw.value === "" ? { ok: true, value: undefined } : uuid(raw),
  { allowed: uuid.allowed },
);

function nameUpTo(lengthMax: number): Parser<string> {
  return scalar(
    `a name of 1 to ${lengthMax} letters, digits, '.', '_', ':' or '-'`,
    (text) =>
      /^[a-z0-9][a-z0-9._:-]*$/i.test(text) && text.length <= lengthMax ? text : undefined,
    " that starts with a letter or digit",
  );
}

const anyPath: Parser<string> = scalar("a path", (text) =>
  text === "" || text.includes("\0") || text.includes("-----BEGIN") ? undefined : text,
);

/**
 * Parses a path, and rejects PEM text that was pasted in its place. No shell expands the value, so
 * this parser replaces a leading `~` or `$HOME`, and rejects other leading variables. Otherwise,
 * the master would create a directory named `~`.
 */
export const path: Parser<string> = Object.assign(readPath, { allowed: anyPath.allowed });

function readPath(raw: RawValue, env: Environment = {}): Parsed<string> {
  const parsed = anyPath(raw);
  if (!parsed.ok) return parsed;
  const [, home, rest = ""] = /^(~|\$HOME)(\/.*)?$/s.exec(parsed.value) ?? [];
  if (home !== undefined) {
    const folder = env["HOME"];
    if (folder) return { ok: true, value: `${folder.replace(/\/$/, "")}${rest}` };
    return invalid(
      raw,
      quoted(parsed.value),
      "a usable path, because HOME is not set; use an absolute path",
    );
  }
  const start = /^(~|\$[A-Za-z_]\w*(?=\/|$))/.exec(parsed.value)?.[0];
  if (start === undefined) return parsed;
  const remedy =
    start === "~" ? "replace ~ with the directory" : `write \${${start.slice(1)}} in the file`;
  return invalid(
    raw,
    quoted(parsed.value),
    `a full path: ${remedy}, or write ./${start} if that is the literal name`,
  );
}

export const host: Parser<string> = scalar("a host name or an IP address", parseHost);

export const serverUrl: Parser<string> = scalar(
  "the address of a server such as https://10.0.0.1:6443",
  (text) => {
    if (!/^https?:\/\//i.test(text) || !URL.canParse(text)) return undefined;
    const url = new URL(text);
    return [url.username, url.password, url.search, url.hash].some((part) => part !== "")
      ? undefined
      : url.href.replace(/\/$/, "");
  },
);

export const kubernetesNamespace: Parser<string> = scalar(
  "a namespace: up to 63 lower-case letters, digits or '-'",
  (text) => (/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(text) ? text : undefined),
);

export const reachableHost: Parser<string> = scalar(
  "a host name or an IP address that others can reach (not a wildcard)",
  (text) => {
    const parsed = parseHost(text);
    return parsed === undefined || isWildcard(parsed) ? undefined : parsed;
  },
);

export function isWildcard(address: string): boolean {
  if (address === "0.0.0.0") return true;
  return isIP(address) === 6 && /^[0:]+$/.test(address);
}

function parseHost(text: string): string | undefined {
  const inner = text.startsWith("[") && text.endsWith("]") ? text.slice(1, -1) : text;
  if (isIP(inner) === 6) return inner;
  if (inner !== text) return undefined;
  if (isIP(text) === 4) return text;
  // Digits and dots alone are a mistyped address, never a name.
  if (text.length > 253 || /^[\d.]+$/.test(text)) return undefined;
  const label = /^[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?$/i;
  return text
    .replace(/\.$/, "")
    .split(".")
    .every((part) => label.test(part))
    ? text
    : undefined;
}

function parseHostPort(text: string, portDefault: number): HostPort | undefined {
  if (isIP(text) === 6) return { host: text, port: portDefault };
  const match = /^(\[[^\]]*\]|[^:]*)(?::(\d{1,5}))?$/.exec(text);
  const hostText = match?.[1];
  if (match === null || hostText === undefined) return undefined;
  const parsedHost = parseHost(hostText);
  if (parsedHost === undefined || isWildcard(parsedHost)) return undefined;
  const port = match[2] === undefined ? portDefault : Number(match[2]);
  if (port < limits.portMin || port > limits.portMax) return undefined;
  return { host: parsedHost, port };
}

export function hostPort(portDefault: number): Parser<HostPort> {
  return scalar(
    `host:port with a port from ${limits.portMin} to ${limits.portMax} (IPv6 as [::1]:${portDefault})`,
    (text) => parseHostPort(text, portDefault),
  );
}

export function hostPortList(portDefault: number): Parser<readonly HostPort[]> {
  const element = hostPort(portDefault);
  const allowed = "a list of host:port";
  const parse = (raw: RawValue): Parsed<readonly HostPort[]> => {
    const items = listItems(raw);
    if (items === undefined) return invalid(raw, "this", allowed);
    const values: HostPort[] = [];
    const seen = new Set<string>();
    const problems: Problem[] = [];
    for (const item of items) {
      const parsed = element(item);
      if (!parsed.ok) {
        problems.push(...parsed.problems);
        continue;
      }
      const address = hostPortText(parsed.value);
      if (seen.has(comparableAddress(address))) {
        problems.push({ origin: item.origin, text: `${address} is listed twice` });
      } else values.push(parsed.value);
      seen.add(comparableAddress(address));
    }
    if (items.length > limits.peersCountMax) {
      const text = `${items.length} peers are listed, but the maximum is ${limits.peersCountMax}`;
      problems.push({ origin: raw.origin, text });
    }
    return problems.length > 0 ? { ok: false, problems } : { ok: true, value: values };
  };
  return Object.assign(parse, { allowed: `${allowed}, at most ${limits.peersCountMax}` });
}

export function listOf<T>(
  element: Parser<T>,
  allowed: string,
  countMax: number,
): Parser<readonly T[]> {
  const parse = (raw: RawValue): Parsed<readonly T[]> => {
    const items = listItems(raw);
    if (items === undefined) return invalid(raw, "this", allowed);
    if (items.length > countMax) {
      return invalid(raw, `a list of ${items.length}`, `${allowed} of at most ${countMax}`);
    }
    const parsed = items.map((item) => element(item));
    const problems = parsed.flatMap((one) => (one.ok ? [] : one.problems));
    if (problems.length > 0) return { ok: false, problems };
    return { ok: true, value: parsed.flatMap((one) => (one.ok ? [one.value] : [])) };
  };
  return Object.assign(parse, { allowed: `${allowed}, at most ${countMax}` });
}

function listItems(raw: RawValue): readonly RawValue[] | undefined {
  if (raw.kind === "list") return raw.items;
  if (raw.kind !== "scalar") return undefined;
  const words = raw.value.split(/[\s,;]+/).filter((word) => word !== "");
  return words.map((value) => ({ kind: "scalar", value, origin: raw.origin }));
}

export const replacementCharacter = "\ufffd";

/**
 * Decodes a file in UTF-8 or UTF-16, with any line ends. Replaces the special spaces and removes
 * the invisible characters that word processors insert. Line numbers do not change. A byte that
 * cannot be decoded becomes the replacement character, which is valid in a comment, but not in a
 * value.
 */
export function decodeText(bytes: Uint8Array): string {
  return decoded(bytes)
    .replace(/\r\n?|[\u0085\u2028\u2029]/g, "\n")
    .replace(invisibleCharacters, "")
    .replace(structuralSpaces, (spaces) => " ".repeat(spaces.length));
}

const oddSpaces = "\\u00a0\\u1680\\u2000-\\u200a\\u202f\\u205f\\u3000";
const invisibleCharacters = /[\u200b\u200e\u200f\u2060\ufeff]/g;
/** Matches special spaces only next to YAML syntax, so that those inside a value stay unchanged. */
const structuralSpaces = new RegExp(
  `(?<=^|[\\s:,[{-])[${oddSpaces}]+|[${oddSpaces}]+(?=[\\s#:,\\]}]|$)`,
  "gm",
);

const quotePairs = ["“”", "„“", "„”", "””", "‘’", "‚‘", "’’", "«»", "»«"];

/** Removes typographic quotes around a text, because YAML does not treat them as quotes. */
export function withoutOddQuotes(text: string): string {
  const around = text.charAt(0) + text.slice(-1);
  return text.length >= 2 && quotePairs.includes(around) ? text.slice(1, -1) : text;
}

/** Quotes a text for a message, and escapes invisible characters and unusual spaces. */
function quoted(text: string): string {
  return JSON.stringify(text).replace(
    /[\u007f-\u00a0\u00ad\u1680\u2000-\u200f\u2028-\u202f\u205f-\u206f\u3000\ufeff\ufffd]/g,
    unicodeEscape,
  );
}

/** Quotes a wrong value for a message, without possible secrets. */
function redacted(text: string): string {
  if (text.includes("-----BEGIN")) return "the content of a file";
  return quoted(text.replace(/:\/\/[^/@]*@/g, "://***@"));
}

/** Roles that callers without TLS can get: never admin, because any caller can connect that way. */
const plainTextRoles: readonly AccessRole[] = accessRoles.filter((role) => role !== "admin");
const none = "none";

/** Accepts the same forms as {@link listOf}, and `none` for an empty list. */
export const plainTextRoleList: Parser<readonly AccessRole[]> = Object.assign(readRoles, {
  allowed: `a list of ${plainTextRoles.join(", ")}; or ${none}`,
});

function readRoles(raw: RawValue): Parsed<readonly AccessRole[]> {
  const words = wordsOf(raw).filter(({ text }) => text !== none);
  const roles = plainTextRoles.filter((role) => words.some(({ text }) => text === role));
  const problems = words.flatMap(({ text, origin }): Problem[] => {
    if (plainTextRoles.some((role) => role === text)) return [];
    return [
      { origin, text: `${quoted(text)} is not one of ${[...plainTextRoles, none].join(", ")}` },
    ];
  });
  return problems.length > 0 ? { ok: false, problems } : { ok: true, value: roles };
}

function wordsOf(raw: RawValue): { readonly text: string; readonly origin: string }[] {
  if (raw.kind === "list") return raw.items.flatMap(wordsOf);
  const { origin } = raw;
  if (raw.kind === "map") return [{ text: "a map", origin }];
  const words = raw.value.toLowerCase().split(/[\s,;]+/);
  return words.filter((word) => word !== "").map((text) => ({ text, origin }));
}
