/** Selects the format of a response from the query and the headers, and encodes the body in it. */
import type { IncomingHttpHeaders } from "node:http";

import { binaryPieces } from "./formats/binary-json.js";
import { cborEncoding } from "./formats/cbor.js";
import { jsonPieces, yamlPieces, type Piece } from "../../../common/rest/lazy-json.js";
import type { ResponseText } from "./long-responses.js";
import { smileEncoding } from "./formats/smile.js";

export type DataFormat = "json" | "yaml" | "cbor" | "smile";

const formatNames: readonly DataFormat[] = ["json", "yaml", "cbor", "smile"];

export function formatOfMediaType(mediaType: string): DataFormat | undefined {
  const [type = ""] = mediaType.split(";", 1);
  const [, name] =
    /^application\/(?:vnd\.(?:opensearch|elasticsearch)\+|x-)?(json|ndjson|yaml|cbor|smile|\*)$/.exec(
      type.trim().toLowerCase(),
    ) ?? [];
  return name === "ndjson" || name === "*" ? "json" : formatNames.find((one) => one === name);
}

/** Returns undefined if the client requests no data format. Then tables are plain text. */
export function requestedFormat(
  parameter: string | undefined,
  accept = "",
): DataFormat | undefined {
  if (parameter === undefined || parameter === "") return formatOfMediaType(accept);
  return formatNames.find((one) => one === parameter.toLowerCase());
}

/**
 * Returns the format of a response that is not plain text. Ignores unknown formats, like
 * OpenSearch.
 */
export function responseFormat(
  parameter: string | undefined,
  { accept = "", "content-type": contentType = "" }: IncomingHttpHeaders,
): DataFormat {
  return (
    requestedFormat(parameter, accept) ??
    formatOfMediaType(accept) ??
    formatOfMediaType(contentType) ??
    "json"
  );
}

export const mediaTypes: Readonly<Record<DataFormat, string>> = {
  json: "application/json; charset=utf-8",
  yaml: "application/yaml; charset=utf-8",
  cbor: "application/cbor",
  smile: "application/smile",
};

export function encoded(value: unknown, format: DataFormat, isPretty: boolean): ResponseText {
  return { type: mediaTypes[format], pieces: piecesOf(value, format, isPretty) };
}

/** Blocks the event loop until the whole value is encoded, so use it only for small responses. */
export function encodedWhole(value: unknown, format: DataFormat, isPretty: boolean): Buffer {
  const pieces = [...piecesOf(value, format, isPretty)];
  return Buffer.concat(pieces.map((piece) => Buffer.from(piece)));
}

function piecesOf(value: unknown, format: DataFormat, isPretty: boolean): Iterable<Piece> {
  switch (format) {
    case "json":
      return jsonPieces(value, isPretty);
    case "yaml":
      return yamlPieces(value);
    case "cbor":
      return binaryPieces(value, cborEncoding);
    case "smile":
      return binaryPieces(value, smileEncoding);
  }
}
