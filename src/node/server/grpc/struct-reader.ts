/** Converts an encoded google.protobuf.Struct to JSON. */
import { illegalArgument } from "../../../common/rest/errors.js";
import { objectOf } from "../../../common/base/large-json.js";
import { ProtoBytes } from "../../../common/net/protocol/proto-bytes.js";
import { sourceBytesMax, sourceLevelsMax } from "../limits.js";
import { structTags } from "./struct-format.js";

/** Shared, because a document can have millions of empty objects. */
const noMembers = {};
/** In JSON, each item of a list needs at least two bytes. */
const itemsCountMax = sourceBytesMax / 2;

/** @throws RestError if the document is missing or malformed, or if JSON cannot represent it. */
export function sourceOfStruct(struct: Buffer | undefined): Buffer {
  if (struct === undefined) throw illegalArgument("the request has no document");
  try {
    return Buffer.from(JSON.stringify(readObject(new ProtoBytes(struct), struct.length, 1)));
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw illegalArgument(`the document is not a valid Struct: ${error.message}`);
  }
}

function readObject(reader: ProtoBytes, end: number, level: number): object {
  if (reader.at === end) return noMembers;
  const members = new Map<string, unknown>();
  while (reader.hasFieldBefore(end)) {
    const tag = reader.uint();
    if (tag === structTags.member) members.set(...readEntry(reader, level));
    else reader.skip(tag);
  }
  // Go sends the fields of a map in random order.
  return objectOf([...members].sort(([one], [other]) => (one < other ? -1 : 1)));
}

function readEntry(reader: ProtoBytes, level: number): [string, unknown] {
  let key = "";
  let value: unknown = null;
  for (const end = reader.end(); reader.hasFieldBefore(end);) {
    const tag = reader.uint();
    if (tag === structTags.entryKey) key = reader.text("");
    else if (tag === structTags.entryValue) value = readValue(reader, level);
    else reader.skip(tag);
  }
  return [key, value];
}

function readList(reader: ProtoBytes, level: number): unknown[] {
  const values: unknown[] = [];
  for (const end = reader.end(); reader.hasFieldBefore(end);) {
    const tag = reader.uint();
    if (tag === structTags.member) values.push(readValue(reader, level));
    else reader.skip(tag);
    if (values.length > itemsCountMax) {
      throw illegalArgument(`the document has more than the maximum of ${sourceBytesMax} bytes`);
    }
  }
  // Drops the spare capacity, which is most of the memory of a short array.
  return values.slice();
}

function readValue(reader: ProtoBytes, level: number): unknown {
  if (level > sourceLevelsMax) {
    throw illegalArgument(`the document has more than ${sourceLevelsMax} levels`);
  }
  let value: unknown = null;
  for (const end = reader.end(); reader.hasFieldBefore(end);) {
    const tag = reader.uint();
    if (tag === structTags.numberValue) value = finite(reader.double());
    else if (tag === structTags.stringValue) value = reader.text("");
    else if (tag === structTags.boolValue) value = reader.bool();
    else if (tag === structTags.structValue) value = readObject(reader, reader.end(), level + 1);
    else if (tag === structTags.listValue) value = readList(reader, level + 1);
    else reader.skip(tag);
  }
  return value;
}

function finite(number: number): number {
  if (Number.isFinite(number)) return number;
  throw illegalArgument(`${number} is not a valid number in JSON`);
}
