/** Lists that are stored in parts. */
import { expect, it } from "vitest";

import { linesInParts, readLines } from "../../../../src/common/repository/json-lines.js";
import { string } from "../../../../src/common/model/codec.js";

async function readAll(parts: readonly Uint8Array[]): Promise<string[]> {
  const read = (key: string): Promise<Uint8Array> =>
    Promise.resolve(parts[Number(key)] ?? new Uint8Array());
  const values: string[] = [];
  for await (const value of readLines(read, "", parts.length, string)) values.push(value);
  return values;
}

it.each([1, 2, 3, 7, 1000])("reads what it has written in parts of %i bytes", async (partBytes) => {
  for (const values of [[], ["", "two\nlines", "Bücher 📚", "\ud800"]]) {
    const parts = [...linesInParts("", values, string, partBytes)].map(({ content }) => content);
    expect(parts.every(({ length }) => length <= partBytes)).toBe(true);
    expect(await readAll(parts)).toEqual(values);
  }
});

it("names a part that ends too early, or that has an unknown value", async () => {
  await expect(readAll([Buffer.from('"a"')])).rejects.toThrow("0 is damaged");
  await expect(readAll([Buffer.from("{}\n")])).rejects.toThrow("0 is from a newer release");
});
