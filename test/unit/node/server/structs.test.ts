/** The node's codec for documents over gRPC, compared with the general one. */
import * as fc from "fast-check";
import { expect, it } from "vitest";

import { RestError } from "../../../../src/common/rest/errors.js";
import { dataMessages } from "../../../../src/common/net/protocol/load.js";
import { sourceOfStruct } from "../../../../src/node/server/grpc/struct-reader.js";
import { structOfSource } from "../../../../src/node/server/grpc/struct-writer.js";
import {
  decodeBulkRequest,
  decodeIndexRequest,
} from "../../../../src/node/server/grpc/write-requests.js";
import { plainStructOf } from "../../../support/node/structs.js";

const text = fc.string({ unit: "binary" });
const sources = fc
  .dictionary(text, fc.jsonValue({ stringUnit: "binary", maxDepth: 8 }))
  .map((one) => JSON.stringify(one));

function generalBytesOf(source: string): Buffer | undefined {
  return decodeIndexRequest(
    dataMessages.IndexDocumentRequest.serialize({ document: plainStructOf(source) }),
  ).document;
}

it("a source has the bytes of the general codec, and is read back", async () => {
  const property = fc.property(sources, (source) => {
    const bytes = structOfSource(source);
    expect(bytes).toEqual(generalBytesOf(source));
    expect(JSON.parse(sourceOfStruct(bytes).toString())).toEqual(JSON.parse(source));
  });
  await fc.assert(property, { seed: 1, numRuns: 200 });
});

it.each(["0", "[0]", '{"":0}', '"\\ud800"', '"語"', `${"[".repeat(40)}1e20${"]".repeat(40)}`])(
  "a source with many values %s fits the estimate of its size",
  (value) => {
    const source = `{"":[${Array(2000).fill(value).join()}]}`;
    expect(generalBytesOf(source)?.equals(structOfSource(source))).toBe(true);
  },
);

it("the keys of a source are sorted, and none is special", () => {
  const bytes = structOfSource('{"b":1,"__proto__":{"d":1,"c":2},"a":3}');
  expect(sourceOfStruct(bytes).toString()).toBe('{"__proto__":{"c":2,"d":1},"a":3,"b":1}');
});

it("a number that JSON lacks is rejected", () => {
  expect(() => sourceOfStruct(structOfSource('{"a":1e999}'))).toThrow("not a valid number");
});

it("a request keeps its names and documents", async () => {
  const property = fc.property(text, fc.integer(), text, sources, (name, shard, id, source) => {
    const place = { index_name: name, shard_id: shard };
    const sent = { doc_id: id, document: plainStructOf(source) };
    const item = { doc_id: id, document: structOfSource(source) };
    const single = dataMessages.IndexDocumentRequest.serialize({ ...place, ...sent });
    expect(decodeIndexRequest(single)).toEqual({ ...place, ...item });
    const bulk = dataMessages.BulkIndexRequest.serialize({ ...place, items: [sent, {}] });
    const { items, ...rest } = decodeBulkRequest(bulk);
    expect([rest, ...items]).toEqual([place, item, { doc_id: "" }]);
  });
  await fc.assert(property, { seed: 2, numRuns: 50 });
});

it("a damaged Struct gives JSON or an error for the client", async () => {
  const property = fc.property(sources, fc.nat(), fc.nat(255), (source, at, byte) => {
    const bytes = structOfSource(`{"a":${source}}`);
    expect(() => sourceOfStruct(bytes.subarray(0, -1))).toThrow(RestError);
    bytes[at % bytes.length] = byte;
    try {
      return sourceOfStruct(bytes).toString().startsWith("{");
    } catch (error) {
      return error instanceof RestError;
    }
  });
  await fc.assert(property, { seed: 3, numRuns: 500 });
});
