/** Known bugs around old copies of a disk, revivals and restores. */
import type { Mutant } from "./mutant.js";

const shared = { mode: "disaster" } as const;

export const incarnationMutants: readonly Mutant[] = [
  {
    ...shared,
    name: "volume-snapshot-is-admitted",
    foundBy: "old copy",
    file: "master/cluster/raft-backend/recovery/boot-ledger.ts",
    find: "if (isComparable && hasLostData(startPosition, position)) return false;",
    replace: "",
    seedsMax: 100,
  },
  {
    ...shared,
    name: "second-revival-reuses-terms",
    file: "common/base/unused-numbers.ts",
    find: "const micros = numberOfClock(wallMs);",
    replace: "const micros = 0; return highestKnown + revivalGapCount;",
    seedsMax: 300,
  },
  {
    ...shared,
    name: "revivals-count-as-one-incarnation",
    foundBy: "one cluster",
    file: "master/cluster/raft-backend/recovery/lineage.ts",
    find: "if (one.incarnationId !== 0 && other.incarnationId !== 0) {",
    replace: "if (one.incarnationId !== 0 && other.incarnationId !== 0) { return false;",
    seedsMax: 300,
  },
  {
    ...shared,
    name: "old-masters-ignore-probes",
    foundBy: "one cluster",
    file: "master/peers/greeting.ts",
    find: "if (sender !== undefined) handlers.meet(sender);",
    replace: "",
    seedsMax: 300,
  },
  {
    ...shared,
    name: "data-node-obeys-old-master",
    foundBy: "fencing",
    file: "node/library/copies/fence.ts",
    find: "if (request.epoch < epoch) {",
    replace: "if (false) {",
    seedsMax: 300,
  },
];
