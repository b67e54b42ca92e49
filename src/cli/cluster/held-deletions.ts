/** Announces the deletions that wait after a loss of changes, and implements their confirmation. */
import { durationText } from "../../common/base/text.js";
import type { ClusterState } from "../../common/model/model.js";
import { deletingPolicies } from "../../master/state/policies/deleting-policies.js";
import { deletionHoldMs, heldDeletionsKey } from "../../master/state/settings/held-deletions.js";
import { callBudgetMs, changeCall, type CommandContext, confirmed, say, show } from "../context.js";

export const holdText: string =
  `For ${durationText(deletionHoldMs)}, no policy deletes an index or a snapshot. ` +
  "`quidditch-admin status` lists what would be deleted. To continue earlier, check each " +
  "retention, and run `quidditch-admin cluster confirm-deletions`.";

/** Returns no line for a state without such policies. */
export function holdLines(state: ClusterState): string[] {
  const policies = deletingPolicies(state).map(({ kind, name }) => {
    const effect =
      kind === "snapshot" ? "takes snapshots, and keeps the old ones" : "keeps the old indices";
    return `  ${kind} policy ${name} ${effect}`;
  });
  if (policies.length === 0) return [];
  return ["These policies can have an older retention than your last one:", ...policies, holdText];
}

export async function confirmDeletions(given: CommandContext): Promise<void> {
  const { client, userName } = given;
  const { findings } = await client.read("ListFindings", {}, callBudgetMs(given));
  const held = findings.find(({ kind }) => kind === "deletions_held")?.consequences ?? [];
  for (const line of held) say(line, given);
  const context = await confirmed("Let policies delete again?", given);
  // A hold without a finding would still apply to a policy that is created later.
  const request = { changes: [{ key: heldDeletionsKey }], owner: userName };
  const call = changeCall("status", context);
  const { cluster_version } = await client.change("UpdateClusterSettings", request, call);
  const text = held.length === 0 ? "no deletion was waiting" : "automatic deletions continue";
  show({ cluster_version, held }, () => [text], context);
}
