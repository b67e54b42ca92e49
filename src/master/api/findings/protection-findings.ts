/** Findings about a read-only cluster, and about protective settings that have no effect yet. */
import { type Finding, newFinding } from "../../../common/base/finding.js";
import { commandLine } from "../../../common/base/text.js";
import type { ClusterState } from "../../../common/model/model.js";
import { changeBlock, unenforcedKeys } from "../../state/settings/protections.js";
import { replicaRangeOf } from "../../state/indices/replica-expansion.js";
import { indexSettings } from "../../../common/model/settings-table.js";
import { isEnabled } from "../../state/versions.js";
import { listed } from "../words.js";

const namedIndicesMax = 5;
const advice = "Set the value again to give it its effect, or unset it";

export function protectionFindings(state: ClusterState): Finding[] {
  if (!isEnabled(state, "protections")) return [];
  return [...readOnlyFindings(state), ...clusterFindings(state), ...expansionFindings(state)];
}

function readOnlyFindings(state: ClusterState): Finding[] {
  const key = changeBlock(state)?.details["setting"];
  if (key === undefined) return [];
  return [
    newFinding("cluster_read_only", {
      text: "The cluster is read-only",
      consequences: ["Clients cannot change documents, indices, templates and settings"],
      commands: [commandLine`settings unset ${String(key)}`],
    }),
  ];
}

function clusterFindings(state: ClusterState): Finding[] {
  return unenforcedKeys(state).map((key) =>
    newFinding("setting_without_effect", {
      subjects: [key],
      text: `An earlier release stored a setting without an effect: ${key}`,
      advice,
      commands: [commandLine`settings set ${key}=${state.settings[key] ?? ""}`],
    }),
  );
}

function expansionFindings({ indices }: ClusterState): Finding[] {
  const { key } = indexSettings.autoExpandReplicas;
  const names: string[] = [];
  for (const { name, settings, expandsReplicas } of indices.values()) {
    if (expandsReplicas === undefined && replicaRangeOf(settings) !== undefined) names.push(name);
  }
  const shown = names.sort().slice(0, namedIndicesMax);
  if (shown.length === 0) return [];
  return [
    newFinding("setting_without_effect", {
      subjects: [key],
      text: `An earlier release stored a setting without an effect: ${key}`,
      consequences: [`The replicas of ${listed(shown, names.length - shown.length)} do not expand`],
      advice,
      commands: shown.map(
        (name) =>
          commandLine`index settings ${name} ${key}=${indices.get(name)?.settings.custom[key] ?? ""}`,
      ),
    }),
  ];
}
