/**
 * Reads the keys and the CAs of an S3 client. Errors never quote a file. They also omit its path,
 * because a user can mistake the setting for the key itself.
 */
import { readFileSync, statSync } from "node:fs";

import { errorText } from "../../../common/base/errors.js";
import { decoded } from "../../../common/config/encoding.js";
import { clientFileBytesMax } from "./limits.js";
import type { S3ClientOptions } from "./store-options.js";
import { s3SettingName } from "./targets.js";

export interface AccessKeys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

export interface ClientFiles {
  readonly keys: AccessKeys | "search";
  readonly ca: string | undefined;
}

type Pair = readonly [name: string, value: string];

/** Each pattern matches the letters of a name, in lower case. */
const namePatterns = {
  aws_access_key_id: /^(aws)?accesskey(id)?$/,
  aws_secret_access_key: /^(aws)?secret(access)?key$/,
  aws_session_token: /^(aws)?sessiontoken$/,
};

export function readClientFiles(client: string, options: S3ClientOptions): ClientFiles {
  const read = <T>(setting: string, path: string, parse: (text: string) => T): T => {
    try {
      return parse(readText(path));
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      const reason = code ? `${code}; check its path and its permissions` : errorText(error);
      throw new Error(`cannot use the file of ${s3SettingName(client, setting)}: ${reason}`);
    }
  };
  const { credentials, caFile } = options;
  return {
    keys: credentials === "search" ? "search" : read("keys_file", credentials.keysFile, parseKeys),
    ca: caFile === undefined ? undefined : read("ca_file", caFile, checkedCertificates),
  };
}

function readText(path: string): string {
  const stats = statSync(path);
  if (!stats.isFile() || stats.size > clientFileBytesMax) {
    throw new Error(`it must be a regular file of at most ${clientFileBytesMax} bytes`);
  }
  return decoded(readFileSync(path))
    .replace(/\r\n?/g, "\n")
    .replace(/\p{Cf}/gu, "");
}

function checkedCertificates(text: string): string {
  if (text.includes("-----BEGIN CERTIFICATE-----")) return text;
  throw new Error("it has no certificate; save the certificate of the CA as PEM");
}

/** Accepts a profile of the AWS CLI, variables, YAML, JSON, and the CSV of the AWS console. */
function parseKeys(text: string): AccessKeys {
  const lines = text
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => !/^([#;`]|\/\/|[\s,]*$)/.test(line));
  const isJson = lines[0]?.startsWith("{") === true;
  const pairs = isJson ? jsonPairs(lines.join("\n")) : (tablePairs(lines) ?? linePairs(lines));
  const accessKeyId = valueOf(pairs, "aws_access_key_id");
  const secretAccessKey = valueOf(pairs, "aws_secret_access_key");
  const sessionToken = valueOf(pairs, "aws_session_token");
  if (accessKeyId === undefined || secretAccessKey === undefined) {
    throw new Error(
      'it needs the lines "aws_access_key_id = ID" and "aws_secret_access_key = KEY"',
    );
  }
  return { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) };
}

function valueOf(pairs: readonly Pair[], field: keyof typeof namePatterns): string | undefined {
  const found = pairs.filter(([name, value]) => value !== "" && isNameOf(field, name));
  const [value, other] = new Set(found.map((pair) => pair[1]));
  if (other !== undefined) throw new Error(`it has several values for ${field}; keep one profile`);
  if (value !== undefined && !/^[!-~]+$/.test(value)) {
    throw new Error(`${field} contains a space, or a character that is not ASCII; copy it again`);
  }
  return value;
}

function isNameOf(field: keyof typeof namePatterns, name: string): boolean {
  return namePatterns[field].test(name.toLowerCase().replace(/[^a-z]/g, ""));
}

function jsonPairs(text: string): Pair[] {
  const pairs: Pair[] = [];
  try {
    JSON.parse(text, (name, value: unknown) => {
      if (typeof value === "string") pairs.push([name, value.trim()]);
      return value;
    });
  } catch {
    // The message of the parser quotes the text.
    throw new Error("it is not valid JSON; check its commas and quotes");
  }
  return pairs;
}

/** Returns undefined if no line is the header of a table. */
function tablePairs(lines: readonly string[]): Pair[] | undefined {
  for (const separator of ",;\t") {
    const rows = lines.map((line) => line.split(separator).map(unquoted));
    const header = rows.find(
      (row) =>
        row.some((name) => isNameOf("aws_access_key_id", name)) &&
        row.some((name) => isNameOf("aws_secret_access_key", name)),
    );
    if (header === undefined) continue;
    return rows
      .slice(rows.indexOf(header) + 1)
      .flatMap((row) => row.map((value, column): Pair => [header[column] ?? "", value]));
  }
  return undefined;
}

function linePairs(lines: readonly string[]): Pair[] {
  return lines.map((line) => {
    const assignment = bareAssignment(line.replace(/\s[#;].*/, "").trim());
    const [, name = "", value = ""] = /^([^=:]+)[=:](.*)$/.exec(assignment) ?? [];
    return [name, unquoted(value)];
  });
}

/** Removes the syntax of shells and JSON. In other lines, a key can end with a comma or a semicolon. */
function bareAssignment(line: string): string {
  const command = /^(export\s+|set\s+|\$env:)/i;
  const ending = command.test(line) ? /\s*;$/ : /(?<=["'”“’])\s*[;,]$/;
  const rest = line.replace(command, "").replace(ending, "");
  return rest.replace(/^["'“„‘](\w+=.*)["'”“’]$/, "$1");
}

function unquoted(text: string): string {
  return text.trim().replace(/^["'“„‘](.*)["'”“’]$/, "$1");
}
