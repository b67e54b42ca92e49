/** Estimates how much a command enlarges the state, in the units of state-size.ts. */
import type { Command } from "./commands.js";
import type { ClusterState } from "./model.js";
import { bytesOfIndex, bytesOfRecord } from "./state-size.js";
import { templateKey } from "./template.js";

/** A change of settings up to this size is part of operating a cluster, and no growth. */
const smallSettingsBytes = 1024;

/**
 * Upper bound of the growth by a client's command. It is 0 for the commands that a cluster needs
 * to stay healthy or to shrink, even if they add some bytes.
 */
export function growthBytes(state: ClusterState, command: Command): number {
  if (command.kind === "index.create") return bytesOfIndex(command);
  if (command.kind === "index.mappings") return command.mapping.length;
  if (command.kind === "index.settings") {
    const bytes = bytesOfRecord(command.patch.custom ?? {});
    return bytes > smallSettingsBytes ? bytes : 0;
  }
  if (command.kind === "template.set") {
    const known = state.templates.get(templateKey(command.template, command.name));
    return Math.max(0, command.body.length - (known?.body.length ?? 0));
  }
  if (command.kind !== "index.aliases") return 0;
  let bytes = 0;
  for (const one of command.actions) {
    if (one.action === "add") bytes += bytesOfRecord({ [one.alias]: one.filter });
  }
  return bytes;
}
