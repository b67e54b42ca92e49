/** Converts JSON to an encoded google.protobuf.Struct. */
import { assert } from "../../../common/base/assert.js";
import { varintLength, writeHead } from "../../../common/net/protocol/field-heads.js";
import { structBytesPerCharacterMax, structLevelsMax } from "../limits.js";
import { structTags } from "./struct-format.js";

/**
 * An object or array below `structLevelsMax` levels becomes a string with its JSON text. Half of a
 * surrogate pair is replaced, because Go rejects a message with such a string.
 */
export function structOfSource(source: string): Buffer {
  const writer = new StructWriter(structBytesPerCharacterMax * source.length);
  writer.writeObject(JSON.parse(source) as object, 1);
  return writer.result;
}

/** Writes from the end to the start, so the length of a field is known when its head is written. */
class StructWriter {
  readonly #bytes: Buffer;
  #at: number;

  constructor(bytesMax: number) {
    this.#bytes = Buffer.allocUnsafe(bytesMax);
    this.#at = bytesMax;
  }

  get result(): Buffer {
    return this.#bytes.subarray(this.#at);
  }

  writeObject(object: object, level: number): void {
    for (const [key, value] of Object.entries(object).reverse()) {
      const end = this.#at;
      this.#writeValue(structTags.entryValue, value, level);
      this.#writeText(structTags.entryKey, key);
      this.#writeHead(structTags.member, end - this.#at);
    }
  }

  #writeValue(tag: number, json: unknown, level: number): void {
    const end = this.#at;
    if (typeof json === "string") this.#writeText(structTags.stringValue, json);
    else if (typeof json === "number") {
      this.#bytes.writeDoubleLE(json, this.#reserve(8));
      this.#bytes.writeUInt8(structTags.numberValue, this.#reserve(1));
    } else if (typeof json === "boolean") this.#writeHead(structTags.boolValue, Number(json));
    else if (json === null) this.#writeHead(structTags.nullValue, 0);
    else if (level >= structLevelsMax)
      this.#writeText(structTags.stringValue, JSON.stringify(json));
    else if (Array.isArray(json)) {
      for (const one of json.reverse()) this.#writeValue(structTags.member, one, level + 1);
      this.#writeHead(structTags.listValue, end - this.#at);
    } else {
      this.writeObject(json as object, level + 1);
      this.#writeHead(structTags.structValue, end - this.#at);
    }
    this.#writeHead(tag, end - this.#at);
  }

  #writeText(tag: number, text: string): void {
    const length = Buffer.byteLength(text);
    this.#bytes.write(text, this.#reserve(length), length);
    this.#writeHead(tag, length);
  }

  #writeHead(tag: number, value: number): void {
    writeHead(this.#bytes, tag, value, this.#reserve(1 + varintLength(value)));
  }

  #reserve(length: number): number {
    this.#at -= length;
    assert(this.#at >= 0, "a Struct fits the estimate of its size");
    return this.#at;
  }
}
