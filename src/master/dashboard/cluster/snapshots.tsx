/** Dashboard section with the newest restorable state of the documents. */
import type { JSX } from "preact";

import type { Overview, RestorePoint } from "../../api/dashboard/responses.js";
import { durationText } from "../../../common/base/text.js";
import { counted } from "../format.js";
import { Section } from "../parts/section.js";
import { type Column, Table } from "../parts/table.js";
import { When } from "../parts/widgets.js";
import { Command } from "../../../common/page/command.js";

const columns: readonly Column<RestorePoint>[] = [
  { head: "Repository", cell: ({ repository }) => repository },
  { head: "Policy", cell: ({ policy }) => policy || "–" },
  {
    head: "Restorable to",
    cell: ({ isKnown, restorableAtMs, missingIndicesCount: count }, nowMs) => [
      isKnown ? timeCell(restorableAtMs, nowMs) : "unknown",
      count > 0 && <small>{counted(count, "index has", "indices have")} no snapshot yet</small>,
    ],
  },
  {
    head: "Last passed restore test",
    cell: ({ policy, testedAtMs }, nowMs) => (policy === "" ? "–" : timeCell(testedAtMs, nowMs)),
  },
];

function timeCell(atMs: number, nowMs: number): JSX.Element[] | string {
  if (atMs === 0) return "none";
  return [<When atMs={atMs} nowMs={nowMs} />, <small>{durationText(nowMs - atMs)} ago</small>];
}

export function SnapshotsSection({ overview }: { readonly overview: Overview }): JSX.Element {
  const { restorePoints, nowMs } = overview;
  return (
    <Section id="snapshots" title="Snapshots of documents" command="snapshot status">
      {restorePoints.length === 0 ? (
        <>
          <p>No repository receives snapshots. To back up all indices to S3 or a shared folder:</p>
          <Command line="snapshot protect s3://BUCKET/PATH" />
        </>
      ) : (
        <Table caption="Restorable states" columns={columns} rows={restorePoints} nowMs={nowMs} />
      )}
    </Section>
  );
}

/** Describes the policy that lags most or, without policies, the newest snapshot. */
export function restorableText({ restorePoints, nowMs }: Overview): string {
  const ofPolicies = restorePoints.filter(({ policy }) => policy !== "");
  const points = ofPolicies.length === 0 ? restorePoints : ofPolicies;
  if (points.some(({ isKnown }) => !isKnown)) return "unknown";
  const times = points.map(({ restorableAtMs }) => restorableAtMs).filter((atMs) => atMs > 0);
  if (times.length === 0) return "none";
  const atMs = ofPolicies.length === 0 ? Math.max(...times) : Math.min(...times);
  const isPartial = points.some(({ missingIndicesCount }) => missingIndicesCount > 0);
  return `${durationText(nowMs - atMs)} ago${isPartial ? ", in part" : ""}`;
}
