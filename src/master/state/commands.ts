/**
 * All commands of the state machine, with their codec, validation and effect. Commands are
 * deterministic: the leader sets times, IDs and random values before it appends the entry. Members
 * of different releases apply the same log, so a changed rule or field needs a new feature version
 * (versions.ts), which the cluster enables only when all members know it.
 */
import { assertDefined } from "../../common/base/assert.js";
import { throwIfRejected } from "../../common/base/errors.js";
import { runToEnd, type Steps } from "../../common/base/steps.js";
import { oneOf, union, type Fields } from "../../common/model/codec.js";
import { adoptionCommands } from "./commands/adoption.js";
import { aliasCommands } from "./commands/aliases.js";
import { clusterCommands } from "./commands/cluster.js";
import { clusterAdoptionCommands } from "./commands/cluster-adoption.js";
import type { CommandDefinition } from "./commands/definition.js";
import { deletedIndexCommands } from "./commands/deleted-indices.js";
import { indexCommands } from "./commands/indices.js";
import { mappingCommands } from "./commands/mappings.js";
import { nodeIntentCommands } from "./commands/node-intents.js";
import { nodeCommands } from "./commands/nodes.js";
import { reconcileCommands } from "./commands/reconcile.js";
import { settingsCommands } from "./commands/settings.js";
import { shardAssignCommands } from "./commands/shard-assign.js";
import { shardReportCommands } from "./commands/shard-reports.js";
import { templateCommands } from "./commands/templates.js";
import { tokenCommands } from "./commands/tokens.js";
import { Draft, type Applied, type ApplyContext } from "./draft.js";
import { carryTotals } from "./health.js";
import { heldIn, type HeldBy } from "./nodes/shards-by-node.js";
import { backendOf, type ClusterState } from "../../common/model/model.js";
import { clusterMovedRejection, rejected, type Rejection } from "./outcome.js";
import { carrySize } from "./encoding/state-size.js";
import { featureVersionMax, featureVersionProblem, type Versioned } from "./versions.js";
import { formatCommands } from "./commands/index-formats.js";
import { guessCommands } from "./commands/guessed-fields.js";
import { repositoryCommands } from "./commands/repositories.js";
import { snapshotCommands } from "./commands/snapshots.js";
import { snapshotPolicyCommands } from "./commands/snapshot-policies.js";
import { indexRestoreCommands } from "./commands/index-restore.js";
import { streamCommands } from "./commands/streams.js";
import { lifecyclePolicyCommands } from "./commands/lifecycle-policies.js";
import { managedIndexCommands } from "./commands/managed-indices.js";
import { lifecycleStepCommands } from "./commands/lifecycle-step.js";
import { lostReplicaCommands } from "./commands/lost-replicas.js";

type Table = typeof clusterCommands &
  typeof settingsCommands &
  typeof nodeCommands &
  typeof nodeIntentCommands &
  typeof indexCommands &
  typeof deletedIndexCommands &
  typeof adoptionCommands &
  typeof clusterAdoptionCommands &
  typeof reconcileCommands &
  typeof aliasCommands &
  typeof mappingCommands &
  typeof guessCommands &
  typeof formatCommands &
  typeof tokenCommands &
  typeof templateCommands &
  typeof repositoryCommands &
  typeof snapshotCommands &
  typeof snapshotPolicyCommands &
  typeof indexRestoreCommands &
  typeof streamCommands &
  typeof lifecyclePolicyCommands &
  typeof managedIndexCommands &
  typeof lifecycleStepCommands &
  typeof shardAssignCommands &
  typeof lostReplicaCommands &
  typeof shardReportCommands;

/** The union of the commands in all tables. */
export type Command = Parameters<Table[keyof Table]["apply"]>[1];

const table: Table = {
  ...clusterCommands,
  ...settingsCommands,
  ...nodeCommands,
  ...nodeIntentCommands,
  ...indexCommands,
  ...deletedIndexCommands,
  ...adoptionCommands,
  ...clusterAdoptionCommands,
  ...reconcileCommands,
  ...aliasCommands,
  ...mappingCommands,
  ...guessCommands,
  ...formatCommands,
  ...tokenCommands,
  ...templateCommands,
  ...repositoryCommands,
  ...snapshotCommands,
  ...snapshotPolicyCommands,
  ...indexRestoreCommands,
  ...streamCommands,
  ...lifecyclePolicyCommands,
  ...managedIndexCommands,
  ...lifecycleStepCommands,
  ...shardAssignCommands,
  ...lostReplicaCommands,
  ...shardReportCommands,
};
const definitions = new Map(Object.entries(table)) as unknown as ReadonlyMap<
  Command["kind"],
  CommandDefinition<Command>
>;

function definitionOf({ kind }: Command): CommandDefinition<Command> {
  return assertDefined(definitions.get(kind), "the table has every kind of command");
}

const variants = Object.fromEntries(
  [...definitions].map(([kind, { codec }]) => [kind, { kind: oneOf(kind), ...codec }]),
) as { readonly [Kind in Command["kind"]]: Fields<Extract<Command, { kind: Kind }>> };
const commandCodec = union<Command, "kind">("kind", variants);

/**
 * Encodes a valid command as canonical JSON, the payload of log entries. `canonical` is the command
 * as {@link decodeCommand} would return it for that JSON.
 */
export function canonicalCommand(command: Command): {
  readonly text: string;
  readonly canonical: Command | undefined;
} {
  const json = commandCodec.encode(command);
  return { text: JSON.stringify(json), canonical: commandCodec.decode(json) };
}

export function encodeCommand(command: Command): string {
  return commandCodec.text(command);
}

/**
 * Returns undefined if this release does not know the command's kind, or one of its fields or
 * values. The member must then stop, because its state would differ from that of the other members.
 */
export function decodeCommand(text: string): Command | undefined {
  return commandCodec.parse(text);
}

export function undecodableReason(text: string): string {
  const version = /"featureVersion":(\d+)/.exec(text)?.[1];
  const problem = version === undefined ? undefined : featureVersionProblem(Number(version));
  return problem ?? "the command is of an unknown kind or shape";
}

/** Returns the reason why a command is invalid regardless of the state, or undefined. */
export function validateCommand(
  command: Command,
  featureVersion: number = featureVersionMax,
): Rejection | undefined {
  return definitionOf(command).validate?.(command, featureVersion);
}

/** @throws MasterError if the command is invalid regardless of the state. */
export function requireValid(command: Command): void {
  throwIfRejected(validateCommand(command));
}

/**
 * Rejects a command that is newer than the cluster's feature version, because members that do not
 * know the command would stop when they read it. This is checked before the command enters the log,
 * and again by {@link apply}.
 */
export function featureGateProblem(state: Versioned, command: Command): Rejection | undefined {
  return definitionOf(command).since?.(state, command);
}

/**
 * Applies a command deterministically. If the command is rejected or changes nothing, the returned
 * state is `state` itself. Otherwise the version of the state increases by one, except after a loss
 * of data (`Draft.skipVersions`). `heldBy` looks up the shards of a node (shards-by-node.ts), and
 * affects only how fast the loss of a node is applied.
 */
export function apply(
  state: ClusterState,
  command: Command,
  context: ApplyContext,
  heldBy: HeldBy = heldIn(state),
): Applied {
  return runToEnd(applySteps(state, command, context, heldBy));
}

/** Like {@link apply}. It changes no existing state, so the caller can abandon it at any step. */
export function* applySteps(
  state: ClusterState,
  command: Command,
  context: ApplyContext,
  heldBy: HeldBy,
): Steps<Applied> {
  const problem =
    validateCommand(command, state.featureVersion) ??
    movedProblem(state, command, context) ??
    featureGateProblem(state, command) ??
    definitionOf(command).block?.(state, command);
  if (problem !== undefined) return { state, changes: [], result: rejected(problem) };
  yield;
  const draft = new Draft(state, context, heldBy);
  const outcome = definitionOf(command).apply(draft, command);
  const applied = draft.finish("ok" in outcome ? outcome : yield* outcome);
  if (applied.state === state) return applied;
  yield;
  carryTotals(state, applied.state, applied.changes);
  yield;
  yield* carrySize(state, applied.state, applied.changes);
  return applied;
}

/**
 * Returns the effect of a command without proposing it. Unlike `apply`, it also works after the
 * cluster has moved its log to the other backend (Raft or the Kubernetes API).
 */
export function dryRun(
  state: ClusterState,
  command: Command,
  context: Omit<ApplyContext, "home">,
): Applied {
  return apply(state, command, { ...context, home: state.home });
}

/**
 * Rejects a command from the log of a backend that the cluster has left. The backend (`home`) is
 * Raft or the Kubernetes API.
 */
function movedProblem(
  state: ClusterState,
  command: Command,
  context: ApplyContext,
): Rejection | undefined {
  const isCurrentBackend = state.clusterUuid === "" || backendOf(state) === backendOf(context);
  const isMove = command.kind === "cluster.move" || command.kind === "cluster.moveStep";
  return isCurrentBackend || isMove ? undefined : clusterMovedRejection(backendOf(state));
}
