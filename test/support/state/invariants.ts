/**
 * Checks the invariants of cluster states and their transitions, independently of the production
 * code. Each check returns its violations: `unless(condition, where, problem)` yields the text
 * "where problem" if the condition is false. invariants.test.ts matches many of these texts.
 */
import { incarnationGapCountMin } from "../../../src/common/base/unused-numbers.js";
import { isEnabled } from "../../../src/master/state/versions.js";
import { compareStrings } from "../../../src/common/base/sorted.js";
import { compareDangling } from "../../../src/master/state/commands/nodes.js";
import type { StateDelta } from "../../../src/master/state/changes.js";
import { limits } from "../../../src/common/model/limits.js";
import {
  type ClusterState,
  formerPrimaries,
  backendOf,
  type IndexRecord,
  intentKey,
  isActive,
  isRelocationTarget,
  moveKey,
  type NodeIntent,
  type NodeRecord,
  primaryOf,
  type ShardCopy,
  type ShardRecord,
} from "../../../src/common/model/model.js";
import { optionsOf } from "../../../src/master/state/commands/aliases.js";
import { indexNamesOfAlias } from "../../../src/master/state/health.js";
import { outlineOf, templateKey } from "../../../src/common/model/template.js";
import { lostReplicas } from "../../../src/master/state/indices/lost-replicas.js";

/** Skips the records that `state` shares with `validState`, which has already passed this check. */
export function checkState(state: ClusterState, validState?: ClusterState): string[] {
  const problems: string[] = [];
  const isEarlier = validState !== undefined && validState.version <= state.version;
  const checked = isEarlier ? validState : undefined;
  if (state.nodes !== checked?.nodes) {
    for (const [key, node] of state.nodes.entries()) problems.push(...checkNode(key, node));
  }
  for (const [name, index] of state.indices.entries()) {
    problems.push(...checkIndex(state, name, index, checked));
    const isUnchanged = state.nodes === checked?.nodes && index === checked.indices.get(name);
    if (!isUnchanged) problems.push(...checkEngineKinds(state, index));
  }
  for (const [uuid, tombstone] of state.tombstones.entries()) {
    const where = `tombstone ${uuid}`; // A deleted index. Its holders are the nodes with its files.
    problems.push(
      ...unless(tombstone.indexUuid === uuid, where, "is stored under a wrong UUID"),
      ...unless(Object.keys(tombstone.holders).length > 0, where, "has no holder"),
      ...unless(Object.values(tombstone.holders).every(isAscending), where, "is not sorted"),
    );
  }
  const { tombstones } = state;
  problems.push(...unless(tombstones.size <= limits.tombstonesCountMax, "tombstones", "overflow"));
  for (const [key, intent] of state.intents.entries()) problems.push(...checkIntent(key, intent));
  problems.push(...unless(state.intents.size <= limits.intentsCountMax, "intents", "overflow"));
  problems.push(
    ...checkBackups(state),
    ...checkMoveRecords(state, checked),
    ...checkCatalogue(state),
    ...checkSnapshotJobs(state),
    ...checkStreams(state),
  );
  return problems;
}

/** Returns the shards that an index has in `state`. Empty if its UUID or settings differ there. */
export function shardsIn(
  state: ClusterState | undefined,
  { name, uuid, settings }: IndexRecord,
): readonly ShardRecord[] {
  const other = state?.indices.get(name);
  const isSame = other?.uuid === uuid && other.settings === settings;
  return isSame ? other.shards : [];
}

/** The nodes of all copies of an index must have the index's storage engine. */
function checkEngineKinds(
  { nodes }: ClusterState,
  { name, engineKind, shards }: IndexRecord,
): string[] {
  const problems: string[] = [];
  for (const { copies } of shards) {
    for (const { state, nodeId } of copies) {
      if (state === "UNASSIGNED" || nodes.get(nodeId)?.engineKind === engineKind) continue;
      problems.push(`index ${name} has a copy on ${nodeId}, which has another storage engine`);
    }
  }
  return problems;
}

function checkSnapshotJobs({ snapshotJobs, repositories }: ClusterState): string[] {
  const jobs = [...snapshotJobs.values()];
  const running = jobs.filter(({ stage }) => stage === "running").map((job) => job.repository);
  const areWritable = jobs.every((job) => repositories.get(job.repository)?.isReadOnly === false);
  return [
    ...unless(isUnique(running), "a repository", "has two running snapshots"),
    ...unless(areWritable, "a snapshot job", "has no writable repository"),
  ];
}

function checkStreams(state: ClusterState): string[] {
  const backing = [...state.indices.values()].filter(({ stream }) => stream !== undefined);
  const generationOf = ({ stream }: IndexRecord): number => stream?.generation ?? 0;
  return [...Map.groupBy(backing, ({ stream }) => stream?.name ?? "")].flatMap(([name, all]) => {
    const where = `stream ${name}`;
    const [newest, ...older] = all.sort((a, b) => generationOf(b) - generationOf(a));
    const writesNewest = all.every((one) => optionsOf(one, name).isWriteIndex === (one === newest));
    const names = all.map((index) => index.name).sort();
    return [
      ...unless(writesNewest, where, "does not write only to its newest index"),
      ...unless(
        names.join() === indexNamesOfAlias(state, name).join(),
        where,
        "differs from its alias",
      ),
      ...unless(
        older.every((one) => one.rollovers?.[name]),
        where,
        "lacks a rollover record",
      ),
    ];
  });
}

function checkLifecycle(where: string, state: ClusterState, index: IndexRecord): string[] {
  const { lifecycle, settings } = index;
  if (lifecycle === undefined || lifecycle.paused) return [];
  const states = state.lifecyclePolicies.get(lifecycle.policy)?.states ?? [];
  const isBlocked = settings.custom["index.blocks.write"] === "true";
  return [
    ...unless(
      states.some(({ name }) => name === lifecycle.state),
      where,
      "has an unknown policy or state",
    ),
    ...unless(lifecycle.proof === undefined || isBlocked, where, "has a proof, but accepts writes"),
  ];
}

function checkRestore(
  where: string,
  index: IndexRecord,
  { everStarted, copies }: ShardRecord,
): string[] {
  if (index.restoredFrom !== undefined && !everStarted) {
    const isAlone = copies.every(({ role, state }) => role === "primary" || state === "UNASSIGNED");
    return unless(isAlone, where, "has a replica before it is restored");
  }
  const restores = copies.some((copy) => "source" in copy && copy.source === "snapshot");
  return unless(!restores, where, "is restored without a snapshot, or after its start");
}

function checkBackups({ backups, version }: ClusterState): string[] {
  const isSorted = backups.every(({ atMs }, i) => atMs >= (backups[i - 1]?.atMs ?? 0));
  const areOlder = backups.every((backup) => backup.version < version);
  return [
    ...unless(backups.length <= limits.backupsCountMax, "backups", "exceed their limit"),
    ...unless(isSorted, "backups", "are not sorted by time"),
    ...unless(isUnique(backups.map((backup) => String(backup.version))), "backups", "are repeated"),
    ...unless(areOlder, "a backup", "is not older than the state"),
  ];
}

/** Versions grow by 1. They jump if a move is cancelled with data loss, and in a takeover. */
function isNextVersion(before: ClusterState, after: ClusterState): boolean {
  const skipsVersions =
    isEnabled(before, "skippedVersions") &&
    before.backendMove?.acceptsDataLoss === true &&
    after.backendMove?.phase === "cancelled";
  const isTakeover = before.adopted?.firstVersion !== after.adopted?.firstVersion;
  return skipsVersions || isTakeover
    ? after.version > before.version + incarnationGapCountMin
    : after.version === before.version + 1;
}

/** Checks one transition: the states before and after a command, and its list of changes. */
export function checkDelta({ before, after, changes }: StateDelta): string[] {
  if (before === after) return unless(changes.length === 0, "an unchanged state", "has changes");
  const problems = [
    ...unless(isNextVersion(before, after), "version", "did not grow by one"),
    ...unless(changes.length > 0, "a transition", "has no changes"),
  ];
  // A switch between the backends (Raft and Kubernetes) must be the only change of the transition.
  const isInitialized = before.clusterUuid !== "";
  const isSwitch = isInitialized && backendOf(before) !== backendOf(after);
  // A switch that loses entries also drops the unfinished snapshots, and holds the deletions.
  const isLoss = before.backendMove?.acceptsDataLoss === true;
  const others = changes.filter(
    ({ kind }) => !isLoss || !["snapshotJob", "settings"].includes(kind),
  );
  problems.push(...unless(!isSwitch || others.length === 1, "a switch", "has other changes"));
  // `after.moves` is a ring buffer of shard moves. `changes` must list each new record in it.
  const addedCount = after.lastMoveSeq - before.lastMoveSeq;
  const moveChanges = changes.filter((change) => change.kind === "move");
  const expectedCount = Math.min(addedCount, limits.moveRecordsCountMax);
  problems.push(
    ...unless(addedCount >= 0, "the ring of moves", "went back"),
    ...unless(moveChanges.length === expectedCount, "the ring of moves", "has unlisted changes"),
  );
  for (const [name, index] of after.indices.entries()) {
    const earlier = before.indices.get(name);
    if (earlier === undefined || earlier.uuid !== index.uuid || earlier === index) continue;
    const keepsEngine = earlier.engineKind === index.engineKind;
    if (!keepsEngine && earlier.shards.some(({ everStarted }) => everStarted)) {
      problems.push(`index ${name} changed its storage engine after a shard started`);
    }
    for (const [number, shard] of index.shards.entries()) {
      const shardKey = `${name}/${String(number)}`;
      const old = earlier.shards[number];
      if (old === undefined) problems.push(`index ${name} gained a shard`);
      else if (old !== shard) problems.push(...checkShardChange(shardKey, old, shard));
    }
  }
  return problems;
}

function checkNode(key: string, node: NodeRecord): string[] {
  const where = `node ${key}`;
  const { dangling } = node; // Shards on the node's disk that the cluster state does not know.
  const isSorted = dangling.every((item, position) => {
    const previous = dangling[position - 1];
    return previous === undefined || compareDangling(previous, item) < 0;
  });
  return [
    ...unless(node.nodeId === key, where, "is under another id"),
    ...unless(isAscending(node.capabilities), where, "has unsorted capabilities"),
    ...unless(isSorted, where, "has unsorted dangling shards"),
    ...unless(dangling.length <= limits.danglingShardsPerNodeMax, where, "exceeds dangling limit"),
  ];
}

function checkIndex(
  state: ClusterState,
  name: string,
  index: IndexRecord,
  checked: ClusterState | undefined,
): string[] {
  const where = `index ${name}`;
  const problems = [
    ...unless(index.name === name, where, "is stored under a wrong name"),
    ...unless(index.version <= state.version, where, "is newer than the state"),
    ...unless(index.shards.length === index.settings.numberOfShards, where, "lacks shards"),
    ...unless(!state.tombstones.has(index.uuid), where, "is deleted too"), // It has a tombstone.
  ];
  problems.push(...checkLifecycle(where, state, index));
  const expectedCount = 1 + index.settings.numberOfReplicas;
  const checkedShards = shardsIn(checked, index);
  for (const [number, shard] of index.shards.entries()) {
    const isUnchanged = shard === checkedShards[number];
    if (isUnchanged && state.nodes === checked?.nodes) continue;
    const whereShard = `shard ${name}/${String(number)}`;
    for (const copy of shard.copies) problems.push(...checkNodeOfCopy(whereShard, copy, state));
    problems.push(...checkLostReplicas(whereShard, shard, state));
    if (isUnchanged) continue;
    const nonTargets = shard.copies.filter((copy) => !isRelocationTarget(copy));
    problems.push(
      ...unless(shard.number === number, whereShard, "has another number"),
      ...unless(shard.version <= state.version, whereShard, "is newer than the state"),
      ...unless(nonTargets.length === expectedCount, whereShard, "has a wrong number of copies"),
      ...checkCopies(whereShard, shard),
      ...checkInSync(whereShard, shard),
      ...checkRestore(whereShard, index, shard),
    );
  }
  return problems;
}

/** A slot identifies a copy within its shard. Superseded copies only await their deletion. */
function checkCopies(where: string, shard: ShardRecord): string[] {
  const { copies, superseded } = shard;
  const slots = copies.map((copy) => copy.slot);
  const ids = [...copies, ...formerPrimaries(shard), ...superseded]
    .map((copy) => copy.allocationId)
    .filter((id) => id !== "");
  const nodeIds = copies.filter((copy) => copy.state !== "UNASSIGNED").map((copy) => copy.nodeId);
  const primaries = copies.filter((copy) => copy.role === "primary");
  return [
    ...unless(primaries.length === 1, where, "does not have one primary"),
    ...unless(!primaries.some(isRelocationTarget), where, "has a target as primary"),
    ...unless(isAscending(slots), where, "has unsorted or equal slots"),
    ...unless(isUnique(ids), where, "has an allocation id twice"),
    ...unless(isUnique(nodeIds), where, "has two copies on a node"),
    ...unless(superseded.length <= limits.supersededPerShardCountMax, where, "superseded overflow"),
    ...copies.flatMap((copy) => checkRelocation(where, shard, copy)),
    ...copies.flatMap((copy) => checkRecoverySource(where, shard, copy)),
    ...copies.flatMap((copy) => checkNoPlaceFlag(where, shard, copy)),
  ];
}

/** `noPlace` means that no node may hold the copy. Only a never-started primary can have it. */
function checkNoPlaceFlag(where: string, shard: ShardRecord, copy: ShardCopy): string[] {
  if (copy.state !== "UNASSIGNED" || copy.noPlace === undefined) return [];
  const isNew = copy.role === "primary" && !shard.everStarted;
  return unless(isNew, where, "has noPlace on a copy that is not a new primary");
}

/** The source and the target of a relocation must refer to each other's slots. */
function checkRelocation(where: string, shard: ShardRecord, copy: ShardCopy): string[] {
  const inSlot = (slot: number): ShardCopy | undefined =>
    shard.copies.find((other) => other.slot === slot);
  if (copy.state === "RELOCATING") {
    const target = inSlot(copy.targetSlot);
    const isMatched = target?.state === "INITIALIZING" && target.relocatesSlot === copy.slot;
    return unless(isMatched, where, "has a move without a target");
  }
  if (copy.state === "INITIALIZING" && isRelocationTarget(copy)) {
    const source = inSlot(copy.relocatesSlot);
    const isMatched = source?.state === "RELOCATING" && source.targetSlot === copy.slot;
    return unless(isMatched, where, "has a target without a move");
  }
  return [];
}

/**
 * Checks the recovery source. A replica recovers from its primary, unless the shard never started.
 * After the first start, a primary initializes only if an operator forced it to replace a lost one.
 * `former` is then the lost primary, which must stay in-sync until the forced one has started.
 */
function checkRecoverySource(where: string, shard: ShardRecord, copy: ShardCopy): string[] {
  if (copy.state !== "INITIALIZING") return [];
  const { former, source, role } = copy;
  if (role === "replica") {
    const hasValidSource = source === "peer" || (source === "empty" && !shard.everStarted);
    return [
      ...unless(hasValidSource, where, "has a replica that copies from no peer"),
      ...unless(former === undefined, where, "has a replica that was forced"),
    ];
  }
  const isForced = former !== undefined;
  const isAlone = shard.copies.every((other) => other === copy || other.state === "UNASSIGNED");
  return [
    ...unless(source !== "peer", where, "has a primary that copies from a peer"),
    ...unless(isForced === shard.everStarted, where, "has a wrong former primary"),
    ...unless(isForced || source !== "stale", where, "has files before it was started"),
    ...unless(
      !isForced || shard.inSync.includes(former.allocationId),
      where,
      "has a former primary that is not in-sync",
    ),
    ...unless(!isForced || isAlone, where, "has a forced primary beside other copies"),
  ];
}

function checkInSync(where: string, shard: ShardRecord): string[] {
  const { copies, inSync, everStarted } = shard;
  const primary = primaryOf(shard);
  const active = copies.filter(isActive);
  const mayBeInSync = copies.filter((copy) => isActive(copy) || copy.state === "UNASSIGNED");
  const knownIds = [...mayBeInSync, ...formerPrimaries(shard)].map((copy) => copy.allocationId);
  const isPrimaryActive = primary !== undefined && isActive(primary);
  const areActiveInSync = active.every((copy) => inSync.includes(copy.allocationId));
  const areInSyncKnown = inSync.every((id) => knownIds.includes(id));
  const hasInSync = inSync.length > 0; // Must be true from the first start on, and not before.
  return [
    ...unless(isAscending(inSync), where, "has an unsorted in-sync set"),
    ...unless(hasInSync === everStarted, where, "is in-sync exactly when ever started"),
    ...unless(areActiveInSync, where, "has an active copy that is not in-sync"),
    ...unless(active.length === 0 || isPrimaryActive, where, "is served without its primary"),
    ...unless(!isPrimaryActive || shard.primaryTerm > 0, where, "has a primary without a term"),
    ...unless(areInSyncKnown, where, "counts a copy as in-sync that it does not have"),
  ];
}

/** Only a node with `peer_recovery` waits until the leader has removed them from the set. */
function checkLostReplicas(where: string, shard: ShardRecord, state: ClusterState): string[] {
  if (lostReplicas(shard).length === 0) return [];
  const isAwaited = shard.copies
    .filter(isActive)
    .every(({ nodeId }) => state.nodes.get(nodeId)?.capabilities.includes("peer_recovery"));
  return [
    ...unless(isEnabled(state, "lostReplicas"), where, "has a lost replica before the upgrade"),
    ...unless(isAwaited, where, "has a lost replica that its primary does not wait for"),
  ];
}

function checkNodeOfCopy(where: string, copy: ShardCopy, state: ClusterState): string[] {
  if (copy.state === "UNASSIGNED") return [];
  const node = state.nodes.get(copy.nodeId);
  const prefix = `has a copy on ${copy.nodeId}, which is`;
  return [
    ...unless(node !== undefined, where, `${prefix} unknown`),
    ...unless(node?.status !== "offline", where, `${prefix} offline`),
    ...unless(copy.allocationId !== "", where, "has a copy without allocation ID"),
  ];
}

/** An intent is a request such as a drain. Its two start counts are both -1 until recorded. */
function checkIntent(key: string, intent: NodeIntent): string[] {
  const where = `intent ${key}`;
  const { kind, nodeId, replacementId, copiesAtStart, bytesAtStart } = intent;
  const hasStartCounts = copiesAtStart >= 0 && bytesAtStart >= 0;
  const lacksStartCounts = copiesAtStart === -1 && bytesAtStart === -1;
  return [
    ...unless(key === intentKey(kind, nodeId), where, "is under another key"),
    ...unless((kind === "replace") === (replacementId !== ""), where, "has a wrong replacement"),
    ...unless(replacementId !== nodeId, where, "is replaced by itself"),
    ...unless(hasStartCounts || lacksStartCounts, where, "has only one start count"),
  ];
}

/**
 * `state.moves` is a ring buffer of the newest shard moves. Each record links to the previous one
 * of its shard. This chain of links must have no gap within the buffer.
 */
function checkMoveRecords(state: ClusterState, checked: ClusterState | undefined): string[] {
  const { moves, lastMoveSeq } = state;
  const expectedSize = Math.min(lastMoveSeq, limits.moveRecordsCountMax);
  const problems = unless(moves.size === expectedSize, "the ring of moves", "has a wrong size");
  // If records were only appended since `checked`, the chains of unchanged shards need no check.
  let isOnlyAppended = checked !== undefined && checked.lastMoveSeq <= lastMoveSeq;
  const isUnchanged = moves === checked?.moves && lastMoveSeq === checked.lastMoveSeq;
  for (const [key, move] of isUnchanged ? [] : moves.entries()) {
    const isInRange = move.seq > lastMoveSeq - expectedSize && move.seq <= lastMoveSeq;
    if (isInRange && move === checked?.moves.get(key)) continue;
    if (move.seq <= (checked?.lastMoveSeq ?? 0)) isOnlyAppended = false;
    const where = `move ${key}`;
    problems.push(
      ...unless(key === moveKey(move.seq), where, "is under another key"),
      ...unless(isInRange, where, "is not among the newest"),
      ...unless(move.previous < move.seq, where, "follows a later one"),
      ...unless(move.version <= state.version, where, "is newer than the state"),
      ...unless(move.reason.length <= limits.moveReasonLengthMax, where, "has an overlong reason"),
    );
  }
  return [...problems, ...checkChains(state, isOnlyAppended ? checked : undefined)];
}

function checkChains(state: ClusterState, checked: ClusterState | undefined): string[] {
  const problems: string[] = [];
  for (const index of state.indices.values()) {
    const checkedShards = shardsIn(checked, index);
    for (const [number, shard] of index.shards.entries()) {
      if (shard !== checkedShards[number]) problems.push(...checkChain(state, index, shard));
    }
  }
  return problems;
}

function checkChain(state: ClusterState, index: IndexRecord, shard: ShardRecord): string[] {
  const where = `the moves of ${index.name}/${String(shard.number)}`;
  const problems = unless(
    shard.lastMoveSeq <= state.lastMoveSeq,
    where,
    "refer to a future record",
  );
  let seq = shard.lastMoveSeq; // Follows the links from the shard's newest record to its oldest.
  let move = state.moves.get(moveKey(seq));
  while (seq !== 0 && move?.seq === seq) {
    const isOwn = move.indexUuid === index.uuid && move.shard === shard.number;
    problems.push(...unless(isOwn, where, "have one of another shard"));
    if (move.previous >= seq) return problems; // `checkMoveRecords` reports this bad link.
    seq = move.previous;
    move = state.moves.get(moveKey(seq));
  }
  const lastEvictedSeq = state.lastMoveSeq - state.moves.size;
  return [...problems, ...unless(seq <= lastEvictedSeq || seq === 0, where, "have a gap")];
}

/**
 * Each assignment, removal and promotion of a copy must add a move record. An unassigned copy that
 * gets the role of an unassigned primary is not promoted yet: it gets its term when it starts.
 */
function checkHasMoveRecord(where: string, before: ShardRecord, after: ShardRecord): string[] {
  const placementOf = (shard: ShardRecord): string =>
    shard.copies
      .filter((copy) => copy.state !== "UNASSIGNED")
      .map((copy) => `${copy.allocationId}@${copy.nodeId}`)
      .sort(compareStrings)
      .join();
  const isSamePlacement = placementOf(before) === placementOf(after);
  const isWaiting = [before, after].every((one) => primaryOf(one)?.state === "UNASSIGNED");
  const isSamePrimary =
    primaryOf(before)?.slot === primaryOf(after)?.slot ||
    (isWaiting && before.primaryTerm === after.primaryTerm);
  const isRecorded = after.lastMoveSeq > before.lastMoveSeq;
  return [
    ...unless(after.lastMoveSeq >= before.lastMoveSeq, where, "lost its newest move"),
    ...unless(isRecorded || (isSamePlacement && isSamePrimary), where, "moved without a record"),
  ];
}

/** Terms never decrease. Unless forced, a new primary was in-sync or a relocation target. */
function checkShardChange(where: string, before: ShardRecord, after: ShardRecord): string[] {
  const oldPrimaryId = activePrimaryId(before);
  const newPrimaryId = activePrimaryId(after);
  const isNewPrimary = newPrimaryId !== undefined && newPrimaryId !== oldPrimaryId;
  const wasInSync = newPrimaryId !== undefined && before.inSync.includes(newPrimaryId);
  const promoted = before.copies.find((copy) => copy.allocationId === newPrimaryId);
  const isHandedOver =
    promoted !== undefined && isRelocationTarget(promoted) && oldPrimaryId !== undefined;
  const isForced = promoted?.state === "INITIALIZING" && promoted.former !== undefined;
  const isPromotion = isNewPrimary && before.everStarted && !isForced;
  const hasNewTerm = after.primaryTerm > before.primaryTerm;
  const wasEligible = wasInSync || isHandedOver;
  return [
    ...checkHasMoveRecord(where, before, after),
    ...checkForced(where, before, after),
    ...unless(after.primaryTerm >= before.primaryTerm, where, "went back to an earlier term"),
    ...unless(after.everStarted || !before.everStarted, where, "forgot that it was started"),
    ...unless(!isPromotion || hasNewTerm, where, "got another primary in the same term"),
    ...unless(!isPromotion || wasEligible, where, "promoted a copy that was not in-sync"),
  ];
}

/** A forced primary gets a new term. Once it has started, it is the only in-sync copy. */
function checkForced(where: string, before: ShardRecord, after: ShardRecord): string[] {
  const isNewlyForced = formerPrimaries(after).length > formerPrimaries(before).length;
  const forcedCopy = before.copies.find((copy) => "former" in copy);
  const isStarted = forcedCopy !== undefined && activePrimaryId(after) === forcedCopy.allocationId;
  const hasNewTerm = after.primaryTerm > before.primaryTerm;
  const isOnlyInSync = after.inSync.join() === forcedCopy?.allocationId;
  return [
    ...unless(!isNewlyForced || hasNewTerm, where, "was forced a primary in the same term"),
    ...unless(!isStarted || isOnlyInSync, where, "has others in-sync with a forced primary"),
  ];
}

function activePrimaryId(shard: ShardRecord): string | undefined {
  const primary = primaryOf(shard);
  return primary !== undefined && isActive(primary) ? primary.allocationId : undefined;
}

function unless(holds: boolean, where: string, problem: string): string[] {
  return holds ? [] : [`${where} ${problem}`];
}

function isUnique(values: readonly string[]): boolean {
  return new Set(values).size === values.length;
}

function isAscending(values: readonly (string | number)[]): boolean {
  return values.every((value, position) => {
    const previous = values[position - 1];
    if (previous === undefined) return true;
    if (typeof value === "number" && typeof previous === "number") return previous < value;
    return compareStrings(String(previous), String(value)) < 0;
  });
}

function checkCatalogue(state: ClusterState): string[] {
  const { tokens, templates, indices } = state;
  const problems = [...checkTokens(state), ...checkTemplates(state)];
  if (tokens.size > limits.tokensCountMax) problems.push("too many tokens");
  if (templates.size > limits.templatesCountMax) problems.push("too many templates");
  for (const index of indices.values()) problems.push(...checkAliases(state, index));
  return problems;
}

function checkTokens({ tokens }: ClusterState): string[] {
  const problems: string[] = [];
  const hashes = new Set<string>();
  for (const [name, token] of tokens.entries()) {
    if (token.name !== name) problems.push(`token ${name} is under another name`);
    const canBeLimited = ["shipper", "reader", "writer"].includes(token.role);
    if (token.limits === undefined ? canBeLimited && token.role !== "reader" : !canBeLimited)
      problems.push(`the indices of token ${name} do not fit its role`);
    // The placeholder for a missing previous secret is unique, and so never counts as shared.
    for (const hash of [token.hash, token.former?.hash ?? `placeholder of ${name}`]) {
      if (hashes.has(hash)) problems.push(`token ${name} shares a secret`);
      hashes.add(hash);
    }
  }
  return problems;
}

function checkTemplates({ templates }: ClusterState): string[] {
  const problems: string[] = [];
  for (const [key, template] of templates.entries()) {
    const { kind, name } = template;
    if (templateKey(kind, name) !== key) problems.push(`template ${key} is under another key`);
    for (const component of outlineOf(template).composedOf) {
      const exists = templates.has(templateKey("component", component));
      if (!exists) problems.push(`template ${key} lacks its component ${component}`);
    }
  }
  return problems;
}

function checkAliases(state: ClusterState, index: IndexRecord): string[] {
  const { name, aliases, aliasOptions } = index;
  const problems: string[] = [];
  const where = `index ${name}`;
  for (const [alias, options] of Object.entries(aliasOptions ?? {})) {
    if (!Object.hasOwn(aliases, alias)) problems.push(`${where} has stray options of ${alias}`);
    if (Object.keys(options).length === 0) problems.push(`${where}: empty options of ${alias}`);
  }
  if (aliasOptions !== undefined && Object.keys(aliasOptions).length === 0) {
    problems.push(`${where} has an empty aliasOptions object`);
  }
  for (const alias of Object.keys(aliases)) {
    if (state.indices.has(alias)) problems.push(`${where}: alias ${alias} is also an index`);
    const allOptions = indexNamesOfAlias(state, alias).flatMap((indexName) => {
      const record = state.indices.get(indexName);
      return record === undefined ? [] : [optionsOf(record, alias)];
    });
    const writers = allOptions.filter((options) => options.isWriteIndex === true);
    const hidden = allOptions.filter((options) => options.isHidden === true);
    if (!indexNamesOfAlias(state, alias).includes(name)) problems.push(`${alias} misses ${name}`);
    if (writers.length > 1) problems.push(`alias ${alias} has two write indices`);
    const isPartlyHidden = hidden.length % allOptions.length !== 0; // Neither none nor all.
    if (isPartlyHidden) problems.push(`alias ${alias} is hidden on only some of its indices`);
  }
  return problems;
}
