/** Converts the cluster state to the lines of manifests and records. */
import type { ClusterState } from "../../../../common/model/model.js";
import type { StateLine } from "../../../../common/repository/manifest.js";
import { settingLayers } from "../../../state/settings/transient-settings.js";

export function* globalLines(state: ClusterState): Generator<StateLine> {
  for (const template of state.templates.sortedValues()) yield { kind: "template", template };
  for (const policy of state.snapshotPolicies.sortedValues()) yield { kind: "policy", policy };
  for (const policy of state.lifecyclePolicies.sortedValues()) {
    yield { kind: "lifecyclePolicy", policy };
  }
  for (const [name, value] of Object.entries(settingLayers(state.settings).persistent)) {
    yield { kind: "setting", name, value };
  }
}

/** Release 0.7 cannot read these lines. */
export function repositoryLines({ repositories }: ClusterState): StateLine[] {
  return repositories.sortedValues().map((repository) => ({ kind: "repository", repository }));
}
