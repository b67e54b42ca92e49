/**
 * Parses request bodies in JSON, YAML, CBOR or Smile, which can be compressed. All other media
 * types are rejected. This also stops cross-site requests, because a browser sends these four types
 * to another site only after a CORS preflight request.
 */
import { promisify } from "node:util";
import { gunzip, inflate, inflateRaw } from "node:zlib";
import type { FastifyInstance, FastifyRequest } from "fastify";

import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import type { Clock } from "../../../common/base/clock.js";
import { exactNumberOf, plainNumberOf } from "../../../common/base/exact-number.js";
import { faultText, isEarlyEnd, jsonFaultSteps } from "../../../common/base/json-fault.js";
import { jsonValueSteps } from "../../../common/base/json-values.js";
import { jsonStart, keysOf } from "../../../common/base/large-json.js";
import { runToEnd, type Steps } from "../../../common/base/steps.js";
import { isEnabled } from "../../state/versions.js";
import type { ServerDeps } from "../deps.js";
import { Slicer } from "../slicer.js";
import { bodyLevelsCountMax, bodyNumberLengthMax } from "../limits.js";
import { httpBodyBytesMax } from "../../../common/rest/limits.js";
import { cborToJson } from "./formats/cbor.js";
import { bodyTooLarge, parseError, RestError } from "../../../common/rest/errors.js";
import { formatOfMediaType, type DataFormat } from "./response-format.js";
import { smileToJson } from "./formats/smile.js";
import { yamlToJson } from "./formats/yaml-body.js";

/**
 * Registers the body parser for all routes. Until all masters are upgraded to support the feature
 * `exactNumbers`, a number keeps its value but not its spelling, as in older releases: 1.0 becomes
 * 1.
 */
export function acceptBodies(
  app: FastifyInstance,
  { controlPlane, clock }: Pick<ServerDeps, "controlPlane" | "clock">,
): void {
  app.removeAllContentTypeParsers();
  app.addContentTypeParser(
    "*",
    { parseAs: "buffer" },
    async (request: FastifyRequest, body: Buffer) => {
      const isExact = isEnabled(controlPlane.local().state, "exactNumbers");
      return await bodyOf(request, body, clock, isExact ? exactNumberOf : plainNumberOf);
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
  clock: Clock,
): Promise<Pick<FastifyRequest, "body" | "query">> {
  const parts: Buffer[] = [];
  let bytesCount = 0;
  for await (const part of request.raw as AsyncIterable<Buffer>) {
    bytesCount += part.length;
    if (bytesCount > httpBodyBytesMax) throw bodyTooLarge();
    parts.push(part);
  }
  const { source, source_content_type: contentType, ...query } = request.query as SourceQuery;
  if (bytesCount > 0 || source === undefined) {
    return { body: await bodyOf(request, Buffer.concat(parts), clock), query: request.query };
  }
  if (contentType === undefined || formatOfMediaType(contentType) === undefined) {
    const text = "source and source_content_type parameters are required; use [application/json]";
    throw new RestError(500, "illegal_state_exception", text);
  }
  const parserKind = parserKindOf(request.routeOptions.url);
  const steps = bodySteps(Buffer.from(source), contentType, parserKind);
  return { body: await inSlices(steps, source.length, clock), query };
}

interface SourceQuery {
  readonly source?: string;
  readonly source_content_type?: string;
}

async function bodyOf(
  { headers, routeOptions }: FastifyRequest,
  body: Buffer,
  clock: Clock,
  numberOf: NumberParser = exactNumberOf,
): Promise<unknown> {
  const contentType = headers["content-type"];
  if (body.length > 0 && routeOptions.config.takesBody !== true) {
    // The route ignores its body, but an unsupported media type is still an error.
    formatOf(contentType);
    return undefined;
  }
  const bytes = await uncompressed(body, headers["content-encoding"]);
  const steps = bodySteps(bytes, contentType, parserKindOf(routeOptions.url), numberOf);
  return inSlices(steps, bytes.length, clock);
}

/** Maximum size of a body that is parsed without a pause, so that it never waits for long tasks. */
const smallBodyBytesMax = 1_024;

async function inSlices(steps: Steps<unknown>, bytesCount: number, clock: Clock): Promise<unknown> {
  return bytesCount <= smallBodyBytesMax ? runToEnd(steps) : await new Slicer(clock).runAll(steps);
}

type NumberParser = (text: string) => unknown;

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
export function* bodySteps(
  bytes: Uint8Array,
  contentType: string | undefined,
  parserKind: ParserKind = "fields",
  numberOf: NumberParser = exactNumberOf,
): Steps<unknown> {
  // Some clients send `Content-Type` without a body.
  if (bytes.length === 0) return undefined;
  const text = yield* jsonTextSteps(bytes, formatOf(contentType));
  if (text.trim() === "") return undefined;
  yield* requireJson(text, parserKind);
  const value = yield* jsonValueSteps(text, numberOf);
  if (isJsonObject(value)) return value;
  if (parserKind === "settings") return {};
  throw notAnObject(`[${text.trim().slice(0, 200)}]`, parserKind);
}

function notAnObject(found: string, parserKind: ParserKind): RestError {
  const text = `[request body] must be an object, not ${found}`;
  return parserKind === "map"
    ? new RestError(500, "not_x_content_exception", text)
    : new RestError(400, "x_content_parse_exception", text);
}

function* jsonTextSteps(bytes: Uint8Array, format: DataFormat): Steps<string> {
  if (format === "cbor") return yield* cborToJson(bytes);
  if (format === "smile") return yield* smileToJson(bytes);
  const text = decoded(bytes);
  return format === "json" || text.trim() === "" ? text : yield* yamlToJson(text);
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
  const unknown = keysOf(fields).find((name) => !known.includes(name));
  if (unknown === undefined) return;
  const location = where === "" ? "the request body" : `[${where}]`;
  throw parseError(`unknown key [${unknown}] in ${location}; use [${known.join(", ")}]`);
}

export function shown(value: unknown): string {
  return `[${jsonStart(value, 200)}]`;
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

const jsonRules = {
  levelsMax: bodyLevelsCountMax,
  numberLengthMax: bodyNumberLengthMax,
  allowsComments: true,
};

function* requireJson(text: string, parserKind: ParserKind): Steps<void> {
  const fault = yield* jsonFaultSteps(text, jsonRules);
  if (fault === undefined) return;
  if (parserKind === "map" && !/^\s*(?:\{|\/[/*])/.test(text)) {
    throw notAnObject(shown(text.slice(0, 200)), parserKind);
  }
  const reason = `the request body is not JSON: ${faultText(fault)}`;
  const type = isEarlyEnd(fault) ? "json_e_o_f_exception" : "json_parse_exception";
  const hasCause = parserKind === "fields" ? fault.isNested : parserKind !== "settings";
  if (!hasCause) throw new RestError(400, type, reason);
  const outerType = parserKind === "map" ? "parse_exception" : "x_content_parse_exception";
  throw new RestError(400, outerType, reason, { caused_by: { type, reason } });
}

const decoders: ReadonlyMap<string, typeof gunzip> = new Map([
  ["gzip", gunzip],
  ["x-gzip", gunzip],
  ["deflate", inflate],
]);

/**
 * Decompresses the body, and fails as soon as the result exceeds `httpBodyBytesMax`.
 *
 * @throws RestError with status 400, 413 or 415
 */
async function uncompressed(body: Buffer, header: string | undefined): Promise<Buffer> {
  const name = (header ?? "").trim().toLowerCase();
  if (name === "" || name === "identity") return body;
  const decoder = decoders.get(name);
  if (decoder === undefined) {
    const text = `Content-Encoding [${name}] is not supported; use [gzip], [deflate] or none`;
    throw new RestError(415, "media_type_header_exception", text);
  }
  if (body.length === 0) return body;
  // Some clients omit the zlib header, whose first byte has 8 in its low four bits.
  const isRaw = name === "deflate" && ((body[0] ?? 0) & 0x0f) !== 8;
  try {
    const decode = promisify(isRaw ? inflateRaw : decoder);
    return await decode(body, { maxOutputLength: httpBodyBytesMax });
  } catch (thrown) {
    throw decompressionError(thrown as NodeJS.ErrnoException, name);
  }
}

function decompressionError({ code, message }: NodeJS.ErrnoException, encoding: string): RestError {
  if (code === "ERR_BUFFER_TOO_LARGE") return bodyTooLarge(" when uncompressed");
  const text =
    `the request body is not valid ${encoding}: ${message}; send the whole compressed body, or ` +
    "leave out the header Content-Encoding";
  return parseError(text);
}
