/** Estimates how much a command enlarges the state, in the units of state-size.ts. */
import type { Command } from "./commands.js";
import type { IndexAliases } from "./commands/aliases.js";
import type { IndexSettingsUpdate } from "./commands/indices.js";
import type { IndexMappings } from "./commands/mappings.js";
import type { ClusterState } from "./model.js";
import { bytesOfMappings, bytesOfText } from "./shared-mappings.js";
import { bytesOfMetadata, bytesOfRecord, copyBytes, mappingPoolOf } from "./state-size.js";
import { templateKey } from "./template.js";

/** A change of settings up to this size is part of operating a cluster. */
const smallSettingsBytes = 1024;

/**
 * Upper bound of the growth by a client's command. It is 0 for the commands that a cluster needs
 * to stay healthy or to shrink, even if they add some bytes.
 */
export function growthBytes(state: ClusterState, command: Command): number {
  if (command.kind === "index.create") {
    return bytesOfMetadata(command) + mappingPoolOf(state).addedBytes(command.mappings);
  }
  if (command.kind === "index.mappings") return mappingGrowth(state, command);
  if (command.kind === "index.settings") return settingsGrowth(state, command);
  if (command.kind === "template.set") {
    const known = state.templates.get(templateKey(command.template, command.name));
    return Math.max(0, bytesOfText(command.body) - bytesOfText(known?.body ?? ""));
  }
  return command.kind === "index.aliases" ? aliasGrowth(command) : 0;
}

/** True for more replicas and for short settings, which an operator needs also with a full memory. */
export function isRoutine(command: Command): boolean {
  if (command.kind !== "index.settings") return false;
  return bytesOfRecord(command.patch.custom ?? {}) <= smallSettingsBytes;
}

function settingsGrowth(state: ClusterState, { name, patch }: IndexSettingsUpdate): number {
  const index = state.indices.get(name);
  if (index === undefined) return 0;
  const { custom: changes = {}, numberOfReplicas = index.settings.numberOfReplicas } = patch;
  const { custom } = index.settings;
  const replaced = Object.keys(changes).map((key) => [key, custom[key] ?? null] as const);
  const addedCount = (numberOfReplicas - index.settings.numberOfReplicas) * index.shards.length;
  const addedBytes = bytesOfRecord(changes) - bytesOfRecord(Object.fromEntries(replaced));
  return Math.max(0, addedCount * copyBytes + addedBytes);
}

/** An index that has shared its mapping may get one of its own. */
function mappingGrowth(state: ClusterState, { name, mapping }: IndexMappings): number {
  const { mappings = "" } = state.indices.get(name) ?? {};
  const isShared = (mappingPoolOf(state).find(mappings)?.usesCount ?? 0) > 1;
  return bytesOfText(mapping) + (isShared ? bytesOfMappings(mappings) : 0);
}

function aliasGrowth({ actions }: IndexAliases): number {
  let bytes = 0;
  for (const one of actions) {
    if (one.action !== "add") continue;
    bytes += bytesOfRecord({ [one.alias]: one.filter }) * (1 + (one.otherIndices?.length ?? 0));
  }
  return bytes;
}
