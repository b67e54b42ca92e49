/** Known bugs in the automatic replacement of lost masters, and around it. */
import type { Mutant } from "./mutant.js";

const mode = "lost-masters";

export const lostMastersMutants: readonly Mutant[] = [
  {
    name: "spare-that-is-behind-gets-a-vote",
    mode,
    foundBy: "complete log of new voters",
    file: "master/cluster/raft-backend/membership/replacement.ts",
    find: "return keepsUp && steadyChecks >= Math.min(",
    replace: "return steadyChecks >= 0 * Math.min(",
    seedsMax: 200,
  },
  {
    name: "absences-count-on-after-a-change",
    mode,
    foundBy: "pause between changes",
    file: "master/cluster/raft-backend/membership/member-watch.ts",
    find: "isChanged ? { ...counts, awayChecks: 0 } : counts",
    replace: "counts",
    seedsMax: 200,
  },
  {
    name: "live-voter-loses-its-vote",
    mode,
    foundBy: "absent members only",
    file: "master/cluster/raft-backend/membership/replacement.ts",
    find: "const records = lost.slice(0, count).map(({ record }) => record);",
    replace:
      "const records = members\n" +
      "    .filter(({ isVoter }) => isVoter)\n" +
      "    .slice(0, count)\n" +
      "    .map(({ record }) => record);",
    seedsMax: 500,
  },
  {
    name: "two-voters-are-left",
    mode,
    foundBy: "enough voters",
    file: "master/cluster/raft-backend/membership/replacement.ts",
    find: "const count = votersCount % 2 === 0 ? 1 : 2;",
    replace: "const count = 1;",
    also: { find: " || votersCount - count < automaticVotersMin", replace: "" },
    seedsMax: 100,
  },
  {
    name: "late-check-counts-all-seconds",
    mode,
    foundBy: "absent members only",
    file: "master/cluster/raft-backend/membership/leader-admin.ts",
    find: "    this.#watch.check(observed, { term, lastLogIndex, voters, lostAfterChecks });\n",
    replace:
      "    const nowMs = this.#deps.clock.monotonicMs();\n" +
      "    const lateMs = nowMs - (this.checkedMs ?? nowMs);\n" +
      "    this.checkedMs = nowMs;\n" +
      "    for (let ms = 0; ms < Math.max(1, lateMs - 500); ms += memberCheckIntervalMs) {\n" +
      "      this.#watch.check(observed, { term, lastLogIndex, voters, lostAfterChecks });\n" +
      "    }\n",
    seedsMax: 500,
  },
  {
    name: "erased-member-keeps-its-id",
    mode,
    foundBy: "erased disk",
    file: "master/cluster/raft-backend/recovery/data-trust.ts",
    find: "const identity = { memberId: newId(), nodeId, createdMs: clock.wallMs() };",
    replace:
      "const memberId = Number(nodeId.slice(1)) + 1;\n" +
      "  const identity = { memberId, nodeId, createdMs: clock.wallMs() };",
    seedsMax: 50,
  },
  {
    name: "cluster-is-founded-without-delay",
    mode,
    foundBy: "one cluster",
    file: "master/cluster/raft-backend/recovery/existing-cluster.ts",
    find: "return nowMs - this.#agreed.sinceMs >= foundingDelayMs;",
    replace: "return true;",
    seedsMax: 200,
  },
  {
    name: "replacement-adds-a-voter",
    mode,
    foundBy: "voters replaced",
    file: "master/cluster/raft-backend/membership/membership-rules.ts",
    find: "  if (old !== undefined) return takePlace(view, record, old);\n",
    replace: "",
    seedsMax: 400,
  },
];
