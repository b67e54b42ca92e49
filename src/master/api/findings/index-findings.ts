/** Findings about whole indices: write blocks of the leader, and purges before their time. */
import { type Finding, newFinding } from "../../../common/base/finding.js";
import { floodBlockSetting } from "../../../common/model/settings-table.js";
import type { ClusterState } from "../../../common/model/model.js";
import type { PurgeRecord } from "../../../common/model/purge-record.js";
import { counted, listed, timeText } from "../words.js";

/** As long as a deleted index is kept by default. */
const purgeShownMs = 24 * 3_600_000;
const namedIndicesMax = 20;

export function purgeText({ atMs, reason }: PurgeRecord): string {
  return `purged at ${timeText(atMs)} (${reason})`;
}

export function blockFindings({ indices }: ClusterState): Finding[] {
  const names: string[] = [];
  for (const { name, settings } of indices.values()) {
    if (settings.custom[floodBlockSetting] === "true") names.push(name);
  }
  if (names.length === 0) return [];
  const subjects = names.sort().slice(0, namedIndicesMax);
  const shown = listed(subjects, names.length - subjects.length);
  return [
    newFinding("indices_blocked", {
      subjects,
      text: `${counted(names.length, "index rejects", "indices reject")} documents because of a full disk: ${shown}`,
      advice:
        "The block ends within about 30 s once all disks of the index are below the high watermark",
      commands: ["node list"],
    }),
  ];
}

export function purgeFindings({ purges }: ClusterState, nowMs: number): Finding[] {
  const early = purges.filter(({ isEarly, atMs }) => isEarly && nowMs - atMs < purgeShownMs);
  const last = early.at(-1);
  if (last === undefined) return [];
  const others = early.length - 1;
  return [
    newFinding("index_purged_early", {
      subjects: [last.indexName],
      text: `The deleted index ${last.indexName} cannot be restored: it was ${purgeText(last)}`,
      consequences:
        others === 0
          ? []
          : [`${counted(others, "other index was", "other indices were")} purged early, too`],
      commands: ["index deleted"],
      startedMs: last.atMs,
    }),
  ];
}
