/**
 * Parses request bodies in JSON, YAML, CBOR or Smile, which can be compressed. All other media
 * types are rejected. This also stops cross-site requests, because a browser sends these four types
 * to another site only after a CORS preflight request.
 */
import { promisify } from "node:util";
import { gunzip, inflate, inflateRaw } from "node:zlib";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { type Document, LineCounter, parseDocument, visit, type YAMLError } from "yaml";

import { isJsonObject, type JsonObject } from "../../base/canonical-json.js";
import { parseJson, withPlainNumbers } from "../../base/exact-number.js";
import { faultText, findJsonFault, isEarlyEnd } from "../../base/json-fault.js";
import { isEnabled } from "../../state/versions.js";
import type { ServerDeps } from "../deps.js";
import { bodyLevelsCountMax, httpBodyBytesMax, yamlBodyBytesMax } from "../limits.js";
import { cborToJson } from "./cbor.js";
import { RestError } from "./errors.js";
import { formatOfMediaType, type DataFormat } from "./response-format.js";
import { smileToJson } from "./smile.js";

/**
 * Registers the body parser for all routes. Until all masters are upgraded to support the feature
 * `exactNumbers`, a number keeps its value but not its spelling, as in older releases: 1.0 becomes
 * 1.
 */
export function acceptBodies(
  app: FastifyInstance,
  { controlPlane }: Pick<ServerDeps, "controlPlane">,
): void {
  app.removeAllContentTypeParsers();
  app.addContentTypeParser(
    "*",
    { parseAs: "buffer" },
    async (request: FastifyRequest, body: Buffer) => {
      const value = await bodyOf(request, body);
      return isEnabled(controlPlane.local().state, "exactNumbers")
        ? value
        : withPlainNumbers(value);
    },
  );
}

/**
 * Parses the body of a GET request, which fastify ignores. Clients that cannot send a body put it
 * into the parameter `source`, which is then removed from the returned query.
 *
 * @throws RestError
 */
export async function bodyOfGet(
  request: FastifyRequest,
): Promise<Pick<FastifyRequest, "body" | "query">> {
  const parts: Buffer[] = [];
  let bytesCount = 0;
  for await (const part of request.raw as AsyncIterable<Buffer>) {
    bytesCount += part.length;
    if (bytesCount > httpBodyBytesMax) throw tooLarge("");
    parts.push(part);
  }
  const { source, source_content_type: contentType, ...query } = request.query as SourceQuery;
  if (bytesCount > 0 || source === undefined) {
    return { body: await bodyOf(request, Buffer.concat(parts)), query: request.query };
  }
  if (contentType === undefined || formatOfMediaType(contentType) === undefined) {
    const text = "source and source_content_type parameters are required; use [application/json]";
    throw new RestError(500, "illegal_state_exception", text);
  }
  const parserKind = parserKindOf(request.routeOptions.url);
  return { body: parsedBody(Buffer.from(source), contentType, parserKind), query };
}

interface SourceQuery {
  readonly source?: string;
  readonly source_content_type?: string;
}

async function bodyOf({ headers, routeOptions }: FastifyRequest, body: Buffer): Promise<unknown> {
  const contentType = headers["content-type"];
  if (body.length > 0 && routeOptions.config.takesBody !== true) {
    // The route ignores its body, but an unsupported media type is still an error.
    formatOf(contentType);
    return undefined;
  }
  const bytes = await uncompressed(body, headers["content-encoding"]);
  return parsedBody(bytes, contentType, parserKindOf(routeOptions.url));
}

/**
 * Parser that OpenSearch uses for a route, which determines the error types:
 *
 * - `map` reads the body as a map, and fails with status 500 (not 400) if it is not an object.
 * - `settings` treats a body that is not an object as `{}`.
 * - `object` wraps each JSON syntax error in another error, as its `caused_by`.
 * - `fields` wraps only syntax errors that are inside a nested value.
 */
type ParserKind = "fields" | "map" | "settings" | "object";

function parserKindOf(url = ""): ParserKind {
  if (/^\/(?::index(?:\/_mappings?)?|_template\/:name)$/.test(url)) return "map";
  if (url === "/_component_template/:name") return "object";
  return /_settings$|^\/_cluster\/settings$|_alias(?:es)?\/:name$/.test(url)
    ? "settings"
    : "fields";
}

/**
 * Parses a body, and returns undefined if it is empty. A number whose digits JavaScript would
 * change, such as 1.0 or a large integer, becomes an `ExactNumber`.
 *
 * @throws RestError
 */
export function parsedBody(
  bytes: Uint8Array,
  contentType: string | undefined,
  parserKind: ParserKind = "fields",
): unknown {
  // Some clients send `Content-Type` without a body.
  if (bytes.length === 0) return undefined;
  const value = valueOf(bytes, formatOf(contentType), parserKind);
  if (value === undefined || isJsonObject(value)) return value;
  if (parserKind === "settings") return {};
  throw notAnObject(shown(value), parserKind);
}

function notAnObject(found: string, parserKind: ParserKind): RestError {
  const text = `[request body] must be an object, not ${found}`;
  return parserKind === "map"
    ? new RestError(500, "not_x_content_exception", text)
    : new RestError(400, "x_content_parse_exception", text);
}

function valueOf(bytes: Uint8Array, format: DataFormat, parserKind: ParserKind): unknown {
  if (format === "cbor") return jsonBody(cborToJson(bytes), parserKind);
  if (format === "smile") return jsonBody(smileToJson(bytes), parserKind);
  const text = decoded(bytes);
  if (text.trim() === "") return undefined;
  return format === "json" ? jsonBody(text, parserKind) : yamlBody(text, bytes.length);
}

/**
 * `where` is the path of `value` in the body, for the error message.
 *
 * @throws RestError `parse_exception`
 */
export function objectAt(value: unknown, where: string): JsonObject {
  if (isJsonObject(value)) return value;
  throw parseError(`[${where}] must be an object, not ${shown(value)}`);
}

/** @throws RestError `parse_exception` */
export function requireKnown(fields: JsonObject, known: readonly string[], where: string): void {
  const unknown = Object.keys(fields).find((name) => !known.includes(name));
  if (unknown === undefined) return;
  const location = where === "" ? "the request body" : `[${where}]`;
  throw parseError(`unknown key [${unknown}] in ${location}; use [${known.join(", ")}]`);
}

export function shown(value: unknown): string {
  const text = JSON.stringify(value) as string | undefined;
  return `[${(text ?? "nothing").slice(0, 200)}]`;
}

export function parseError(reason: string): RestError {
  return new RestError(400, "parse_exception", reason);
}

function formatOf(contentType = ""): DataFormat {
  const format = formatOfMediaType(contentType);
  if (format !== undefined) return format;
  const text = `Content-Type header [${contentType}] is not supported; use [application/json]`;
  if (contentType === "" || /^[^\s/,;]+\/[^\s/,;]+\s*(?:;[^,]*)?$/.test(contentType)) {
    throw new RestError(406, "", text);
  }
  const cause = {
    type: "illegal_argument_exception",
    reason: `invalid Content-Type header [${contentType}]`,
  };
  throw new RestError(400, "content_type_header_exception", text, { caused_by: cause });
}

function decoded(bytes: Uint8Array): string {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    throw parseError("the request body is not UTF-8");
  }
}

function jsonBody(text: string, parserKind: ParserKind): unknown {
  const fault = findJsonFault(text, bodyLevelsCountMax);
  if (fault === undefined) return parseJson(text);
  if (parserKind === "map" && !/^\s*\{/.test(text)) throw notAnObject(shown(text), parserKind);
  const reason = `the request body is not JSON: ${faultText(fault)}`;
  const type = isEarlyEnd(fault) ? "json_e_o_f_exception" : "json_parse_exception";
  const hasCause = parserKind === "fields" ? fault.isNested : parserKind !== "settings";
  if (!hasCause) throw new RestError(400, type, reason);
  const outerType = parserKind === "map" ? "parse_exception" : "x_content_parse_exception";
  throw new RestError(400, outerType, reason, { caused_by: { type, reason } });
}

function yamlBody(text: string, bytesCount: number): unknown {
  if (bytesCount > yamlBodyBytesMax) {
    const max = String(yamlBodyBytesMax);
    throw parseError(`a YAML body can have at most ${max} bytes; send JSON`);
  }
  try {
    const value = parseYaml(text);
    requireDepthLimit(value);
    return value;
  } catch (thrown) {
    if (thrown instanceof RestError) throw thrown;
    const reason = thrown instanceof Error ? thrown.message : String(thrown);
    throw parseError(`the request body is not YAML: ${reason}`);
  }
}

/** Checks the depth without recursion, which could overflow the stack. */
function requireDepthLimit(body: unknown): void {
  let level: unknown[] = [body];
  for (let depth = 0; level.length > 0; depth += 1) {
    if (depth > bodyLevelsCountMax) {
      throw parseError(`the request body nests deeper than ${String(bodyLevelsCountMax)} levels`);
    }
    level = level.flatMap((value) =>
      isJsonObject(value) || Array.isArray(value) ? (Object.values(value) as unknown[]) : [],
    );
  }
}

const decoders = {
  gzip: promisify(gunzip),
  "x-gzip": promisify(gunzip),
  deflate: promisify(inflate),
  identity: undefined,
  "": undefined,
} as const;

/**
 * Decompresses the body, and fails as soon as the result exceeds `httpBodyBytesMax`.
 *
 * @throws RestError with status 400, 413 or 415
 */
async function uncompressed(body: Buffer, header: string | undefined): Promise<Buffer> {
  const name = (header ?? "").trim().toLowerCase();
  if (!Object.hasOwn(decoders, name)) {
    const text = `Content-Encoding [${name}] is not supported; use [gzip], [deflate] or none`;
    throw new RestError(415, "media_type_header_exception", text);
  }
  const decoder = decoders[name as keyof typeof decoders];
  if (decoder === undefined || body.length === 0) return body;
  // Some clients omit the zlib header, whose first byte has 8 in its low four bits.
  const isRaw = name === "deflate" && ((body[0] ?? 0) & 0x0f) !== 8;
  try {
    return await (isRaw ? promisify(inflateRaw) : decoder)(body, {
      maxOutputLength: httpBodyBytesMax,
    });
  } catch (thrown) {
    throw decompressionError(thrown as NodeJS.ErrnoException, name);
  }
}

function tooLarge(when: string): RestError {
  const max = String(httpBodyBytesMax);
  const text = `the request body has more than ${max} bytes${when}; split it into smaller requests`;
  return new RestError(413, "parse_exception", text);
}

function decompressionError({ code, message }: NodeJS.ErrnoException, encoding: string): RestError {
  if (code === "ERR_BUFFER_TOO_LARGE") return tooLarge(" when uncompressed");
  const text =
    `the request body is not valid ${encoding}: ${message}; send the whole compressed body, or ` +
    "leave out the header Content-Encoding";
  return new RestError(400, "parse_exception", text);
}

/** Parses YAML without losing digits or keys. @throws Error with the position of the first fault */
function parseYaml(text: string): unknown {
  const lineCounter = new LineCounter();
  const document = parseDocument(text, { lineCounter, prettyErrors: false, stringKeys: true });
  const faultAt = (offset: number, description: string): Error => {
    const { line, col: column } = lineCounter.linePos(offset);
    return new Error(faultText({ line, column, text: description }));
  };
  const [error] = document.errors;
  if (error !== undefined) throw faultAt(error.pos[0], descriptionOf(error, text));
  restrictToJson(document, faultAt);
  return document.toJS() as unknown;
}

function descriptionOf({ code, message, pos }: YAMLError, text: string): string {
  if (code !== "DUPLICATE_KEY") return message;
  const [key = ""] = /^.{0,100}?(?=\s*:(?:\s|$))/m.exec(text.slice(pos[0])) ?? [];
  return `the key [${key}] appears twice in one object; remove one of them`;
}

/**
 * Replaces numbers that would lose digits by `ExactNumber`s, and rejects YAML values that JSON
 * cannot express.
 */
function restrictToJson(
  document: Document,
  faultAt: (offset: number, text: string) => Error,
): void {
  visit(document, {
    Alias(_key, node) {
      throw faultAt(node.range?.[0] ?? 0, "aliases are not supported; repeat the value instead");
    },
    Scalar(_key, node) {
      if (typeof node.value !== "number") return;
      const number = jsonNumberOf(node.source ?? "");
      if (number === undefined) {
        throw faultAt(node.range?.[0] ?? 0, `\`${node.source ?? ""}\` is not a valid JSON number`);
      }
      node.value = parseJson(number);
    },
  });
}

/**
 * Converts a YAML number such as +5, .5, 007 or 0xff to JSON. Returns undefined for infinity and
 * NaN.
 */
function jsonNumberOf(source: string): string | undefined {
  if (/^0[xo]/.test(source)) return String(BigInt(source));
  const parts = /^([-+]?)(\d*)(?:\.(\d*))?((?:[eE][-+]?\d+)?)$/.exec(source);
  if (parts === null) return undefined;
  const [, sign, whole = "", fraction = "", exponent = ""] = parts;
  const integer = whole.replace(/^0+(?=\d)/, "") || "0";
  return `${sign === "-" ? "-" : ""}${integer}${fraction && `.${fraction}`}${exponent}`;
}
