/** Builds the command that adopts an index from the copies that data nodes report. */
import { counted } from "../../../common/base/counted.js";
import { MasterError } from "../../../common/base/errors.js";
import { ownValue } from "../../../common/base/own-value.js";
import { commandLine } from "../../../common/base/text.js";
import {
  chooseCopy,
  type CopyChoice,
  isIntactAfterFailure,
  mayHaveOwnWrites,
  termAfterGap,
} from "../../placement/view/copy-choice.js";
import type { AdoptedShard, IndexAdopt } from "../../state/commands/adoption.js";
import { indexNamesOfAlias } from "../../state/health.js";
import { encodeCommand } from "../../state/commands.js";
import { limits } from "../../../common/model/limits.js";
import type { AliasOptions, ClusterState, IndexMetadata } from "../../../common/model/model.js";
import { isEnabled } from "../../state/versions.js";
import { listed, shardText } from "../words.js";
import type { IndexFacts, ShardHolding } from "./node-queries.js";
import { declaredMappings } from "../../state/mappings/guess-marks.js";
import { templateKey } from "../../../common/model/template.js";
import { isStream } from "../../state/streams/streams.js";

export interface FoundCopies extends Pick<IndexFacts, "peersOf"> {
  /** The name that the index gets. */
  readonly name: string;
  readonly shardsCount: number;
  readonly copies: readonly ShardHolding[];
  /** Returns the nodes that do not respond, and that the state lists as holders of the shard. */
  readonly absentHoldersOf: (shard: number) => readonly string[];
  readonly hasReported: (nodeId: string) => boolean;
}

export interface PlannedShards {
  readonly shards: readonly AdoptedShard[];
  /** The reasons why documents may be missing, each with a remedy. They need consent. */
  readonly doubts: readonly Doubt[];
  readonly warnings: readonly string[];
  readonly docsCount: number;
}

export interface Doubt {
  readonly shard: number;
  readonly nodeId?: string;
  readonly problem: string;
  /** Alternative to accepting the loss. */
  readonly remedy: string;
  /** Result of accepting the loss. */
  readonly result: string;
}

interface PlanDeps {
  readonly state: ClusterState;
  readonly newId: () => string;
  readonly nowMs: number;
}

export function planShards(found: FoundCopies, { state, newId, nowMs }: PlanDeps): PlannedShards {
  const byShard = Map.groupBy(found.copies, ({ shard }) => shard);
  const highestTerm = found.copies.reduce((term, copy) => Math.max(term, copy.primaryTerm), 0);
  const doubts: Doubt[] = [];
  const warnings: string[] = [];
  let docsCount = 0;
  const shards = Array.from({ length: found.shardsCount }, (_, shard): AdoptedShard => {
    const copies = byShard.get(shard) ?? [];
    const choice = chooseCopy(copies);
    const [best, ...others] = choice.ranked;
    const doubt =
      best === undefined
        ? missingDoubt(found, shard, copies)
        : doubtOf({ ...found, copies }, best, choice);
    if (doubt !== undefined) doubts.push(doubt);
    if (best === undefined)
      return { nodeId: "", allocationId: newId(), primaryTerm: afterGap(highestTerm, nowMs) };
    docsCount += best.docsCount;
    if (best.phase === "initializing" && !best.isPrimary)
      warnings.push(recoveringWarning(found.name, best));
    const unused = [...others, ...copies.filter(isIntactAfterFailure)];
    const kept = unused.filter((copy) => mayHaveOwnWrites(copy, choice));
    if (kept.length > 0) warnings.push(keptWarning(found.name, shard, kept));
    const replicas = others
      .filter((copy) => !kept.includes(copy) && copy.allocationId !== "")
      .map(({ nodeId, allocationId }) => ({ nodeId, allocationId }));
    return {
      nodeId: best.nodeId,
      allocationId: best.allocationId || newId(),
      primaryTerm: afterGap(choice.term, nowMs),
      ...(replicas.length > 0 && isEnabled(state, "wholeAdoption") && { replicas }),
    };
  });
  return { shards, doubts, warnings, docsCount };
}

/** Go nodes have no terms. */
export function afterGap(term: number, nowMs: number): number {
  return term === 0 ? 0 : termAfterGap(term, nowMs);
}

export function doubtError(
  name: string,
  { shard, nodeId, problem, remedy, result }: Doubt,
): MasterError {
  const text =
    `${shardText(name, shard)} ${problem}; ${remedy}, or accept that documents may be missing: ` +
    `repeat the command with --accept-data-loss, ${result}`;
  return new MasterError("wrong_state", text, {
    index: name,
    shard,
    ...(nodeId !== undefined && { nodeId }),
  });
}

export function doubtWarning(name: string, { shard, problem, result }: Doubt): string {
  return `${shardText(name, shard)} ${problem}; --accept-data-loss was given, ${result}`;
}

function missingDoubt(found: FoundCopies, shard: number, [failed]: readonly ShardHolding[]): Doubt {
  const result = "which leaves this shard red";
  if (failed === undefined) {
    const holders = found.absentHoldersOf(shard);
    const remedy = `start ${holders.length === 0 ? "the node that has it" : listed(holders)}`;
    return { shard, problem: "is on no data node that responds", remedy, result };
  }
  const { nodeId, failure } = failed;
  const problem = `has failed on node [${nodeId}] (${failure}), and no node that responds has another copy`;
  return { shard, nodeId, problem, remedy: "start a node that has one", result };
}

/** `found` has only the copies of this shard. */
function doubtOf(
  found: FoundCopies,
  best: ShardHolding,
  choice: CopyChoice<ShardHolding>,
): Doubt | undefined {
  const { ranked, complete, term } = choice;
  const { shard } = best;
  const result = `which uses the copy on ${best.nodeId}`;
  const peers = possibleSuccessors(found, best).filter((nodeId) => !found.hasReported(nodeId));
  const [nodeId] = [...found.absentHoldersOf(shard), ...peers];
  if (nodeId !== undefined) {
    const problem = `is also on node [${nodeId}], which does not answer and may have the latest documents`;
    return { shard, nodeId, problem, remedy: "start it", result };
  }
  const holders = found.copies.map((copy) => copy.nodeId);
  const former = found.peersOf(best).find((peer) => !holders.includes(peer));
  if (former !== undefined) {
    const problem = `is no longer on node [${former}], so its latest documents may have moved to another node`;
    return { shard, nodeId: former, problem, remedy: "start all data nodes", result };
  }
  // A Go node has no terms, and no other node can have a copy of its shard.
  if (complete !== undefined || (term === 0 && ranked.length === 1)) return undefined;
  const remedy = "start the node of its last primary";
  const failed = found.copies.find(
    (copy) => isIntactAfterFailure(copy) && mayHaveOwnWrites(copy, choice),
  );
  if (failed !== undefined) {
    const problem = `may have later documents on node [${failed.nodeId}], where its recovery has failed`;
    return { shard, nodeId: failed.nodeId, problem, remedy, result };
  }
  const nodes = listed(ranked.map((copy) => copy.nodeId));
  const problem = `is on ${nodes}, but it is unknown if ${ranked.length === 1 ? "that" : "one"} copy has all documents`;
  return { shard, problem, remedy, result };
}

/**
 * Any peer may have been promoted since. An outdated copy also knows nodes that the best one has
 * dropped, on which an operator may have forced a primary.
 */
function possibleSuccessors({ copies, peersOf }: FoundCopies, best: ShardHolding): string[] {
  const peers = peersOf(best);
  const outdated = copies.filter((copy) => copy !== best && !peers.includes(copy.nodeId));
  return [...peers, ...outdated.flatMap(peersOf)];
}

function recoveringWarning(name: string, { shard, nodeId }: ShardHolding): string {
  return (
    `${shardText(name, shard)} has an unfinished recovery on ${nodeId}; ` +
    `if it stays red, run \`quidditch-admin ${commandLine`shard explain ${name} ${shard}`}\``
  );
}

function keptWarning(name: string, shard: number, kept: readonly ShardHolding[]): string {
  const nodes = listed(kept.map(({ nodeId }) => nodeId));
  return (
    `${shardText(name, shard)} keeps ${counted(kept.length, "unused copy", "unused copies")} on ${nodes}, ` +
    `which may have other documents; to compare: \`quidditch-admin ${commandLine`shard explain ${name} ${shard}`}\``
  );
}

/** While the command is too large for the log, omits guessed fields, aliases, and the mapping. */
export function fittedCommand(command: IndexAdopt): {
  readonly command: IndexAdopt;
  readonly warnings: readonly string[];
} {
  const fits = (one: IndexAdopt): boolean =>
    Buffer.byteLength(encodeCommand(one)) <= limits.commandBytesMax;
  if (fits(command)) return { command, warnings: [] };
  // The primaries propose their guessed fields again.
  const mappings = declaredMappings(command.mappings);
  if (mappings !== command.mappings) return fittedCommand({ ...command, mappings });
  const { name, aliases } = command;
  const why = `the record of index [${name}] is too large for one change of the cluster`;
  const names = Object.keys(aliases).map((alias) => `[${alias}]`);
  const warnings =
    names.length === 0 ? [] : [`${why}, so add its aliases again: ${names.join(", ")}`];
  const withoutAliases = { ...command, aliases: {}, aliasOptions: {} };
  if (fits(withoutAliases)) return { command: withoutAliases, warnings };
  warnings.push(
    `${why}, so send its mapping again, in parts; until then, searches can miss fields`,
  );
  return { command: { ...withoutAliases, mappings: {} }, warnings };
}

type RestoredFields = Omit<IndexAdopt, "kind" | "name" | "uuid" | "shards">;

/**
 * Returns the fields of a stored record. It changes an alias that would conflict with other
 * indices. `before` is the state without the indices that are adopted together with this one.
 */
export function restoredFields(
  index: IndexMetadata,
  { state, before }: { readonly state: ClusterState; readonly before: ClusterState },
): { readonly fields: RestoredFields; readonly warnings: readonly string[] } {
  const warnings = streamWarnings(index, state);
  const kept = Object.entries(index.aliases).flatMap(([alias, filter]) => {
    // The command itself adds the alias of a stream.
    if (alias === index.stream?.name) return [];
    const stored = ownValue(index.aliasOptions ?? {}, alias) ?? {};
    const { options, change } = fittedAlias(alias, stored, { state, before });
    if (change !== undefined)
      warnings.push(`the alias [${alias}] of index [${index.name}] ${change}`);
    return options === undefined ? [] : [{ alias, filter, options }];
  });
  const { settings, mappings, createdAtMs, rollovers, formats, stream, lifecycle } = index;
  const fields = {
    settings,
    mappings,
    state: index.state,
    createdAtMs,
    aliases: Object.fromEntries(kept.map(({ alias, filter }) => [alias, filter])),
    aliasOptions: Object.fromEntries(kept.map(({ alias, options }) => [alias, options])),
    ...(rollovers !== undefined && isEnabled(state, "wholeAdoption") && { rollovers }),
    ...(formats && { formats }),
    ...(stream && { stream }),
    ...(lifecycle && { lifecycle }),
  };
  return { fields, warnings };
}

/** Data nodes store no templates. Only the first index of a stream gets the warning. */
function streamWarnings({ stream }: IndexMetadata, state: ClusterState): string[] {
  if (stream === undefined || isStream(state, stream.name)) return [];
  const { name, template } = stream;
  if (state.templates.has(templateKey("index", template))) return [];
  return [
    `data stream [${name}] cannot roll over without its template [${template}]; store it again`,
  ];
}

function fittedAlias(
  alias: string,
  options: AliasOptions,
  { state, before }: { readonly state: ClusterState; readonly before: ClusterState },
): { readonly options?: AliasOptions; readonly change?: string } {
  if (state.indices.has(alias)) return { change: "is omitted, because an index has that name" };
  if (isStream(state, alias)) return { change: "is omitted, because a data stream has that name" };
  const optionsOn = (name: string): AliasOptions =>
    ownValue(state.indices.get(name)?.aliasOptions ?? {}, alias) ?? {};
  const holders = indexNamesOfAlias(state, alias);
  const [only, second] = before.adopted?.isPending ? [] : indexNamesOfAlias(before, alias);
  // A second index would end the writes through this alias.
  if (only !== undefined && second === undefined && optionsOn(only).isWriteIndex === undefined) {
    return { change: `is omitted, because index [${only}] receives its writes now` };
  }
  if (holders.some((name) => (optionsOn(name).isHidden ?? false) !== (options.isHidden ?? false))) {
    return { change: "is omitted, because it is hidden on only some of its indices" };
  }
  const writer = holders.find((name) => optionsOn(name).isWriteIndex === true);
  if (writer === undefined || options.isWriteIndex !== true) return { options };
  const change = `receives no writes, because index [${writer}] is its write index now`;
  return { options: { ...options, isWriteIndex: false }, change };
}
