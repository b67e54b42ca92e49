/** The names of the snapshots that lifecycle policies take. */
import { expect, it } from "vitest";

import { snapshotNameProblem } from "../../../../../src/master/api/operations/snapshots/names.js";
import {
  archiveName,
  baseOfName,
  baseOfPattern,
} from "../../../../../src/master/leader/snapshots/archive-names.js";

it("inserts the name and the UUID of the index as they are", () => {
  const base = baseOfPattern("{{ctx.index}}.{{ ctx.indexUuid }}", { name: "a$&", uuid: "Xy" });
  expect(archiveName(base, 0, 10)).toBe("a$&.xy-1970.01.01-00:00:00-0000000a");
});

it("gives each base a valid name, which a repetition does not extend", () => {
  const bases = ["", "_-Uuid", ".ds-logs-000001", 'a b/*,#"\n\ud800', "x".repeat(300)];
  for (const base of [...bases, "😀".repeat(70), "İ".repeat(120)]) {
    const name = archiveName(base, 0, 1);
    expect(snapshotNameProblem(name)).toBeUndefined();
    expect(archiveName(baseOfName(name), 0, 1)).toBe(name);
  }
});
