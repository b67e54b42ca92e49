/** Generators (fast-check) of every kind of state command, valid or not, for tests of the codec. */
import * as fc from "fast-check";
import type { Arbitrary } from "fast-check";

import type { AliasAction } from "../../../src/master/state/commands/aliases.js";
import type { Assignment } from "../../../src/master/state/commands/shard-assign.js";
import type { Command } from "../../../src/master/state/commands.js";
import type { FieldMapping } from "../../../src/common/model/model.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import { tokenRoles } from "../../../src/common/base/access-role.js";

// "__proto__" and -0 are included because they are easily lost in objects and in JSON.
const text = fc.oneof(fc.string({ unit: "binary", maxLength: 8 }), fc.constant("__proto__"));
const count = fc.oneof(fc.nat(), fc.maxSafeNat(), fc.constant(-0));
const flag = fc.boolean();
const featureVersion = fc.constantFrom(1, 6, 7, featureVersionMax); // 2 to 5 were never released.

function dictionary<T>(value: Arbitrary<T>): Arbitrary<Readonly<Record<string, T>>> {
  return fc.array(fc.tuple(text, value), { maxLength: 4 }).map((all) => Object.fromEntries(all));
}

function shortList<T>(value: Arbitrary<T>): Arbitrary<readonly T[]> {
  return fc.array(value, { maxLength: 3 });
}

/** Generates objects with all `required` fields and some `optional` ones. */
function fields<R extends object, O extends object>(
  required: { [K in keyof R]: Arbitrary<R[K]> },
  optional: { [K in keyof O]: Arbitrary<O[K]> },
): Arbitrary<R & Partial<O>> {
  const subset = fc.record(optional, { requiredKeys: [] }) as Arbitrary<Partial<O>>;
  return fc.tuple(fc.record(required), subset).map(([base, more]) => ({ ...more, ...(base as R) }));
}

/** Like `fc.constant`, but keeps the literal type. */
const literal = <const T>(value: T): Arbitrary<T> => fc.constant(value);
// The plain objects below are groups of fields, which several commands share.
const precondition = { expectedVersion: count, expectedUuid: text };
const shardRef = { indexName: text, indexUuid: text, shard: count };
const intent = fc.constantFrom("drain", "exclude", "restart", "replace");
const author = fc.record({ owner: text, origin: text });
const process = fc.record({ nodeId: text, processUuid: text });
const compression = fc.record({ codec: text, level: fc.maxSafeInteger() });
const tiering = fc.record({ defaultTier: text, tierRules: dictionary(text) });

const fieldMapping: Arbitrary<FieldMapping> = fc.letrec<{ field: FieldMapping }>((tie) => ({
  field: fc.record({
    type: text,
    index: flag,
    store: flag,
    analyzer: text,
    properties: fc.oneof({ depthSize: "small" }, literal({}), dictionary(tie("field"))),
  }),
})).field;

const mappings = fc.oneof(dictionary(fieldMapping), text); // gRPC fields, or OpenSearch's JSON.
const role = fc.constantFrom(...tokenRoles);
const template = fc.constantFrom("index", "component", "legacy");
const aliasOptions = fields(
  {},
  { indexRouting: text, searchRouting: text, isWriteIndex: flag, isHidden: flag },
);
const aliasAction: Arbitrary<AliasAction> = fc.oneof(
  fc.record({
    action: literal("add"),
    indexName: text,
    alias: text,
    filter: text,
    options: aliasOptions,
  }),
  fc.record({ action: literal("remove"), indexName: text, alias: text, mustExist: flag }),
  fc.record({ action: literal("removeIndex"), indexName: text }),
);

const newIndex = {
  name: text,
  mappings,
  aliases: dictionary(text),
  settings: fc.record({
    numberOfShards: count,
    numberOfReplicas: count,
    refreshInterval: text,
    compression,
    tiering,
    delayedTimeoutMs: count,
    custom: dictionary(text),
  }),
};

const formats = fc.record({ current: count, created: count });
const slotRef = { ...shardRef, expectedShardVersion: count, slot: count };
const copyOnNode = { ...slotRef, nodeId: text, allocationId: text };
const forcedCopy = { ...copyOnNode, acceptDataLoss: flag };
const assignment: Arbitrary<Assignment> = fc.oneof(
  fc.record({
    action: literal("assign"),
    ...copyOnNode,
    source: fc.constantFrom("empty", "peer", "stale", "snapshot"),
  }),
  fc.record({ action: literal("resume"), ...slotRef }),
  fc.record({ action: literal("relocate"), ...copyOnNode }),
  fc.record({ action: literal("swapPrimary"), ...slotRef }),
  fc.record({ action: literal("cancel"), ...slotRef }),
  fields(
    { action: literal("stalePrimary"), ...forcedCopy },
    { replacesActive: flag, knownTerm: count },
  ),
  fc.record({ action: literal("emptyPrimary"), ...forcedCopy }),
);

const failureReason = fc.constantFrom("allocation_failed", "copy_missing", "primary_failed");
const failedItem = fields(
  { ...shardRef, allocationId: text, detail: text, reason: failureReason },
  { byPrimary: fc.record({ allocationId: text, primaryTerm: count }), process },
);

const location = fc.oneof(
  fc.record({ type: literal("fs"), path: text }),
  fields(
    { type: literal("s3"), client: text, bucket: text, basePath: text },
    { storageClass: text },
  ),
);
const snapshotOptions = { includesGlobalState: flag, allowsPartial: flag, metadataJson: text };
const schedule = fields({ cron: text, timeZone: text }, { timeLimitMs: count });
const deletion = fields(
  { cron: text, timeZone: text, countMin: count },
  { timeLimitMs: count, ageMsMax: count, countMax: count, snapshotPattern: text },
);
const policy = fields(
  {
    name: text,
    description: text,
    isEnabled: flag,
    repository: text,
    indices: shortList(text),
    ignoresUnavailable: flag,
    ...snapshotOptions,
    dateFormat: text,
    dateTimeZone: text,
    sourceJson: text,
  },
  { creation: schedule, deletion, test: schedule },
);
const task = fc.constantFrom("creation", "extra", "deletion", "test");
const run = fc.record({ epoch: count, policy: text, policyVersion: count, task, runsCount: count });
const snapshotRef = { snapshotId: text, snapshotName: text };
const origin = fields(
  { repository: text, ...snapshotRef, manifestFolder: text, indexName: text, indexUuid: text },
  { until: fc.oneof(count, literal("latest")) },
);

const stream = fc.record({ name: text, generation: count, timestampField: text, template: text });
const condition = fc.record({
  kind: fc.constantFrom("min_index_age", "min_size"),
  value: count,
  text,
});
const filters = { require: dictionary(text), include: dictionary(text), exclude: dictionary(text) };
const action = fc.oneof(
  fc.record({
    kind: literal("rollover"),
    conditions: shortList(condition),
    copiesAliases: flag,
    preventsEmpty: flag,
  }),
  fc.record({ kind: literal("allocation"), ...filters, waitsForMoves: flag }),
  fc.record({ kind: literal("snapshot"), repository: text, namePattern: text }),
  fields({ kind: literal("replica_count"), count }, { storedJson: text }),
);
const transitions = shortList(fields({ to: text }, { condition }));
const lifecyclePolicy = fc.record({
  name: text,
  description: text,
  defaultState: text,
  states: shortList(fc.record({ name: text, actions: shortList(action), transitions })),
  templates: shortList(fc.record({ indexPatterns: shortList(text), priority: count })),
});
const archive = { repository: text, name: text };
const lifecycleStep = fc.oneof(
  fc.record({ kind: fc.constantFrom("action", "announce", "blockWrites", "delete") }),
  fc.record({
    kind: literal("rollover"),
    create: fields({ kind: literal("index.create"), ...newIndex }, { stream }),
  }),
  fc.record({ kind: literal("transition"), to: text }),
  fc.record({ kind: literal("beginSnapshot"), ...archive, checkedVersion: count }),
  fc.record({
    kind: fc.constantFrom("snapshot", "prove"),
    snapshot: fc.record({ ...archive, id: text }),
    checkedVersion: count,
  }),
);
const indices = shortList(fields({ name: text }, precondition));

type CommandOf<K extends Command["kind"]> = Extract<Command, { readonly kind: K }>;

/** Generators of all fields except `kind`. The compiler requires one for each kind of command. */
const fieldsByKind: { readonly [K in Command["kind"]]: Arbitrary<Omit<CommandOf<K>, "kind">> } = {
  "cluster.init": fields({ clusterUuid: text, clusterName: text }, { featureVersion }),
  "cluster.upgrade": fc.record({ featureVersion }),
  "cluster.move": fc.record({ to: fc.constantFrom("raft", "kubernetes") }),
  "cluster.moveStep": fc.record({
    event: fc.oneof(
      fc.record({ step: literal("request") }),
      fc.record({ step: literal("cancel"), acceptsDataLoss: fc.boolean() }),
      ...(["close", "reopen", "expire", "finish", "dismiss"] as const).map((step) =>
        fc.record({ step: literal(step), id: count }),
      ),
      fc.record({ step: literal("refuse"), id: count, reason: fc.string() }),
    ),
  }),
  "cluster.adopt": fc.record({ clusterUuid: text, highestKnown: count }),
  "cluster.adopted": fc.constant({}),
  "cluster.backedUp": fc.record({ version: count }),
  "cluster.settings": fields(
    { changes: dictionary(fc.option(text)) },
    { author, expiresInMs: count },
  ),
  "cluster.revertSettings": fc.record({ version: count, author }),
  "cluster.expireSettings": fc.record({ untilMs: count }),
  "index.undelete": fields({ uuid: text, withoutAliases: flag }, { name: text }),
  "index.purge": fields(
    { uuids: shortList(text) },
    { reasons: shortList(fc.record({ reason: text, isEarly: fc.boolean() })) },
  ),
  "node.remove": fc.record({ nodeId: text, incarnation: count }),
  "shard.missing": fc.record({
    epoch: count,
    nodeId: text,
    indexUuid: text,
    deletedAtMs: count,
    shards: shortList(count),
  }),
  "node.register": fields(
    {
      nodeId: text,
      bindAddr: text,
      grpcPort: fc.maxSafeInteger(),
      nodeType: fc.constantFrom("unknown", "master", "coordination", "data", "ingest"),
      attributes: fc.record({
        storageTier: text,
        maxShards: count,
        simdEnabled: flag,
        version: text,
        labels: dictionary(text),
      }),
      capabilities: shortList(fc.constantFrom("peer_recovery", "fencing", "tls", "disk_format_2")),
      processUuid: text,
    },
    { engineKind: text },
  ),
  "node.unregister": fields({ nodeId: text }, { processUuid: text, incarnation: count }),
  "node.verdict": fc.record({
    epoch: count,
    nodeId: text,
    reason: text,
    incarnation: count,
    status: fc.constantFrom("healthy", "degraded", "unhealthy", "offline"),
  }),
  "node.coordinationCall": fc.record({
    epoch: count,
    nodeId: text,
    incarnation: count,
    ageMs: count,
  }),
  "node.dangling": fc.record({
    epoch: count,
    nodeId: text,
    dangling: shortList(fc.record(shardRef)),
  }),
  "node.intent": fc.record({
    nodeId: text,
    intent,
    replacementId: text,
    owner: text,
    reason: text,
    expiresAtMs: count,
  }),
  "node.intentClear": fc.record({ nodeId: text, intent, onlyExpired: flag, epoch: count }),
  "node.intentNoted": fc.record({
    epoch: count,
    nodeId: text,
    intent,
    copies: count,
    bytes: count,
  }),
  "index.create": fields(newIndex, { aliasOptions: dictionary(aliasOptions) }),
  "index.adopt": fields(
    {
      ...newIndex,
      uuid: text,
      createdAtMs: count,
      state: fc.constantFrom("open", "closed"),
      shards: shortList(
        fields(
          { nodeId: text, allocationId: text, primaryTerm: count },
          { replicas: shortList(fc.record({ nodeId: text, allocationId: text })) },
        ),
      ),
    },
    {
      aliasOptions: dictionary(aliasOptions),
      formats,
      rollovers: dictionary(fc.record({ atMs: count, metConditions: dictionary(text) })),
    },
  ),
  "index.reconcile": fields(
    {
      name: text,
      expectedUuid: text,
      expectedVersion: count,
      storedVersion: count,
      changes: shortList(fc.record({ key: text, value: text })),
    },
    { mappings, formats },
  ),
  "index.discard": fc.record({
    name: text,
    uuid: text,
    shards: shortList(fc.record({ nodeId: text, shard: count, allocationId: text })),
  }),
  "index.delete": fields({ name: text }, precondition),
  "index.settings": fields(
    {
      name: text,
      patch: fields(
        {},
        {
          numberOfReplicas: count,
          refreshInterval: text,
          compression,
          tiering,
          delayedTimeoutMs: count,
          custom: dictionary(fc.option(text)),
        },
      ),
    },
    precondition,
  ),
  "index.state": fields({ name: text, state: fc.constantFrom("open", "closed") }, precondition),
  "index.aliases": fc.record({ actions: shortList(aliasAction) }),
  "index.mappings": fields({ name: text, mapping: text }, precondition),
  "index.guess": fc.record({
    name: text,
    expectedUuid: text,
    nodeId: text,
    fields: shortList(fc.record({ name: text, mapping: text, isMixed: flag })),
  }),
  "index.switchFormat": fc.record({
    epoch: count,
    name: text,
    expectedUuid: text,
    checkedVersion: count,
  }),
  "index.restore": fields(
    { ...newIndex, origin, checkedVersion: count, engineKind: text, createdAtMs: count },
    { aliasOptions: dictionary(aliasOptions), formats },
  ),
  "repository.set": fc.record({
    repository: fc.record({
      name: text,
      location,
      isReadOnly: flag,
      snapshotBytesPerSecondMax: count,
      restoreBytesPerSecondMax: count,
      keepDeletedMs: count,
      settings: dictionary(text),
    }),
  }),
  "repository.identify": fc.record({ name: text, locationVersion: count, id: text }),
  "repository.delete": fc.record({ name: text }),
  "snapshot.create": fields(
    {
      snapshot: fc.record({
        repository: text,
        name: text,
        indices: shortList(fc.record({ name: text, uuid: text })),
        ...snapshotOptions,
      }),
      checkedVersion: count,
    },
    { run },
  ),
  "snapshot.start": fields({ epoch: count, id: text }, { wallMs: count }),
  "snapshot.finish": fc.record({
    epoch: count,
    id: text,
    outcome: fc.constantFrom("success", "partial", "failed", "abandoned"),
    detail: text,
  }),
  "snapshot.delete": fields(
    {
      repository: text,
      snapshots: shortList(fc.record({ id: text, name: text })),
      checkedVersion: count,
    },
    { run },
  ),
  "snapshot.deleted": fc.record({ epoch: count, ids: shortList(text) }),
  "snapshotPolicy.set": fields({ policy }, { expectedVersion: count, wallMs: count }),
  "snapshotPolicy.enable": fc.record({ name: text, isEnabled: flag }),
  "snapshotPolicy.delete": fc.record({ name: text }),
  "snapshotPolicy.ran": fields(
    { run },
    { result: fc.record({ isSuccess: flag, startedAtMs: count, ...snapshotRef, detail: text }) },
  ),
  "stream.delete": fc.record({ names: shortList(text) }),
  "lifecyclePolicy.set": fields({ policy: lifecyclePolicy }, { expectedVersion: count }),
  "lifecyclePolicy.delete": fc.record({ name: text }),
  "lifecycle.add": fc.record({ indices, policy: text }),
  "lifecycle.remove": fc.record({ indices }),
  "lifecycle.change": fields({ indices, policy: text }, { state: text }),
  "lifecycle.retry": fields({ indices }, { state: text }),
  "lifecycle.step": fc.record({
    epoch: count,
    name: text,
    ...precondition,
    policyVersion: count,
    step: lifecycleStep,
  }),
  "token.set": fields(
    { name: text, role, hash: text, expiresAtMs: count, createdBy: text, formerUntilMs: count },
    { indices: shortList(text) },
  ),
  "token.limit": fc.record({ name: text, indices: shortList(text) }),
  "token.delete": fc.record({ name: text }),
  "template.set": fc.record({ template, name: text, body: text, mustBeNew: flag }),
  "template.delete": fc.record({ template, names: shortList(text) }),
  "shard.assign": fc.record({
    epoch: count,
    reason: text,
    plan: text,
    origin: text,
    assignments: shortList(assignment),
  }),
  "shard.noPlace": fc.record({
    epoch: count,
    items: shortList(fc.record({ ...shardRef, expectedShardVersion: count, hasPlace: flag })),
  }),
  "shard.outdated": fc.record({
    epoch: count,
    items: shortList(fc.record({ ...shardRef, expectedShardVersion: count })),
  }),
  "shard.retry": fc.record({ shards: shortList(fc.record(shardRef)) }),
  "shard.started": fc.record({
    items: shortList(fields({ ...shardRef, allocationId: text, primaryTerm: count }, { process })),
  }),
  "shard.failed": fc.record({ epoch: count, items: shortList(failedItem) }),
  "shard.cleaned": fc.record({
    epoch: count,
    nodeId: text,
    tombstones: shortList(text),
    superseded: shortList(fc.record({ ...shardRef, allocationId: text })),
  }),
};

export const commandArbitraries: Readonly<Record<string, Arbitrary<unknown>>> = Object.fromEntries(
  Object.entries<Arbitrary<object>>(fieldsByKind).map(([kind, arbitrary]) => [
    kind,
    arbitrary.map((otherFields) => ({ kind, ...otherFields })),
  ]),
);
