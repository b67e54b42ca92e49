/** A short run of `npm run damage`: a flipped bit is healed, rebuilt, or clearly reported. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { Flip } from "./flip.js";
import { judgeFlip, prepareBase, type Base } from "./in-process.js";
import { judgeUnnoticed } from "./unnoticed.js";
import { judgeExit, judgeRunning, Tally } from "./verdict.js";

const flipsCount = 30;
const aFlip = { offset: 3000, mask: 1, afterPowerCut: true };
const logFlip: Flip = { ...aFlip, kind: "log", file: "wal/1.wal" };

let base: Base;

beforeAll(async () => {
  base = await prepareBase(1);
}, 60_000);

afterAll(() => {
  base.remove();
});

it(
  "a flipped bit in any of a master's files causes no data loss and no wrong response",
  { timeout: 240_000 },
  async () => {
    const tally = new Tally();
    for (let seed = 1; seed <= flipsCount; seed += 1) {
      const { flip, verdict, text } = await judgeFlip(base, seed);
      tally.add(flip.kind, verdict, text);
    }
    process.stdout.write(`${tally.lines().join("\n")}\n`);
    expect(tally.failures).toEqual([]);
    expect(tally.count("log", "refused") + tally.count("log", "healed")).toBeGreaterThan(0);
    expect(tally.count("state store", "rebuilt")).toBeGreaterThan(0);
  },
);

it("the bit-flip test tool does not count the rebuild of an unrelated file as a repair", () => {
  const event = "state-rebuild";
  const said = [{ event, reason: "state store: it is not known how the last run ended" }];
  expect(judgeRunning(said, logFlip)).toBeUndefined();
  expect(judgeRunning(said, { ...logFlip, kind: "state store" })).toEqual({ outcome: "rebuilt" });
  expect(judgeRunning([{ event: "reborn" }], logFlip)).toEqual({ outcome: "healed" });
});

it("the bit-flip test tool requires a master's fatal error to name the corrupted file and a remedy", () => {
  const flip: Flip = { ...aFlip, kind: "small file", file: "formation" };
  const outcomeOf = (text: string): string => judgeExit(79, text, flip).outcome;
  expect(outcomeOf("file /data/formation is damaged: restore it from a copy")).toBe("refused");
  expect(outcomeOf("formation-waiting, restore something")).toBe("failed");
  expect(outcomeOf("file /data/formation is damaged")).toBe("failed");
});

it.each([
  ["log", "wal"],
  ["snapshot", "snapshots"],
  ["state store", "state/gen-2"],
] as const)(
  "the bit-flip test tool reports a failure if a master does not detect corruption in its %s",
  async (kind, folder) => {
    const dataDir = join(base.folder, "m1");
    const names = readdirSync(join(dataDir, folder)).filter((name) =>
      /\.(wal|snap|log)$/.test(name),
    );
    const file = join(folder, names.sort().at(-1) ?? "");
    const verdict = await judgeUnnoticed(dataDir, { ...aFlip, kind, file });
    expect(verdict).toEqual({ outcome: "failed", why: "damage went unnoticed" });
  },
);
