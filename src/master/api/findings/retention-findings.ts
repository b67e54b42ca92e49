/** Findings about stored times and schedules that a request can no longer set. */
import type { ClusterState } from "../../../common/model/model.js";
import { clusterSettings } from "../../../common/model/settings-table.js";
import {
  ambiguousUnitProblem,
  hasAmbiguousUnit,
  ambiguousFields,
} from "../../state/settings/ambiguous-times.js";
import { type Finding, newFinding } from "../../../common/base/finding.js";

export function retentionFindings({
  settings,
  repositories,
  snapshotPolicies,
}: ClusterState): Finding[] {
  const { key } = clusterSettings.keepDeleted;
  const ofCluster = hasAmbiguousUnit(settings[key])
    ? [finding(key, `The setting ${key} ${ambiguousUnitProblem}`, "settings set")]
    : [];
  const ofRepositories = repositories
    .sortedValues()
    .filter((repository) => hasAmbiguousUnit(repository.settings["keep_deleted_for"]))
    .map(({ name }) =>
      finding(
        name,
        `The setting keep_deleted_for of repository ${name} ${ambiguousUnitProblem}`,
        "snapshot register --set",
      ),
    );
  const ofPolicies = snapshotPolicies.sortedValues().flatMap((policy) => {
    const [first] = ambiguousFields(policy);
    if (first === undefined) return [];
    const text = `The field ${first.field} of snapshot policy ${policy.name} ${first.problem}`;
    return finding(policy.name, text, "snapshot schedule");
  });
  return [...ofCluster, ...ofRepositories, ...ofPolicies];
}

function finding(subject: string, text: string, remedy: string): Finding {
  return newFinding("ambiguous_retention", {
    subjects: [subject],
    text,
    consequences: ["Data can be deleted far earlier than intended"],
    advice: `Set the intended value with \`${remedy}\``,
    commands: [remedy === "settings set" ? "settings history" : "snapshot status"],
  });
}
