/** Estimates how much a command enlarges the state, in the units of state-size.ts. */
import type { Command } from "../commands.js";
import { type IndexAliases, indexNamesOf, optionsOf } from "../commands/aliases.js";
import type { IndexSettingsUpdate, NewIndex } from "../commands/indices.js";
import type { AliasOptions, ClusterState, IndexRecord } from "../../../common/model/model.js";
import { changedExpansion } from "../indices/replica-expansion.js";
import { withCustom, withExpandedReplicas } from "../settings/requested-settings.js";
import { bytesOfMappings, bytesOfText } from "../mappings/shared-mappings.js";
import {
  bytesOfMetadata,
  bytesOfOptions,
  bytesOfPolicy,
  bytesOfRecord,
  copyBytes,
  entryBytes,
  mappingPoolOf,
  markBytes,
} from "./state-size.js";
import { templateKey } from "../../../common/model/template.js";
import { lengthOfGuess } from "../mappings/growing-mapping.js";
import { asMember } from "../streams/membership.js";

const routineBytesMax = 1024;

export function addsIndex(command: Command): command is Extract<Command, NewIndex> {
  return ["index.create", "index.adopt", "index.restore"].includes(command.kind);
}

/**
 * Upper bound of the growth by a client's command. It is 0 for the commands that a cluster needs
 * to stay healthy or to shrink, even if they add some bytes.
 */
export function growthBytes(state: ClusterState, command: Command): number {
  if (addsIndex(command)) {
    const bytes =
      bytesOfMetadata(asMember(command)) + (state.lifecyclePolicies.size > 0 ? markBytes : 0);
    return bytes + mappingPoolOf(state).addedBytes(command.mappings);
  }
  if (command.kind === "index.mappings")
    return mappingGrowth(state, command.name, bytesOfText(command.mapping));
  if (command.kind === "index.guess") {
    const length = command.fields.reduce((sum, guess) => sum + lengthOfGuess(guess), 0);
    return mappingGrowth(state, command.name, 2 * length);
  }
  if (command.kind === "index.settings") return settingsGrowth(state, command);
  if (command.kind === "template.set") {
    const known = state.templates.get(templateKey(command.template, command.name));
    return Math.max(0, bytesOfText(command.body) - bytesOfText(known?.body ?? ""));
  }
  return command.kind === "index.aliases"
    ? aliasGrowth(state, command)
    : lifecycleGrowth(state, command);
}

/** Attaching a policy counts as 0, because a policy lets a full cluster shrink. */
function lifecycleGrowth(state: ClusterState, command: Command): number {
  if (command.kind === "lifecycle.step" && command.step.kind === "rollover") {
    return growthBytes(state, command.step.create);
  }
  if (command.kind !== "lifecyclePolicy.set") return 0;
  const known = state.lifecyclePolicies.get(command.policy.name);
  return Math.max(0, bytesOfPolicy(command.policy) - bytesOfPolicy(known));
}

/** True for more replicas, short settings, a few aliases and small edits of policies. */
export function isRoutine(command: Command, addedBytes: number): boolean {
  if (command.kind === "index.aliases" || command.kind === "lifecyclePolicy.set")
    return addedBytes <= routineBytesMax;
  return command.kind === "index.settings" && bytesOfTexts(command.patch) <= routineBytesMax;
}

function bytesOfTexts({ custom = {}, tiering }: IndexSettingsUpdate["patch"]): number {
  return bytesOfRecord(custom) + bytesOfRecord(tiering?.tierRules ?? {});
}

function settingsGrowth(state: ClusterState, { name, patch }: IndexSettingsUpdate): number {
  const index = state.indices.get(name);
  if (index === undefined) return 0;
  const { custom: changes = {}, numberOfReplicas = index.settings.numberOfReplicas } = patch;
  const { custom } = index.settings;
  const replaced = Object.keys(changes).map((key) => [key, custom[key] ?? null] as const);
  const replicasCount = Math.max(numberOfReplicas, expandedReplicas(state, index, changes));
  const addedCount = (replicasCount - index.settings.numberOfReplicas) * index.shards.length;
  const addedBytes = bytesOfTexts(patch) - bytesOfRecord(Object.fromEntries(replaced));
  return Math.max(0, addedCount * copyBytes + addedBytes);
}

/** The replicas that the leader sets after the change, or 0 without `index.auto_expand_replicas`. */
function expandedReplicas(
  state: ClusterState,
  index: IndexRecord,
  changes: Readonly<Record<string, string | null>>,
): number {
  if ((changedExpansion(state, index, changes) ?? index).expandsReplicas === undefined) return 0;
  return withExpandedReplicas(withCustom(index.settings, changes), state).numberOfReplicas;
}

/** An index that shares its mapping may need a separate copy after the change. */
function mappingGrowth(state: ClusterState, name: string, addedBytes: number): number {
  const { mappings = "" } = state.indices.get(name) ?? {};
  const isShared = (mappingPoolOf(state).find(mappings)?.usesCount ?? 0) > 1;
  return addedBytes + (isShared ? bytesOfMappings(mappings) : 0);
}

/** An alias that moves from one index to another adds nothing. */
function aliasGrowth(state: ClusterState, { actions }: IndexAliases): number {
  let bytes = 0;
  const counted = new Set<string>();
  for (const one of actions) {
    if (one.action === "removeIndex") continue;
    const names = indexNamesOf(one);
    if (one.action === "add")
      bytes += names.length * bytesOfAlias(one.alias, one.filter, one.options);
    for (const name of names) {
      const index = state.indices.get(name);
      if (index === undefined || !Object.hasOwn(index.aliases, one.alias)) continue;
      const key = `${name}/${one.alias}`;
      if (counted.has(key)) continue;
      counted.add(key);
      bytes -= bytesOfAlias(one.alias, index.aliases[one.alias] ?? "", optionsOf(index, one.alias));
    }
  }
  return Math.max(0, bytes);
}

function bytesOfAlias(alias: string, filter: string, options: AliasOptions): number {
  const bytes = entryBytes + alias.length + bytesOfText(filter);
  if (Object.keys(options).length === 0) return bytes;
  return bytes + entryBytes + alias.length + bytesOfOptions(options);
}
