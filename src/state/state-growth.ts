/** Estimates how much a command enlarges the state, in the units of state-size.ts. */
import type { Command } from "./commands.js";
import type { IndexAliases } from "./commands/aliases.js";
import type { IndexMappings } from "./commands/mappings.js";
import type { ClusterState } from "./model.js";
import { bytesOfMappings, bytesOfText } from "./shared-mappings.js";
import { bytesOfMetadata, bytesOfRecord, mappingPoolOf } from "./state-size.js";
import { templateKey } from "./template.js";

/** A change of settings up to this size is part of operating a cluster, and no growth. */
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
  if (command.kind === "index.settings") {
    const bytes = bytesOfRecord(command.patch.custom ?? {});
    return bytes > smallSettingsBytes ? bytes : 0;
  }
  if (command.kind === "template.set") {
    const known = state.templates.get(templateKey(command.template, command.name));
    return Math.max(0, bytesOfText(command.body) - bytesOfText(known?.body ?? ""));
  }
  return command.kind === "index.aliases" ? aliasGrowth(command) : 0;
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
