/** Known bugs in the pure functions, each of which the search must find. */
import type { Mutation } from "../mutants/mutant.js";

export interface SearchMutant extends Mutation {
  readonly scenario: string;
  readonly violation: string;
}

const twoSides = "two sides accept writes";
const lostWrite = "an acknowledged write is lost";

export const searchMutants: readonly SearchMutant[] = [
  {
    name: "second-master-takes-over",
    file: "master/kubernetes/moving/takeover-steps.ts",
    find: 'return "takenByOther";',
    replace: 'return "take";',
    scenario: "to-raft",
    violation: twoSides,
  },
  {
    name: "cancellation-reopens-without-a-fence",
    file: "master/state/backend-move.ts",
    find: 'move.phase === "copying" || side === "kubernetes"',
    replace: "true",
    scenario: "to-kubernetes",
    violation: twoSides,
  },
  {
    name: "hand-over-follows-a-timed-out-reopening",
    file: "master/kubernetes/moving/move-steps.ts",
    find: "  if (isCancelled || raft",
    replace: '  if (isCancelled) return { kind: "handOver" };\n  if (raft',
    scenario: "to-kubernetes",
    violation: twoSides,
  },
  {
    name: "leader-trusts-the-fence-of-another-leader",
    file: "master/kubernetes/moving/move-steps.ts",
    find: "  if (isCancelled || raft",
    replace:
      '  if (isCancelled && unread.claimedMoveId === undefined) return { kind: "reopen" };\n  if (raft',
    scenario: "begun-by-0.5",
    violation: twoSides,
  },
  {
    name: "late-close-follows-a-cancellation",
    file: "master/state/backend-move.ts",
    find: 'close: ["copying"],',
    replace: 'close: ["copying", "cancelled"],',
    scenario: "to-kubernetes",
    violation: "a cancelled move has finished",
  },
  {
    name: "claim-without-a-snapshot-is-no-end",
    file: "master/kubernetes/log/log-fences.ts",
    find: "  const highest = Math.max(...ends);\n",
    replace:
      "  const top = Math.max(...ends);\n" +
      "  const isOpen = slotFor(survey, top)?.marker && (survey.snapshot?.position ?? 0) < top - 1;\n" +
      "  if (isOpen) return { end: top, claim: { position: top + ringSize, over: slotFor(survey, top).resourceVersion }, fences: [] };\n" +
      "  const highest = top;\n",
    also: { find: "!hasGrown && endsOf(survey).every((one) => planned.has(one))", replace: "true" },
    scenario: "to-kubernetes",
    violation: lostWrite,
  },
  {
    name: "closed-raft-copies-into-an-emptied-log",
    file: "master/kubernetes/moving/move-steps.ts",
    find: "  if (hasThisMove && !unread.isIncomplete) return",
    replace: "  if (!isForeign) return",
    scenario: "everything",
    violation: lostWrite,
  },
  {
    name: "move-replaces-another-cluster",
    file: "master/kubernetes/moving/move-steps.ts",
    find: "return holdsNothing && backendOf(cluster)",
    replace: "return backendOf(cluster)",
    scenario: "two-moves",
    violation: "a move has replaced another cluster",
  },
  {
    name: "rewrite-ignores-later-entries",
    file: "master/kubernetes/log/rewrite-rules.ts",
    find: "if (highest > position) {",
    replace: "if (false) {",
    scenario: "rewrites",
    violation: lostWrite,
  },
  {
    name: "new-leader-does-not-hand-over",
    file: "master/kubernetes/moving/move-steps.ts",
    find: ': "handOver" };',
    replace: ': "awaitLeader" };',
    scenario: "to-kubernetes",
    violation: "no side ever accepts writes",
  },
];
