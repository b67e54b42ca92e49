/** Dashboard section that lists past changes of shard copies, newest first. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";

import type { HistoryRow, Page } from "../api/dashboard/responses.js";
import { useList } from "./live.js";
import { Find, Pager, Section, Table, When } from "./parts.js";

const events: Readonly<Record<string, string>> = {
  assigned: "allocated",
  resumed: "resumed",
  relocating: "move started",
  moved: "moved",
  cancelled: "cancelled",
  swapped: "role swapped",
  promoted: "became primary",
  lost: "lost",
  failed: "failed",
  removed: "removed",
  stale_primary: "stale primary forced",
  empty_primary: "empty primary forced",
};

export function HistorySection(): JSX.Element {
  const [find, setFind] = useState("");
  const [from, setFrom] = useState(0);
  const query = new URLSearchParams({ find, from: String(from) });
  const live = useList<Page<HistoryRow>>(`history?${query.toString()}`);
  const { value } = live;
  return (
    <Section id="history" title="History" command="shard moves" live={live}>
      <div class="fields">
        <Find
          label="Find index or node"
          value={find}
          onFind={(text) => {
            setFind(text);
            setFrom(0);
          }}
        />
      </div>
      {value?.count === 0 && <p class="quiet">There are no recorded changes.</p>}
      {value !== undefined && value.count > 0 && (
        <>
          <Table
            caption="Allocation events, newest first"
            heads={["Time", "Shard", "Event", "Node", "Reason", "Origin"]}
          >
            {value.rows.map((row) => (
              <tr key={row.seq}>
                <td>
                  <When atMs={row.atMs} nowMs={value.nowMs} />
                </td>
                <th scope="row">
                  {row.indexName}/{row.shard}
                </th>
                <td>{events[row.event] ?? row.event}</td>
                <td>{nodesText(row)}</td>
                <td>{row.reason}</td>
                <td>{row.origin}</td>
              </tr>
            ))}
          </Table>
          <Pager of="events" page={value} onTurn={setFrom} />
        </>
      )}
    </Section>
  );
}

function nodesText({ fromNode, toNode }: HistoryRow): string {
  if (fromNode === "" || toNode === "" || fromNode === toNode) return toNode || fromNode || "–";
  return `${fromNode} → ${toNode}`;
}
