/** Dashboard section that lists the running recoveries and moves, with their progress. */
import type { JSX } from "preact";

import type { MoveRow, Page } from "../../api/dashboard/responses.js";
import { durationText } from "../../../common/base/text.js";
import { bytes, counted, number } from "../format.js";
import { useList } from "../live.js";
import { Section } from "../parts/section.js";
import { type Column, Table } from "../parts/table.js";
import { Meter, NodeLink, ShardLink } from "../parts/widgets.js";

const columns: readonly Column<MoveRow>[] = [
  {
    head: "Shard",
    cell: ({ indexName, shard }) => <ShardLink indexName={indexName} shard={shard} />,
  },
  { head: "Copy", cell: ({ role }) => role },
  { head: "Nodes", cell: (move) => <Nodes move={move} /> },
  { head: "Progress", cell: (move) => <Progress move={move} /> },
  { head: "Duration", isNumber: true, cell: ({ sinceMs }, nowMs) => durationText(nowMs - sinceMs) },
];

export function RecoveriesSection({ rowsMax }: { readonly rowsMax?: number }): JSX.Element {
  const live = useList<Page<MoveRow>>("moves");
  const { count, nowMs = 0 } = live.value ?? {};
  const rows = live.value?.rows.slice(0, rowsMax) ?? [];
  return (
    <Section id="moves" title="Recovering and moving copies" command="shard recoveries" live={live}>
      {rows.length > 0 && (
        <Table caption="Recoveries" columns={columns} rows={rows} nowMs={nowMs} />
      )}
      {count !== undefined && <p class="quiet">{remarkOf(rows.length, count)}</p>}
    </Section>
  );
}

function remarkOf(shownCount: number, count: number): string {
  if (count === 0) return "No copies are recovering or moving.";
  if (shownCount === 0)
    return `${counted(count, "copy is", "copies are")} recovering. The leader has not sent details.`;
  return count > shownCount ? `These are the first ${number(shownCount)} of ${number(count)}.` : "";
}

function Nodes({
  move: { fromNode, toNode, sourceNode, snapshot },
}: {
  readonly move: MoveRow;
}): JSX.Element {
  if (fromNode !== "")
    return (
      <>
        <NodeLink nodeId={fromNode} /> → <NodeLink nodeId={toNode} />
      </>
    );
  return (
    <>
      new on <NodeLink nodeId={toNode} />
      {sourceNode !== "" && `, copied from ${sourceNode}`}
      {snapshot !== undefined && `, restored from ${snapshot}`}
    </>
  );
}

function Progress({ move: { doneBytes, totalBytes } }: { readonly move: MoveRow }): JSX.Element {
  if (doneBytes === null) return <>in progress</>;
  // A new leader takes the size of the incomplete copy for the total, until the primary reports.
  if (totalBytes === null || totalBytes <= doneBytes) return <>{bytes(doneBytes)} copied</>;
  return (
    <>
      <Meter share={doneBytes / totalBytes} label="Copied" />
      <small>
        {bytes(doneBytes)} of {bytes(totalBytes)}
      </small>
    </>
  );
}
