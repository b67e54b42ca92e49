/** 60 seeds of each mode. Faster: seeds.test.ts, which has seed 0 of the mode `raft`. */
import { seedRange } from "../support/seed-range.js";
import { modeNames } from "./mode.js";
import { describeSeeds } from "./seeds.suite.js";

for (const name of modeNames) describeSeeds(name, seedRange(name === "raft" ? 1 : 0, 59));
