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

it("rejects a value that does not fit the target", () => {
  const shard = openShard({ mapping: mappingWith({ copy_to: "count" }) });
  expect(shard.write("a", { tags: { name: "7" } })).toBe("written");
  expect(shard.write("b", { tags: { name: "red" } })).toContain("failed to parse field [count]");
});
