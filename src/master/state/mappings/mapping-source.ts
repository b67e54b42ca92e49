/**
 * Shortens the creation of an index whose mapping another index already has. The log stays in
 * memory, so thousands of indices from one template would otherwise fill it with equal mappings.
 */
import type { Command } from "../commands.js";
import { changedMappingSource } from "../commands/indices.js";
import type { ClusterState } from "../../../common/model/model.js";
import type { CommandResult } from "../outcome.js";
import { mappingPoolOf } from "../encoding/state-size.js";
import { isEnabled } from "../versions.js";

/** `state` may be old. If {@link needsWholeMapping} is true for the result, propose `command`. */
export function withMappingSource(state: ClusterState, command: Command): Command {
  if (command.kind !== "index.create" || !isEnabled(state, "mappingReferences")) return command;
  const shared = mappingPoolOf(state).find(command.mappings);
  const source = shared && state.indices.get(shared.indexName);
  if (source === undefined || source.mappings !== shared?.mappings) return command;
  const { name, uuid, version } = source;
  const mappingsOf = { name, expectedVersion: version, expectedUuid: uuid };
  return { ...command, mappings: {}, mappingsOf };
}

export function needsWholeMapping(result: CommandResult): boolean {
  return !result.ok && result.message === changedMappingSource.message;
}
