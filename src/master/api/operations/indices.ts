/**
 * Handlers of CreateIndex, DeleteIndex and UpdateIndexSettings. This file also defines
 * {@link Writer}, through which handlers propose commands to the cluster, and the warnings about
 * settings that exclude data nodes.
 */
import type { CancelSignal } from "../../../common/base/cancel-signal.js";
import { counted } from "../../../common/base/counted.js";
import { invalidField, MasterError, rejectionError } from "../../../common/base/errors.js";
import { type ClusterState, type IndexRecord, isActive } from "../../../common/model/model.js";
import type { IndexSettings__Output } from "../../../common/generated/quidditch/master/IndexSettings.js";
import {
  changedIndexSettings,
  hasReplicas,
  newIndexSettings,
  requireShardCount,
} from "../../state/settings/requested-settings.js";
import type {
  HandlerRequest,
  HandlerResponse,
  ResponseOf,
} from "../../../common/net/protocol/methods.js";
import type { ServerDeps } from "../deps.js";
import { activeShardsWaitMaxMs, barredNodesShownCount, longValidationMs } from "../limits.js";
import { MemoryGuard } from "../memory-guard.js";
import type { Reader } from "../read-policy.js";
import {
  clusterSettingsAgainst,
  indexFiltersAgainst,
} from "../../placement/rules/node-selection.js";
import type { CallContext } from "../call-context.js";
import { type Command, requireValid } from "../../state/commands.js";
import type { IndexCreate, IndexSettingsPatch } from "../../state/commands/indices.js";
import type { Rollover } from "../../state/commands/rollover.js";
import { needsWholeMapping, withMappingSource } from "../../state/mappings/mapping-source.js";
import type { ItemResult } from "../../state/outcome.js";
import {
  hasEligibleNode,
  newIndexWarnings,
  replicaWarnings,
  requireNodeWithoutOldFiles,
} from "../../state/indices/allocation-forecast.js";
import { type RequestedIndex, withTemplates } from "../../state/indices/apply-templates.js";
import {
  requireCount,
  requireText,
  toRequestedSettings,
  toMappings,
  toPrecondition,
} from "./convert.js";
import type { ChangeFacts } from "../../../common/security/audit/audited-change.js";
import { filterSteps, type Steps } from "../../../common/base/steps.js";
import type { ControlPlane } from "../../cluster/control-plane.js";
import type { ClusterMetrics } from "../metrics.js";
import { nextIteration, prioritizeWrite, runInSlicesIfLong } from "../slicer.js";
import type { StateDelta } from "../../state/changes.js";
import {
  allocationSettings,
  indexAllocationSettings,
} from "../../state/settings/allocation-settings.js";
import { type AwaitLimits, awaitState } from "../await-state.js";
import { sortedDataNodes } from "../data-node-records.js";
import type { StreamMark } from "../../../common/model/stream.js";

export interface WriteDeps extends ServerDeps {
  readonly reader: Reader;
  readonly writer: Writer;
}

export interface NewIndex {
  readonly name: string;
  readonly asked: RequestedIndex;
  /** Number of copies of each shard that must be active before the response. */
  readonly copiesMin: number | "all";
  /** Number of replicas if neither the request nor a template has one. */
  readonly replicasIfAbsent?: number | undefined;
  /** Throws if an alias is invalid, including one from a template. */
  readonly checkAliases?: (
    index: Pick<RequestedIndex, "aliases" | "mappings">,
    state: ClusterState,
  ) => Steps<void>;
  /**
   * Name as requested, with its date math (such as `<logs-{now/d}>`), from which a rollover derives
   * the next name.
   */
  readonly providedName?: string | undefined;
  readonly rollover?: Rollover;
  readonly stream?: StreamMark;
  /** Maximum time to wait for active copies, capped at `activeShardsWaitMaxMs`. */
  readonly waitMaxMs?: number | undefined;
}

export const providedNameKey = "index.provided_name";

export async function createIndex(
  request: HandlerRequest<"CreateIndex">,
  context: CallContext,
  deps: WriteDeps,
): Promise<HandlerResponse<"CreateIndex">> {
  const name = requireText(request.index_name, "index_name");
  const { fields, named } = toRequestedSettings(requireSettings(request.settings));
  const { numberOfReplicas, ...others } = fields;
  const usesDefaultReplicas = request.default_replicas === true;
  const requested = {
    settings: { fields: usesDefaultReplicas ? others : fields, named },
    mappings: isEmpty(request.mappings)
      ? {}
      : await runInSlicesIfLong(toMappings(request.mappings), deps.clock),
    aliases: request.aliases,
  };
  // A missing number of replicas means 0 unless the request sets `default_replicas`, because the
  // older coordination nodes, written in Go, omit the field if it is 0.
  const replicasIfAbsent = usesDefaultReplicas ? undefined : (numberOfReplicas ?? 0);
  const copiesMin = requireCount(request.wait_for_active_shards ?? 1, "wait_for_active_shards");
  return makeIndex({ name, asked: requested, copiesMin, replicasIfAbsent }, context, deps);
}

function isEmpty(record: object): boolean {
  return Object.keys(record).length === 0;
}

interface PlannedIndex {
  readonly command: IndexCreate;
  readonly warnings: readonly string[];
}

/** Applies the templates and the default settings. @throws MasterError */
export function* planIndex(index: NewIndex, state: ClusterState): Steps<PlannedIndex> {
  const { name, asked, stream, checkAliases = requireAliasesNotIndices } = index;
  const merged = yield* withTemplates(name, asked, state, stream);
  yield* checkAliases(merged, state);
  yield;
  return planMerged({ ...index, asked: merged }, state);
}

function planMerged(index: NewIndex, state: ClusterState): PlannedIndex {
  const { name, replicasIfAbsent, providedName, rollover, stream } = index;
  const { settings: given, ...merged } = index.asked;
  const isAbsent = replicasIfAbsent !== undefined && !hasReplicas(given);
  const fields = isAbsent ? { ...given.fields, numberOfReplicas: replicasIfAbsent } : given.fields;
  const { settings, warnings } = newIndexSettings({ ...given, fields }, state);
  const named =
    providedName === undefined
      ? settings
      : { ...settings, custom: { ...settings.custom, [providedNameKey]: providedName } };
  const command = {
    kind: "index.create",
    name,
    settings: named,
    ...merged,
    ...(rollover && { rollover }),
    ...(stream && { stream }),
  } as const;
  return { command, warnings };
}

function* requireAliasesNotIndices(
  { aliases }: Pick<RequestedIndex, "aliases">,
  { indices }: ClusterState,
): Steps<void> {
  const [alias] = yield* filterSteps(Object.keys(aliases), (one) => indices.has(one));
  if (alias === undefined) return;
  const text = `alias [${alias}] is the name of an index; choose another alias`;
  throw new MasterError("invalid_argument", text, { alias });
}

/**
 * Creates an index for a request over gRPC or HTTP, with the matching templates. If its shards do
 * not start in time, `shards_acknowledged` is false.
 */
export async function makeIndex(
  index: NewIndex,
  context: CallContext,
  deps: WriteDeps,
): Promise<HandlerResponse<"CreateIndex"> & { readonly warnings: readonly string[] }> {
  const { name, asked, stream, waitMaxMs = Infinity } = index;
  const { state } = deps.controlPlane.local();
  const isComplete = state.templates.size === 0 && isEmpty(asked.aliases) && stream === undefined;
  const { command, warnings } = isComplete
    ? planMerged(index, state)
    : await runInSlicesIfLong(planIndex(index, state), deps.clock);
  const { settings } = command;
  const copiesMin = index.copiesMin === "all" ? settings.numberOfReplicas + 1 : index.copiesMin;
  if (copiesMin > settings.numberOfReplicas + 1) {
    const copies = counted(settings.numberOfReplicas + 1, "copy", "copies");
    const text = `wait_for_active_shards is ${String(copiesMin)}, but a shard has ${copies}`;
    throw new MasterError("invalid_argument", text);
  }
  const check = (state: ClusterState): void => {
    requireNodeWithoutOldFiles(state, command);
  };
  const { version, indexUuid } = await deps.writer.write(command, writeOptions(context), check);
  const outlook = newIndexWarnings(deps.controlPlane.local().state, command);
  for (const text of outlook) deps.log.warn({ event: "index-warning", index: name }, text);
  const waitMs = Math.min(waitMaxMs, activeShardsWaitMaxMs);
  const deadlineMs = Math.min(deps.clock.monotonicMs() + waitMs, context.deadlineMs);
  const limits = { deadlineMs, signal: context.signal };
  const awaited = { indexName: name, indexUuid, copiesMin };
  const started = copiesMin > 0 && (await waitForActiveShards(awaited, limits, deps));
  return {
    acknowledged: true,
    index_name: name,
    version,
    shards_acknowledged: started,
    index_uuid: indexUuid,
    warnings: [...warnings, ...outlook],
  };
}

export async function deleteIndex(
  request: HandlerRequest<"DeleteIndex">,
  context: CallContext,
  deps: WriteDeps,
): Promise<ResponseOf<"DeleteIndex">> {
  const name = requireText(request.index_name, "index_name");
  const { version } = await deps.writer.write(
    { kind: "index.delete", name, ...toPrecondition(request) },
    writeOptions(context),
  );
  return { acknowledged: true, version };
}

export async function updateIndexSettings(
  request: HandlerRequest<"UpdateIndexSettings">,
  context: CallContext,
  deps: WriteDeps,
): Promise<ResponseOf<"UpdateIndexSettings">> {
  const name = requireText(request.index_name, "index_name");
  const requested = toRequestedSettings(requireSettings(request.settings));
  const { state } = deps.controlPlane.local();
  const stored = state.indices.get(name)?.settings;
  const { patch, shardCounts, warnings } = changedIndexSettings(requested, stored, state);
  // Old clients send all settings, so a number of shards is rejected only if it differs.
  for (const count of shardCounts) {
    const record = (await deps.reader.read("linearizable", context)).state.indices.get(name);
    if (record !== undefined) requireShardCount(record, count);
  }
  const { version } = await deps.writer.write(
    { kind: "index.settings", name, patch, ...toPrecondition(request) },
    writeOptions(context),
  );
  const changed = deps.controlPlane.local().state;
  const barred = indexFilterWarnings(changed, name, patch);
  const unassignable = barred.length > 0 ? [] : unassignableWarnings(changed, name, patch);
  return { acknowledged: true, version, warnings: [...warnings, ...barred, ...unassignable] };
}

function unassignableWarnings(
  state: ClusterState,
  name: string,
  { numberOfReplicas, tiering, custom = {} }: IndexSettingsPatch,
): readonly string[] {
  const index = state.indices.get(name);
  const affectsPlacement =
    numberOfReplicas !== undefined || tiering !== undefined || hasAllocationSetting(custom);
  return index === undefined || !affectsPlacement ? [] : replicaWarnings(state, index);
}

function hasAllocationSetting(custom: object): boolean {
  return Object.keys(custom).some((key) => key.startsWith("index.routing.allocation."));
}

export function writeOptions(context: CallContext): WriteOptions & { readonly deadlineMs: number } {
  const { origin, deadlineMs, signal, changeFacts } = context;
  return { origin, deadlineMs, signal, changeFacts };
}

function requireSettings(settings: IndexSettings__Output | null): IndexSettings__Output {
  if (settings !== null) return settings;
  throw invalidField("settings", "settings is required");
}

interface Committed {
  readonly version: number;
  readonly indexUuid: string;
  readonly items: readonly ItemResult[];
}

interface WriteOptions {
  readonly origin: string;
  /** Monotonic time. Undefined for no limit. */
  readonly deadlineMs: number | undefined;
  readonly signal: CancelSignal;
  readonly changeFacts?: ChangeFacts | undefined;
}

type StateCheck = (state: ClusterState) => void;

type WriterDeps = Pick<WriteDeps, "controlPlane" | "clock" | "reader" | "capacities"> & {
  readonly metrics: Pick<ClusterMetrics, "commit">;
};

export class Writer {
  readonly #deps: WriterDeps;
  readonly #memory: MemoryGuard;

  constructor(deps: WriterDeps) {
    this.#deps = deps;
    this.#memory = new MemoryGuard(deps);
  }

  /**
   * Proposes the command, and waits until this member has applied it.
   *
   * @throws MasterError if the command is invalid, `check` fails, the cluster rejects the command,
   *   or the outcome is not known before the deadline.
   */
  async write(command: Command, options: WriteOptions, check?: StateCheck): Promise<Committed> {
    const { metrics, clock } = this.#deps;
    const validatedFromMs = clock.monotonicMs();
    requireValid(command);
    if (clock.monotonicMs() - validatedFromMs > longValidationMs) await nextIteration();
    if (check !== undefined) await this.#check(check, options);
    const startedMs = clock.monotonicMs();
    const { version, result } = await this.#memory.admit(command, (one) =>
      prioritizeWrite(this.#propose(one, options)),
    );
    metrics.commit((clock.monotonicMs() - startedMs) / 1000);
    if (!result.ok) throw rejectionError(result);
    if (options.changeFacts !== undefined) options.changeFacts.version = version;
    return { version, indexUuid: result.indexUuid, items: result.items };
  }

  /**
   * Like {@link write}, but also throws if the cluster rejects a single item of the command, such
   * as the assignment of one shard.
   */
  async writeItem(command: Command, options: WriteOptions, check?: StateCheck): Promise<Committed> {
    const committed = await this.write(command, options, check);
    for (const item of committed.items) {
      if (!item.ok) throw rejectionError(item);
    }
    return committed;
  }

  #propose(command: Command, options: WriteOptions): ReturnType<ControlPlane["propose"]> {
    const { controlPlane } = this.#deps;
    const short = withMappingSource(controlPlane.local().state, command);
    const first = controlPlane.propose(short, options);
    if (short === command) return first;
    return first.then((proposed) =>
      needsWholeMapping(proposed.result) ? controlPlane.propose(command, options) : proposed,
    );
  }

  /**
   * Checks the local state first. That state may be stale, so after a failure the check is repeated
   * on the newest state.
   */
  async #check(check: StateCheck, { deadlineMs, signal }: WriteOptions): Promise<void> {
    const { controlPlane, reader } = this.#deps;
    try {
      check(controlPlane.local().state);
      return;
    } catch (thrown) {
      if (!(thrown instanceof MasterError)) throw thrown;
    }
    check((await reader.read("linearizable", { deadlineMs, signal })).state);
  }
}

interface AwaitedShards {
  readonly indexName: string;
  readonly indexUuid: string;
  readonly copiesMin: number;
}

/**
 * Waits until the shards of a new index are active, because older clients send documents
 * immediately after the response. Returns false after the deadline, or as soon as waiting cannot
 * help: the index was deleted, allocation is disabled, or no node can take the shards.
 */
export async function waitForActiveShards(
  awaited: AwaitedShards,
  limits: AwaitLimits,
  deps: Pick<ServerDeps, "controlPlane" | "clock">,
): Promise<boolean> {
  const end = await awaitState(
    (state, delta) => {
      if (delta !== undefined && !affectsIndex(delta, awaited.indexName)) return undefined;
      return waitOutcome(state, awaited);
    },
    limits,
    deps,
  );
  return end.kind === "met" && end.value === "started";
}

function affectsIndex(delta: StateDelta, indexName: string): boolean {
  return delta.changes.some(
    (change) =>
      change.kind === "node" ||
      change.kind === "settings" ||
      (change.kind === "shard" && change.indexName === indexName) ||
      (change.kind === "index" && change.name === indexName),
  );
}

function waitOutcome(state: ClusterState, awaited: AwaitedShards): "started" | "never" | undefined {
  const index = state.indices.get(awaited.indexName);
  if (index?.uuid !== awaited.indexUuid) return "never";
  if (hasActiveCopies(index, awaited.copiesMin)) return "started";
  const isHopeless =
    hasUnplaceablePrimary(index) || !isAllocationEnabled(state, index, awaited.copiesMin);
  return isHopeless || !hasEligibleNode(state, index) ? "never" : undefined;
}

export function hasActiveCopies(index: IndexRecord, copiesMin: number): boolean {
  return index.shards.every((shard) => shard.copies.filter(isActive).length >= copiesMin);
}

function isAllocationEnabled(state: ClusterState, index: IndexRecord, copiesMin: number): boolean {
  const ofIndex = indexAllocationSettings(index.settings).allocationEnable;
  const enable = ofIndex ?? allocationSettings(state.settings).allocationEnable;
  return enable === "all" || (enable !== "none" && copiesMin <= 1);
}

function hasUnplaceablePrimary(index: IndexRecord): boolean {
  return index.shards.some(({ copies }) =>
    copies.some((copy) => copy.state === "UNASSIGNED" && copy.noPlace === true),
  );
}

/**
 * Warns about data nodes that no longer get copies after a change of cluster settings. A filter
 * that matches no node is valid, so without this warning the operator would not notice the mistake.
 */
export function* excludedNodeWarnings(
  { settings, nodes }: ClusterState,
  before: ClusterState["settings"],
): Steps<string[]> {
  const barred: string[] = [];
  let firstReason: string | undefined;
  for (const node of sortedDataNodes({ nodes })) {
    yield;
    const why = clusterSettingsAgainst(settings, node);
    if (why === undefined || clusterSettingsAgainst(before, node) !== undefined) continue;
    barred.push(node.nodeId);
    firstReason ??= why;
  }
  if (firstReason === undefined) return [];
  return [`no copies are allowed on ${namesOf(barred)}: ${firstReason}`];
}

function indexFilterWarnings(
  { indices, nodes }: ClusterState,
  name: string,
  { custom = {} }: IndexSettingsPatch,
): string[] {
  const index = indices.get(name);
  if (index === undefined || !hasAllocationSetting(custom)) return [];
  let first: string | undefined;
  for (const node of sortedDataNodes({ nodes })) {
    const why = indexFiltersAgainst(index, node);
    if (why === undefined) return [];
    first ??= why;
  }
  return first === undefined ? [] : [`no data node can take copies of [${name}]: ${first}`];
}

function namesOf(nodeIds: readonly string[]): string {
  const shown = nodeIds.slice(0, barredNodesShownCount).join(", ");
  const others = nodeIds.length - barredNodesShownCount;
  return others > 0 ? `${shown} and ${counted(others, "more node")}` : shown;
}
