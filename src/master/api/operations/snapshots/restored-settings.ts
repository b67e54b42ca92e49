/** Applies `ignore_index_settings` and `index_settings` to the settings of a restored index. */
import { MasterError } from "../../../../common/base/errors.js";
import { globOf } from "../../../../common/base/glob.js";
import type { HandlerRequest } from "../../../../common/net/protocol/methods.js";
import type { ClusterState, IndexMetadata, IndexSettings } from "../../../../common/model/model.js";
import { knownSetting } from "../../../state/opensearch/known-settings.js";
import {
  checkIndexSettings,
  requireSettingsSize,
  withCustom,
  withExpandedReplicas,
} from "../../../state/settings/requested-settings.js";
import { flatSettingsOf } from "../flat-settings.js";
import { requireFewPatterns } from "./names.js";

type Request = Pick<HandlerRequest<"RestoreSnapshot">, "index_settings" | "ignore_index_settings">;

/** These settings identify an index, or determine the shard of a document. */
const fixedKeys: ReadonlySet<string> = new Set([
  "index.number_of_shards",
  "index.number_of_routing_shards",
  "index.routing_partition_size",
  "index.uuid",
  "index.creation_date",
  "index.provided_name",
  "index.version.created",
]);

/** @throws MasterError */
export function restoredSettings(
  index: IndexMetadata,
  request: Request,
  state: ClusterState,
): { readonly settings: IndexSettings; readonly warnings: readonly string[] } {
  const changes = changesOf(request, flatSettingsOf({ ...index, shards: [] }));
  const { patch, warnings } = checkIndexSettings(changes, index.settings, state);
  const { custom = {}, ...fields } = patch;
  const settings = withCustom({ ...index.settings, ...fields }, custom);
  return { settings: withExpandedReplicas(settings, state), warnings };
}

/** An empty value resets its setting. */
function changesOf(
  request: Request,
  stored: Readonly<Record<string, string>>,
): Record<string, string> {
  requireSettingsSize([...request.ignore_index_settings, ...Object.keys(request.index_settings)]);
  requireFewPatterns(request.ignore_index_settings);
  const changes = new Map<string, string>();
  for (const pattern of request.ignore_index_settings.map(withPrefix)) {
    if (isFixed(pattern)) throw fixedSettingError("remove", pattern);
    for (const key of Object.keys(stored).filter(globOf(pattern))) {
      // As in OpenSearch, a pattern does not change the number of replicas.
      const isKept = isFixed(key) || (key !== pattern && key.endsWith("_replicas"));
      if (!isKept) changes.set(key, "");
    }
  }
  for (const [name, value] of Object.entries(request.index_settings)) {
    const key = withPrefix(name);
    if (!isFixed(key)) changes.set(key, value);
    else if (value !== stored[key]) throw fixedSettingError("modify", key);
  }
  return Object.fromEntries(changes);
}

function withPrefix(name: string): string {
  return /^(index[.*]|\*)/.test(name) ? name : `index.${name}`;
}

function isFixed(key: string): boolean {
  const changes = knownSetting("index", key)?.changes;
  return fixedKeys.has(key) || changes === "final" || changes === "private";
}

function fixedSettingError(verb: "remove" | "modify", setting: string): MasterError {
  const text =
    `cannot ${verb} setting [${setting}] on restore, because it is fixed when an index is ` +
    "created; omit it from the request";
  return new MasterError("restore_rejected", text, { setting });
}
