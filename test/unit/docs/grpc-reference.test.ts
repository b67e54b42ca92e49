/**
 * After a change to proto/ or the table of methods, this writes docs/grpc.md again:
 * `UPDATE_GOLDEN=1 npm test -- test/unit/docs/grpc-reference.test.ts`
 */
import { readFileSync, writeFileSync } from "node:fs";
import { expect, it } from "vitest";

import { messages } from "../../../src/net/protocol/load.js";
import { methodFacts } from "../../../src/net/protocol/methods.js";
import { grpcReference } from "../../support/grpc-reference.js";
import { protoDeclarations } from "../../support/proto-declarations.js";

const { UPDATE_GOLDEN: update } = globalThis.process.env;
const path = new URL("../../../docs/grpc.md", import.meta.url);

interface Descriptor {
  readonly field?: readonly { readonly name: string; readonly number: number }[];
  readonly value?: Descriptor["field"];
}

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

it("docs/grpc.md lists the same fields and enum values as the gRPC loader", () => {
  const sections = readFileSync(path, "utf8").split("\n### ");
  const loaded = Object.entries(messages as unknown as Record<string, { type?: Descriptor }>);
  expect(loaded.length).toBeGreaterThan(100);
  for (const [name, { type }] of loaded) {
    if (type === undefined) continue;
    const section = sections.find((text) => text.startsWith(`${name}\n`));
    expect(section, name).toBeDefined();
    const rows = [...(section ?? "").matchAll(/^\| `(\w+)` +\| (\d+) /gm)];
    expect(
      rows.map(([, field, number]) => [field, Number(number)]),
      name,
    ).toEqual((type.field ?? type.value ?? []).map((field) => [field.name, field.number]));
  }
});

it("the .proto parser uses only the comment directly above a declaration", () => {
  const source = "// File.\n\n// One\n// two.\nmessage A {\n  // Group.\n\n  bool b = 1;\n}\n";
  expect(protoDeclarations(source)).toMatchObject([
    { name: "A", comment: "One\ntwo.", fields: [{ name: "b", comment: "" }] },
  ]);
});

it.each([
  ["a field option", "message A {\n  bool b = 1 [deprecated = true];\n}"],
  ["a streaming request", "service S {\n  rpc Call(stream A) returns (B);\n}"],
  ["an extend block", "extend A {\n}"],
])("the .proto parser rejects %s as unsupported", (_, source) => {
  expect(() => protoDeclarations(source)).toThrow("unsupported line");
});
