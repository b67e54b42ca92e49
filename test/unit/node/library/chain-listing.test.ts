/** The paths through the log objects of a chain, and the stored form of these objects. */
import { expect, it } from "vitest";

import { noBytes } from "../../../../src/node/library/replication/messages.js";
import {
  decodeChainHead,
  decodeItems,
  decodePage,
  logName,
  runTag,
} from "../../../../src/node/library/snapshots/chain-format.js";
import { ChainListing } from "../../../../src/node/library/snapshots/chain-listing.js";

/** A capital letter stands for the tag of a run. */
function namesOf(text: string): string[] {
  const names = text.replace(/[A-Z]/g, (letter) => letter.repeat(16)).match(/\S+/g) ?? [];
  return names.map((name) => (name.startsWith("marks/") ? name : `log/${name}`));
}

it.each([
  ["no objects", "", ""],
  ["a start inside an object", "1-4-1-A-A", "1-4-1-A-A"],
  ["overlaps", "3-4-1-A-A 3-6-1-A-A 5-5-1-A-A 6-9-1-A-A", "3-6-1-A-A 6-9-1-A-A"],
  ["a longer branch of a lower term", "3-9-1-A-A 5-6-2-B-A", "3-9-1-A-A 5-6-2-B-A"],
  ["a branch before the start", "1-4-1-A-A 2-6-2-B-A", "1-4-1-A-A"],
  ["a hole", "3-4-1-A-A 8-9-2-B-B", "3-4-1-A-A 5-7-2-B-A 8-9-2-B-B"],
  ["a lost end", "3-4-1-A-A marks/6-2-B", "3-4-1-A-A 5-6-2-B-A"],
  ["a hole after a branch", "3-6-1-A-A 3-4-2-B-A 8-9-2-B-B", "3-7-2-B-A 8-9-2-B-B"],
])("finds the newest path with %s", (_, names, expected) => {
  const path = new ChainListing(namesOf(names)).newestPath({ position: 2, run: "A".repeat(16) });
  expect(path.map(({ object }) => logName(object))).toEqual(namesOf(expected));
});

it("reads the bytes that repositories already have", () => {
  expect(runTag("")).toBe("e3b0c44298fc1c14");
  expect(decodeChainHead(Buffer.from("0a0608011002180312017218042005280630073808", "hex"))).toEqual(
    {
      start: { position: 1, sequence: 2, bytes: 3, runId: "r" },
      timeMs: 4,
      partsCount: 5,
      documentsCount: 6,
      storedBytes: 7,
      documentBytes: 8,
    },
  );
  const [page = noBytes] = decodeItems(Buffer.from("0a0e0a0c0a01611001180220032a0162", "hex"));
  const document = { id: "a", sequence: 1, term: 2, version: 3, body: Buffer.from("b") };
  expect(decodePage(page)).toEqual([document]);
});
