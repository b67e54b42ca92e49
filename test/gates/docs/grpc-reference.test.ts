/**
 * After a change to proto/ or the table of methods, this writes docs/grpc.md again:
 * `UPDATE_GOLDEN=1 npm test -- test/gates/docs/grpc-reference.test.ts`
 */
import { readFileSync, writeFileSync } from "node:fs";
import { expect, it } from "vitest";

import { methodFacts } from "../../../src/common/net/protocol/methods.js";
import { grpcReference } from "../../support/grpc-reference.js";
import { protoServices } from "../../support/proto-services.js";

const { UPDATE_GOLDEN: update } = globalThis.process.env;
const path = new URL("../../../docs/grpc.md", import.meta.url);

it("docs/grpc.md matches the .proto files and the method definitions in the code", async () => {
  const page = readFileSync(path, "utf8");
  const generated = await grpcReference(page);
  if (update === "1") writeFileSync(path, generated);
  else expect(page, "run this test with UPDATE_GOLDEN=1").toBe(generated);
});

it("docs/grpc.md has one section for each method, and no duplicate anchors", () => {
  const page = readFileSync(path, "utf8");
  const methods = page.match(/(?<=^### ).*(?=\n\nRequest: )/gm) ?? [];
  expect(methods.toSorted()).toEqual(Object.keys(methodFacts).sort());
  const anchors = (page.match(/(?<=^#+ ).*/gm) ?? []).map((heading) =>
    heading.toLowerCase().replaceAll(".", ""),
  );
  expect(anchors).toEqual([...new Set(anchors)]);
});

it("the .proto parser uses only the comment directly above a declaration", () => {
  const body = "  // Group.\n\n  rpc Call(A) returns (B);";
  expect(protoServices(`// File.\n\n// One\n// two.\nservice S {\n${body}\n}\n`)).toMatchObject([
    { name: "S", comment: "One\ntwo.", methods: [{ name: "Call", comment: "" }] },
  ]);
});

it("the .proto parser rejects a streaming request as unsupported", () => {
  const source = "service S {\n  rpc Call(stream A) returns (B);\n}";
  expect(() => protoServices(source)).toThrow("unsupported line");
});
