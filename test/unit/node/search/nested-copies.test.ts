/** `copy_to` in a nested object. Wagtail uses it to find a document by its tags. */
import { expect, it } from "vitest";
import { openShard } from "./opened-shard.js";

function mappingWith(options: object): Record<string, object> {
  const name = { type: "text", ...options };
  const tags = { type: "nested", properties: { name, group: { properties: { name } } } };
  return { properties: { tags, all: { type: "text" }, count: { type: "long" } } };
}

it.each([{}, { copy_to: "all" }])("finds copies of values that were written with %j", (options) => {
  const shard = openShard({ mapping: mappingWith(options) });
  shard.write("a", { tags: [{ name: "red" }, { name: "blue", other: { name: "green" } }] });
  shard.write("b", { tags: { group: { name: "blue" } } });
  shard.seal();
  shard.change({ mapping: mappingWith({ copy_to: "all" }) });
  shard.write("c", { "tags.name": "blue" });
  expect(shard.find({ match: { all: "blue" } })).toBe("a b c");
  expect(shard.find({ match: { all: "green" } })).toBe("");
  for (const name of ["tags.name", "tags.group.name", "tags.other"]) {
    expect(shard.find({ match: { [name]: "blue" } })).toContain("[nested]");
  }
  shard.proposeFields();
  expect(shard.rules.mapping).toEqual(mappingWith({ copy_to: "all" }));
});

it.each([
  { format: 1, createdFormat: 1 },
  { format: 2, createdFormat: 1 },
  { format: 2, createdFormat: 2 },
] as const)("accepts any value in a nested object with %j", (formats) => {
  const mapping = { ...mappingWith({ copy_to: ["count", "unmapped"] }), dynamic: "strict" };
  const shard = openShard({ ...formats, mapping }, formats.format);
  const values = [{ name: "7" }, { name: "red" }, { "": 1, "a..b": 2 }, { ["x".repeat(5000)]: 1 }];
  for (const [at, tags] of values.entries()) expect(shard.write(`${at}`, { tags })).toBe("written");
  expect(shard.write("dots", { "tags.group.name": "red" })).toBe("written");
  expect(shard.write("bad", { count: "red", tags: values })).toContain("field [count]");
  if (formats.format === 1) return;
  shard.seal();
  expect(shard.find({ term: { count: 7 } })).toBe("0");
  expect(shard.find({ term: { _ignored: "count" } })).toBe("1 dots");
});
