/**
 * Known bugs around the consensus core: in the loop that drives it, the log on disk, snapshots and
 * restoring, proposals and reads, watches, and the rules of shards.
 */
import type { Mutant } from "./mutant.js";

/** See the file comment. */
export const shellMutants: readonly Mutant[] = [
  {
    name: "driver-replies-before-disk",
    pitfall: 9,
    file: "cluster/raft/replica/driver.ts",
    find: "    const messages = ready.sendAfterPersist;\n",
    replace: "    this.#send(ready.sendAfterPersist);\n    const messages: Message[] = [];\n",
    seedsMax: 10,
  },
  {
    name: "driver-counts-unsynced-as-durable",
    pitfall: 12,
    file: "cluster/raft/replica/driver.ts",
    find: "mark > seq && !isEmpty",
    replace: "mark > seq + 1 && !isEmpty",
    seedsMax: 20,
  },
  {
    name: "wal-batch-not-synced",
    pitfall: 9,
    file: "storage/wal/writer.ts",
    find: 'openFile(path, "durable")',
    replace: 'openFile(path, "readWrite")',
    seedsMax: 50,
  },
  {
    name: "wal-vote-left-out",
    pitfall: 10,
    file: "storage/wal/record.ts",
    find: "voteFrom: group === 0 ? batch.hardState : undefined,",
    replace: "voteFrom: group === 0 && entries.length > 0 ? batch.hardState : undefined,",
    seedsMax: 50,
  },
  {
    name: "wal-commit-in-the-last-record-only",
    pitfall: 0,
    alsoMode: "lost-masters",
    foundBy: "membership commits on disk",
    file: "storage/wal/record.ts",
    find: "commit: commitWith(entries, batch.hardState),",
    replace: "commit: group === lastGroup ? batch.hardState?.commit : undefined,",
    seedsMax: 200,
  },
  {
    name: "wal-segment-name-not-synced",
    pitfall: 36,
    file: "storage/wal/segment.ts",
    find: "    yield (disk) => disk.syncDirectory(this.#directory);\n",
    replace: "",
    seedsMax: 100,
  },
  {
    name: "wal-deletes-needed-segments",
    pitfall: 36,
    file: "storage/wal/writer.ts",
    find: "if (segment.highestLogIndex > this.#state.floorLogIndex) break;",
    replace: "if (segment.highestLogIndex > this.#state.floorLogIndex + 20) break;",
    seedsMax: 50,
  },
  {
    name: "snapshot-after-compaction",
    pitfall: 36,
    file: "cluster/raft/persistence/persistence.ts",
    find: "    const bytes = await this.#write(state);\n",
    replace: "    wal.truncatePrefix(logIndex);\n    const bytes = await this.#write(state);\n",
    seedsMax: 400,
  },
  {
    name: "snapshot-not-synced",
    pitfall: 36,
    file: "storage/snapshot/snapshot-store.ts",
    find:
      '    assert(this.#isOpen, "a snapshot is completed once");\n    try {\n' +
      "      await this.#disk.background.fdatasync(this.#file);\n",
    replace:
      '    assert(this.#isOpen, "a snapshot is completed once");\n    try {\n' +
      "      await Promise.resolve();\n",
    seedsMax: 400,
  },
  {
    name: "restore-commits-what-is-there",
    pitfall: 36,
    file: "cluster/raft/persistence/restore.ts",
    find: "Math.max(Math.min(hardState.commit, last), machine.logIndex)",
    replace: "Math.max(last, machine.logIndex)",
    seedsMax: 100,
  },
  {
    name: "restore-forgets-vote",
    pitfall: 10,
    file: "cluster/raft/persistence/restore.ts",
    find: "known ? hardState :",
    replace: "known ? { term: hardState.term, vote: noMember } :",
    seedsMax: 400,
  },
  {
    name: "proposal-tag-not-checked",
    pitfall: 0,
    file: "cluster/raft/replica/proposals.ts",
    find: "    if (this.#appendedTags.has(tag)) return { accepted: true };\n",
    replace: "",
    seedsMax: 20,
  },
  {
    name: "proposal-offered-before-decided",
    pitfall: 0,
    file: "cluster/raft/replica/proposals.ts",
    find: "        if (this.#route?.leader()?.epoch !== call.epoch) continue;\n",
    replace: "",
    seedsMax: 500,
  },
  {
    name: "proposal-hidden-counts-as-lost",
    pitfall: 0,
    file: "cluster/raft/replica/proposals.ts",
    find: 'if (call.epoch !== 0) finish(call, { kind: "hidden" });',
    replace: 'if (call.epoch !== 0) finish(call, { kind: "lost" });',
    seedsMax: 300,
  },
  {
    name: "read-before-applied",
    pitfall: 19,
    file: "cluster/raft/replica/reads.ts",
    find: "if (answer.logIndex <= (this.#driver?.appliedLogIndex ?? 0)) {",
    replace: "if (answer.logIndex > 0) {",
    seedsMax: 50,
  },
  {
    name: "watch-repeats-after-install",
    pitfall: 44,
    file: "cluster/machine/watch-hub.ts",
    find: "if (!this.#watchers.has(watcher) || state.version <= watcher.version) continue;",
    replace: "if (!this.#watchers.has(watcher)) continue;",
    seedsMax: 100,
  },
  {
    name: "watch-loses-one-on-resume",
    pitfall: 44,
    file: "cluster/machine/watch-hub.ts",
    find: "const first = this.#historyStart + (watcher.version - oldest);",
    replace:
      "const first = this.#historyStart + (watcher.version - oldest) + 1;\n" +
      "    watcher.version += 1;",
    seedsMax: 50,
  },
  {
    name: "writes-stay-refused-when-there-is-room",
    pitfall: 16,
    file: "cluster/raft/replica/disk-watch.ts",
    find: 'this.#refusal = action.kind === "refuse" ? this.#describe(disks) : undefined;',
    replace: 'if (action.kind === "refuse") this.#refusal = this.#describe(disks);',
    seedsMax: 400,
  },
  {
    name: "members-apply-one-entry-differently",
    pitfall: 40,
    file: "cluster/machine/machine.ts",
    find: "steps: this.#outcomeOf(command, envelope)",
    replace:
      "steps: this.#outcomeOf(command, " +
      "{ ...envelope, uuid: envelope.uuid.slice(1) + String(entry.data.byteOffset % 7) })",
    seedsMax: 20,
  },
  {
    name: "swap-keeps-primary-term",
    pitfall: 0,
    file: "state/shard-copies.ts",
    find: "return { ...promoted, primaryTerm: shard.primaryTerm + 1 };",
    replace: "return promoted;",
    seedsMax: 100,
  },
  {
    name: "promotes-copy-that-recovers",
    pitfall: 0,
    file: "state/shard-copies.ts",
    find: "    (copy) => isActive(copy) && shard.inSync.includes(copy.allocationId),\n",
    replace: '    (copy) => copy.state === "INITIALIZING" && copy.role === "replica",\n',
    seedsMax: 400,
  },
  {
    name: "lost-copy-stays-in-sync",
    pitfall: 0,
    file: "state/shard-copies.ts",
    find: "return promoteIfNeeded(dropInSync(lost, copy.allocationId));",
    replace: "return promoteIfNeeded(lost);",
    seedsMax: 400,
  },
  {
    name: "late-empty-replica-becomes-in-sync",
    pitfall: 0,
    file: "state/commands/shard-reports.ts",
    find: "      for (const item of items) cancelLateReplicas(draft, item);\n",
    replace: "",
    also: {
      find: "isCreatedEmpty && isLate",
      replace: "false",
    },
    seedsMax: 100,
  },
  {
    name: "primary-accepts-before-it-knows-its-replicas",
    pitfall: 0,
    file: "node-library/copies/shard-orders.ts",
    find: "    if (source !== null) this.#deps.recoveries.recover(copy, source);\n",
    replace:
      "    if (source !== null) this.#deps.recoveries.recover(copy, source);\n" +
      '    else if (copy.record.role === "primary") {\n' +
      "      copy.authority = newAuthority(copy.record.primaryTerm, []);\n" +
      "    }\n",
    seedsMax: 100,
  },
  {
    name: "followers-never-apply",
    pitfall: 42,
    file: "cluster/raft/replica/driver.ts",
    find: "    this.#unapplied.push(...ready.committed);\n",
    replace:
      '    if (this.#softState.role === "leader") this.#unapplied.push(...ready.committed);\n',
    seedsMax: 20,
  },
];
