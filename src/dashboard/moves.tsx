/** Dashboard section that lists the running recoveries and moves, with their progress. */
import type { JSX } from "preact";

import type { MoveRow, Page } from "../api/dashboard/responses.js";
import { useList } from "./live.js";
import { bytes, counted, Meter, number, Section, Table } from "./parts.js";
import { durationText } from "../base/text.js";

export function MovesSection(): JSX.Element {
  const live = useList<Page<MoveRow>>("moves");
  const { value } = live;
  return (
    <Section id="moves" title="Recoveries" command="shard recoveries" live={live}>
      {value?.count === 0 && <p class="quiet">No copies are recovering or moving.</p>}
      {value !== undefined && value.count > 0 && value.rows.length === 0 && (
        <p class="quiet">
          {counted(value.count, "copy is", "copies are")} recovering. The leader has not sent
          details.
        </p>
      )}
      {value !== undefined && value.rows.length > 0 && (
        <>
          <Table caption="Recoveries" heads={["Shard", "Copy", "Nodes", "Progress", "#Duration"]}>
            {value.rows.map((move) => (
              <MoveLine
                key={`${move.indexName}/${String(move.shard)}/${move.toNode}`}
                move={move}
                nowMs={value.nowMs}
              />
            ))}
          </Table>
          {value.count > value.rows.length && (
            <p class="quiet">
              These are the first {number(value.rows.length)} of {number(value.count)}.
            </p>
          )}
        </>
      )}
    </Section>
  );
}

function MoveLine(props: { readonly move: MoveRow; readonly nowMs: number }): JSX.Element {
  const { indexName, shard, role, fromNode, toNode, sourceNode, sinceMs } = props.move;
  const { doneBytes, totalBytes } = props.move;
  const nodesText =
    fromNode === "" ? `new on ${toNode}, copied from ${sourceNode}` : `${fromNode} → ${toNode}`;
  return (
    <tr>
      <th scope="row">
        {indexName}/{shard}
      </th>
      <td>{role}</td>
      <td>{nodesText}</td>
      <td>
        {doneBytes === null || totalBytes === null ? (
          "in progress"
        ) : (
          <>
            <Meter share={doneBytes / totalBytes} label="Copied" />
            <small>
              {bytes(doneBytes)} of {bytes(totalBytes)}
            </small>
          </>
        )}
      </td>
      <td class="number">{durationText(props.nowMs - sinceMs)}</td>
    </tr>
  );
}
