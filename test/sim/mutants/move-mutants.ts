/** Known bugs of moves, takeovers and rewrites. Each splits the cluster, loses a write or stops it. */
import type { Mutant } from "./mutant.js";

const bugs: readonly Omit<Mutant, "pitfall">[] = [
  {
    name: "takeover-decides-before-it-waits",
    mode: "move",
    file: "kubernetes/moving/takeover.ts",
    find: "        const step = this.#nextStep();\n",
    replace:
      "        const next = this.#nextStep();\n" +
      '        const step = sinceMs !== undefined && next === "takenByOther" ? "take" : next;\n',
    foundBy: "one history",
    seedsMax: 200,
  },
  {
    name: "damaged-member-takes-over-again",
    mode: "move",
    file: "cluster/raft/raft-member.ts",
    find: "takeOver !== undefined && this.#identity.replaces === undefined",
    replace: "takeOver !== undefined",
    seedsMax: 200,
  },
  {
    name: "move-continues-during-a-cancellation",
    mode: "move",
    file: "kubernetes/moving/move-runner.ts",
    find: "    if (this.#isRunning) return;\n    this.#isRunning = true;\n    this.#run()\n",
    replace:
      "    const isSecond = this.#isRunning;\n" +
      '    if (isSecond && this.move?.phase !== "cancelling") return;\n' +
      "    this.#isRunning = true;\n    this.#run(isSecond)\n",
    also: {
      find: "{ clusterUuid, version, move }",
      replace: '{ clusterUuid, version, move: arguments[0] ? { ...move, phase: "closed" } : move }',
    },
    seedsMax: 400,
  },
  {
    name: "timed-out-reopening-counts-as-failed",
    mode: "move",
    file: "kubernetes/moving/move-steps.ts",
    find: "  if (isCancelled || raft",
    replace: '  if (isCancelled) return { kind: "handOver" };\n  if (raft',
    seedsMax: 400,
  },
  {
    name: "claim-without-a-snapshot-is-overwritten",
    mode: "move",
    file: "kubernetes/log/log-fences.ts",
    find: "  const first = highest + 1 + ",
    replace:
      '  const isClaim = slotFor(survey, highest)?.marker?.kind === "move";\n' +
      "  const isOpen = isClaim && slotFor(survey, highest - 1)?.position !== highest - 1 &&\n" +
      "    (survey.snapshot?.position ?? 0) < highest - 1;\n" +
      "  const first = highest + (isOpen ? 0 : 1) + ",
    seedsMax: 600,
  },
  {
    name: "deleted-end-of-the-log-is-written-again",
    mode: "disaster",
    file: "kubernetes/log/log-ring.ts",
    find: "    ...(uid !== undefined && { next: { uid, resourceVersion } }),\n",
    replace: "",
    seedsMax: 600,
  },
  {
    name: "master-continues-at-once-after-an-outage",
    mode: "disaster",
    file: "kubernetes/log/outage-watch.ts",
    find: "isOutage ?",
    replace: "this.#contactMs === -Infinity ?",
    seedsMax: 600,
  },
  {
    name: "fast-restore-is-no-outage",
    mode: "disaster",
    file: "kubernetes/log/outage-watch.ts",
    find: "isOutage = wasBroken || ",
    replace: "isOutage = ",
    seedsMax: 600,
  },
  {
    name: "takeover-trusts-a-restored-request",
    mode: "disaster",
    file: "kubernetes/moving/takeover.ts",
    find: "    return wasOpen ? Number.NEGATIVE_INFINITY : witnessedAtMs;",
    replace: "    return Number.NEGATIVE_INFINITY;",
    seedsMax: 600,
  },
  {
    name: "new-leader-ignores-a-requested-move",
    mode: "move",
    file: "kubernetes/moving/move-to-kubernetes.ts",
    find: "      this.#runner.wake();\n      this.#wakeRegularly();\n",
    replace: "      if (this.wasRequested) this.#runner.wake();\n      this.#wakeRegularly();\n",
    also: {
      find: "      this.#requireMovable();\n",
      replace: "      this.#requireMovable();\n      this.wasRequested = true;\n",
    },
    foundBy: "liveness",
    seedsMax: 200,
  },
  {
    name: "old-leader-repeats-a-cancelled-move",
    mode: "move",
    file: "kubernetes/moving/move-to-kubernetes.ts",
    find: "      this.#runner.wake();\n      this.#wakeRegularly();\n",
    replace:
      '      if (this.#deps.side.epoch() > this.requestEpoch) this.move("kubernetes", {}).catch(() => {});\n' +
      "      this.#runner.wake();\n      this.#wakeRegularly();\n",
    also: {
      find: "      this.#requireMovable();\n",
      replace: "      this.#requireMovable();\n      this.requestEpoch ??= epoch;\n",
    },
    foundBy: "cancellation is final",
    seedsMax: 400,
  },
  {
    name: "takeover-is-never-marked-as-finished",
    mode: "move",
    file: "cluster/raft/takeover.ts",
    find: "    endTakeover(disk, dataDir);\n    onDurable?.();\n",
    replace: "",
    also: {
      find: "if (hasStartedTakeover) endTakeover(disk, dataDir);",
      replace: "if (hasStartedTakeover) return formation;",
    },
    foundBy: "equal entries",
    seedsMax: 200,
  },
  {
    name: "takeover-deletes-the-previous-data",
    mode: "move",
    file: "cluster/raft/takeover.ts",
    find: "    endTakeover(disk, dataDir);\n    onDurable?.();\n",
    replace: "",
    also: {
      find: "  setAsideTakeoverCopy(disk, dataDir, clock.wallMs());\n  const copy",
      replace: "  const copy",
    },
    foundBy: "data directory",
    seedsMax: 200,
  },
  {
    name: "rewrite-ignores-later-entries",
    mode: "disaster",
    file: "kubernetes/log/log-rewrite.ts",
    find: "...known }, survey);",
    replace:
      "}, { ...survey, masters: [], leasePosition: 0,\n" +
      "      slots: new Map([...survey.slots].filter(([, slot]) => slot.position <= after)) });",
    also: { find: "    await follower.readDespiteDamage();\n", replace: "" },
    foundBy: "one history",
    seedsMax: 400,
  },
  {
    name: "rewrite-waits-for-no-witness",
    mode: "disaster",
    file: "kubernetes/log/log-rewrite.ts",
    find: "await this.#checkWithWitnesses(",
    replace: "await this.#check(",
    foundBy: "one history",
    seedsMax: 400,
  },
  {
    name: "restored-log-ignores-the-raft-masters",
    mode: "disaster",
    file: "kubernetes/log/log-follower.ts",
    find: "    return isObsolete(cluster, leader, marks);",
    replace: "    return false;",
    foundBy: "one history",
    seedsMax: 400,
  },
  {
    name: "closed-masters-ignore-the-mark",
    mode: "disaster",
    file: "kubernetes/moving/move-steps.ts",
    find: "if (isMarkedByOthers(raft, log)) return true;",
    replace: "",
    seedsMax: 400,
  },
  {
    name: "no-mark-after-a-restored-backup",
    mode: "disaster",
    file: "kubernetes/log/raft-mark.ts",
    find: '  if (clusterUuid === "" || ',
    replace: "  if (cluster.backendMove === undefined || ",
    foundBy: "one history",
    seedsMax: 400,
  },
  {
    name: "no-mark-during-a-later-move",
    mode: "disaster",
    file: "kubernetes/log/raft-mark.ts",
    find: "return { clusterUuid, version: move.id };",
    replace: "return undefined;",
    foundBy: "one history",
    seedsMax: 400,
  },
  {
    name: "cancellation-with-loss-reuses-versions",
    mode: "disaster",
    file: "state/commands/cluster.ts",
    find: "draft.skipVersions(lostVersionsCount({ version, nowMs: context.nowMs }))",
    replace: "draft.skipVersions(0)",
    foundBy: "one history",
    seedsMax: 400,
  },
  {
    name: "deleted-lease-stays-without-a-mark",
    mode: "disaster",
    file: "kubernetes/moving/log-guard.ts",
    find: "last?.hasLease !== false",
    replace: "last === undefined",
    foundBy: "one history",
    seedsMax: 600,
  },
  {
    name: "return-to-raft-ignores-the-data-nodes",
    mode: "disaster",
    file: "kubernetes/moving/move-to-kubernetes.ts",
    find: "if (acceptsDataLoss) await this.#requireNoDataNodes();",
    replace: "",
    foundBy: "fencing",
    seedsMax: 600,
  },
  {
    name: "copy-starts-below-the-lease",
    mode: "disaster",
    file: "kubernetes/log/log-fences.ts",
    find: "one > base), ...reportedBy(survey)];",
    replace: "one > base)];",
    also: { find: "[...written, ...reportedBy(survey)].some(", replace: "written.some(" },
    foundBy: "liveness",
    seedsMax: 400,
  },
];

export const moveMutants: readonly Mutant[] = bugs.map((bug) => ({ ...bug, pitfall: 0 }));
