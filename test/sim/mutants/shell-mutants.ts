/**
 * Known bugs around the consensus core: in the loop that drives it, the log on disk, snapshots and
 * restoring, proposals and reads, watches, and the rules of shards.
 */
import type { Mutant } from "./mutant.js";

export const shellMutants: readonly Mutant[] = [
  {
    // A crash can lose a vote or an entry that the member has confirmed.
    name: "driver-replies-before-disk",
    file: "master/cluster/raft-backend/replica/driver.ts",
    find: "    const messages = ready.sendAfterPersist;\n",
    replace: "    this.#send(ready.sendAfterPersist);\n    const messages: Message[] = [];\n",
    seedsMax: 10,
  },
  {
    // A sync also confirms the next batch, which a crash can still lose.
    name: "driver-counts-unsynced-as-durable",
    file: "master/cluster/raft-backend/replica/driver.ts",
    find: "mark > seq && !isEmpty",
    replace: "mark > seq + 1 && !isEmpty",
    seedsMax: 20,
  },
  {
    // A power loss drops entries that were reported as durable.
    name: "wal-batch-not-synced",
    file: "master/storage/wal/writer.ts",
    find: 'openFile(path, "durable")',
    replace: 'openFile(path, "readWrite")',
    seedsMax: 50,
  },
  {
    // A vote without entries is not written, so the member can vote twice after a restart.
    name: "wal-vote-left-out",
    file: "master/storage/wal/record.ts",
    find: "voteFrom: group === 0 ? batch.hardState : undefined,",
    replace: "voteFrom: group === 0 && entries.length > 0 ? batch.hardState : undefined,",
    seedsMax: 50,
  },
  {
    name: "wal-commit-in-the-last-record-only",
    alsoMode: "lost-masters",
    foundBy: "membership commits on disk",
    file: "master/storage/wal/record.ts",
    find: "commit: commitWith(entries, batch.hardState),",
    replace: "commit: group === lastGroup ? batch.hardState?.commit : undefined,",
    seedsMax: 200,
  },
  {
    // A power loss can remove a new segment with its synced entries.
    name: "wal-segment-name-not-synced",
    file: "master/storage/wal/segment.ts",
    find: "    yield (disk) => disk.syncDirectory(this.#directory);\n",
    replace: "",
    seedsMax: 100,
  },
  {
    // A restart finds a gap between the snapshot and the log.
    name: "wal-deletes-needed-segments",
    file: "master/storage/wal/writer.ts",
    find: "if (segment.highestLogIndex > this.#state.floorLogIndex) break;",
    replace: "if (segment.highestLogIndex > this.#state.floorLogIndex + 20) break;",
    seedsMax: 50,
  },
  {
    // A crash between the two steps leaves neither the entries nor the snapshot.
    name: "snapshot-after-compaction",
    file: "master/cluster/raft-backend/persistence/persistence.ts",
    find: "    const bytes = await this.#write(state);\n",
    replace: "    wal.truncatePrefix(logIndex);\n    const bytes = await this.#write(state);\n",
    seedsMax: 400,
  },
  {
    // A power loss can damage the snapshot after the log was compacted.
    name: "snapshot-not-synced",
    file: "master/storage/snapshot/snapshot-store.ts",
    find:
      '    assert(this.#isOpen, "a snapshot is completed once");\n    try {\n' +
      "      await this.#disk.background.fdatasync(this.#file);\n",
    replace:
      '    assert(this.#isOpen, "a snapshot is completed once");\n    try {\n' +
      "      await Promise.resolve();\n",
    seedsMax: 400,
  },
  {
    // A restart applies uncommitted entries, which a leader can still replace.
    name: "restore-commits-what-is-there",
    file: "master/cluster/raft-backend/persistence/restore.ts",
    find: "Math.max(Math.min(hardState.commit, last), machine.logIndex)",
    replace: "Math.max(last, machine.logIndex)",
    seedsMax: 100,
  },
  {
    // After a restart, the member can vote again in the same term.
    name: "restore-forgets-vote",
    file: "master/cluster/raft-backend/persistence/restore.ts",
    find: "known ? hardState :",
    replace: "known ? { term: hardState.term, vote: noMember } :",
    seedsMax: 400,
  },
  {
    name: "proposal-tag-not-checked",
    file: "master/cluster/raft-backend/replica/proposals.ts",
    find: "    if (this.#appendedTags.has(tag)) return { accepted: true };\n",
    replace: "",
    seedsMax: 20,
  },
  {
    name: "proposal-offered-before-decided",
    file: "master/cluster/raft-backend/replica/proposals.ts",
    find: "        if (this.#route?.leader()?.epoch !== call.epoch) continue;\n",
    replace: "",
    foundBy: "once only",
    seedsMax: 500,
  },
  {
    name: "proposal-hidden-counts-as-lost",
    file: "master/cluster/raft-backend/replica/proposals.ts",
    find: 'if (call.epoch !== 0) finish(call, { kind: "hidden" });',
    replace: 'if (call.epoch !== 0) finish(call, { kind: "lost" });',
    seedsMax: 300,
  },
  {
    // The read misses committed writes that the member has not applied yet.
    name: "read-before-applied",
    file: "master/cluster/raft-backend/replica/reads.ts",
    find: "if (response.logIndex <= (this.#driver?.appliedLogIndex ?? 0)) {",
    replace: "if (response.logIndex > 0) {",
    seedsMax: 50,
  },
  {
    // After a snapshot, a watch delivers a version that it has already delivered.
    name: "watch-repeats-after-install",
    file: "master/cluster/machine/watch-hub.ts",
    find: "if (!this.#watchers.has(watcher) || state.version <= watcher.version) continue;",
    replace: "if (!this.#watchers.has(watcher)) continue;",
    seedsMax: 100,
  },
  {
    // A resumed watch skips one version.
    name: "watch-loses-one-on-resume",
    file: "master/cluster/machine/watch-hub.ts",
    find: "const first = this.#historyStart + (watcher.version - oldest);",
    replace:
      "const first = this.#historyStart + (watcher.version - oldest) + 1;\n" +
      "    watcher.version += 1;",
    seedsMax: 50,
  },
  {
    // The member never accepts writes again after its disk was full.
    name: "writes-stay-refused-when-there-is-room",
    file: "master/cluster/raft-backend/replica/disk-watch.ts",
    find: 'this.#refusal = action.kind === "refuse" ? this.#describe(disks) : undefined;',
    replace: 'if (action.kind === "refuse") this.#refusal = this.#describe(disks);',
    seedsMax: 400,
  },
  {
    // The result depends on the memory layout of the entry, so the states diverge.
    name: "members-apply-one-entry-differently",
    file: "master/cluster/machine/machine.ts",
    find: "steps: this.#outcomeOf(command, envelope)",
    replace:
      "steps: this.#outcomeOf(command, " +
      "{ ...envelope, uuid: envelope.uuid.slice(1) + String(entry.data.byteOffset % 7) })",
    seedsMax: 20,
  },
  {
    name: "swap-keeps-primary-term",
    file: "master/state/indices/shard-copies.ts",
    find: "return { ...promoted, primaryTerm: shard.primaryTerm + 1 };",
    replace: "return promoted;",
    seedsMax: 100,
  },
  {
    name: "promotes-copy-that-recovers",
    file: "master/state/indices/shard-copies.ts",
    find: "    (copy) => isActive(copy) && shard.inSync.includes(copy.allocationId),\n",
    replace: '    (copy) => copy.state === "INITIALIZING" && copy.role === "replica",\n',
    seedsMax: 400,
  },
  {
    name: "lost-copy-stays-in-sync",
    file: "master/state/indices/shard-copies.ts",
    find: "return promoteIfNeeded(dropInSync(lost, copy.allocationId));",
    replace: "return promoteIfNeeded(lost);",
    seedsMax: 400,
  },
  {
    name: "late-empty-replica-becomes-in-sync",
    file: "master/state/commands/shard-reports.ts",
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
    file: "node/library/copies/shard-requests.ts",
    find: "    if (source !== null) this.#deps.recoveries.recover(copy, source);\n",
    replace:
      "    if (source !== null) this.#deps.recoveries.recover(copy, source);\n" +
      '    else if (copy.record.role === "primary") {\n' +
      "      copy.authority = newAuthority(copy.record.primaryTerm, [], []);\n" +
      "    }\n",
    foundBy: "documents",
    seedsMax: 100,
  },
  {
    // The states of the followers fall behind without an error.
    name: "followers-never-apply",
    file: "master/cluster/raft-backend/replica/driver.ts",
    find: "    this.#unapplied.push(...ready.committed);\n",
    replace:
      '    if (this.#softState.role === "leader") this.#unapplied.push(...ready.committed);\n',
    seedsMax: 20,
  },
];
