/** Findings about documents and changes that were lost within the last day. */
import { type Finding, newFinding } from "../../../common/base/finding.js";
import { commandLine } from "../../../common/base/text.js";
import {
  aliasPrefix,
  plainAlias,
  policyProperty,
  propertiesOf,
  settingPrefix,
} from "../../state/indices/index-properties.js";
import type { LossRecord, LostChange, LostDocuments } from "../../../common/model/loss-record.js";
import type { ClusterState } from "../../../common/model/model.js";
import { counted, listed, shardText, timeText } from "../words.js";

const shownMs = 24 * 3_600_000;
const listedCountMax = 20;

export function recentLossFindings(state: ClusterState, nowMs: number): Finding[] {
  const recent = state.losses.filter(
    ({ indexName, indexUuid, atMs }) =>
      nowMs - atMs < shownMs && state.indices.get(indexName)?.uuid === indexUuid,
  );
  const documents = recent.filter((loss) => loss.kind === "documents");
  const changes = recent.filter((loss) => loss.kind === "change");
  return [...documentFindings(documents), ...changeFindings(stillLost(changes, state))];
}

function documentFindings(losses: readonly LostDocuments[]): Finding[] {
  const last = losses.at(-1);
  if (last === undefined) return [];
  const subjects = namesOf(losses);
  const lines = losses.toReversed().map(({ indexName, shard, source, atMs }) => {
    const copy = source === "empty" ? "an empty copy" : "an older copy";
    return `At ${timeText(atMs)}, ${shardText(indexName, shard)} continued with ${copy}`;
  });
  return [
    newFinding("documents_lost", {
      subjects,
      text: `An operator has accepted the loss of documents in ${listed(subjects)}`,
      consequences: limited(lines),
      advice: "Write the missing documents again from their source",
      commands: [commandLine`shard moves ${last.indexName} ${last.shard}`],
      startedMs: last.atMs,
    }),
  ];
}

/** A later record of a property is from a newer copy, so it replaces an earlier one. */
function stillLost(changes: readonly LostChange[], { indices }: ClusterState): LostChange[] {
  return [...Map.groupBy(changes, ({ indexName }) => indexName)].flatMap(([name, ofIndex]) => {
    const index = indices.get(name);
    const current = index && propertiesOf({ index });
    const newest = new Map(ofIndex.map((change) => [change.key, change]));
    return [...newest.values()].filter(({ key, value }) => (current?.get(key) ?? "") !== value);
  });
}

function changeFindings(changes: readonly LostChange[]): Finding[] {
  const [first] = changes;
  if (first === undefined) return [];
  const subjects = namesOf(changes);
  return [
    newFinding("index_changes_lost", {
      subjects,
      text: `The restore of the masters has undone ${counted(changes.length, "change")} of ${listed(subjects)}`,
      consequences: limited(
        changes.map((change) => `Before it, index ${change.indexName} ${changeText(change)}`),
      ),
      advice: "Repeat the changes that you still need",
      startedMs: first.atMs,
    }),
  ];
}

function changeText({ key, value }: LostChange): string {
  if (key === policyProperty) return value === "" ? `had no ${key}` : `had the ${key} ${value}`;
  if (key.startsWith(aliasPrefix)) {
    if (value === "") return `did not have the ${key}`;
    return value === plainAlias ? `had the ${key}` : `had the ${key} with ${value}`;
  }
  if (!key.startsWith(settingPrefix)) return key === "name" ? `was named ${value}` : `was ${value}`;
  return value === "" ? `did not have the ${key}` : `had the ${key}=${value}`;
}

function namesOf(losses: readonly LossRecord[]): string[] {
  return [...new Set(losses.map(({ indexName }) => indexName))].sort();
}

function limited(lines: readonly string[]): string[] {
  const omittedCount = lines.length - listedCountMax;
  const more = omittedCount > 0 ? [`The list omits ${String(omittedCount)} more`] : [];
  return [...lines.slice(0, listedCountMax), ...more];
}
