/** The page that lists the data nodes. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";

import type { DataNodeRow, NodeOrder, NodeTotals, Page } from "../../api/dashboard/responses.js";
import { bytes, counted, number } from "../format.js";
import { Choice, Find, usePages } from "../parts/paging.js";
import { Section } from "../parts/section.js";
import { type Column, PagedTable } from "../parts/table.js";
import { NodeLink } from "../parts/widgets.js";
import { cpuText, NodeDisk, NodeIntents, NodeState } from "./node-parts.js";

const orders: Readonly<Record<NodeOrder, string>> = {
  trouble: "problems first",
  disk: "fullest disk first",
  shards: "most copies first",
  name: "by name",
};

const columns: readonly Column<DataNodeRow>[] = [
  { head: "Node", cell: ({ nodeId }) => <NodeLink nodeId={nodeId} /> },
  { head: "Zone", cell: ({ zone }) => zone || "–" },
  { head: "State", cell: (node) => <NodeState node={node} /> },
  { head: "Disk", cell: (node) => <NodeDisk node={node} /> },
  { head: "Primaries", isNumber: true, cell: ({ primariesCount }) => number(primariesCount) },
  { head: "Replicas", isNumber: true, cell: ({ replicasCount }) => number(replicasCount) },
  { head: "CPU", isNumber: true, cell: cpuText },
  { head: "Intent", cell: (node, nowMs) => <NodeIntents node={node} nowMs={nowMs} /> },
];

export function NodesPage({ totals }: { readonly totals: NodeTotals }): JSX.Element {
  const [order, setOrder] = useState<NodeOrder>("trouble");
  const [find, setFind] = useState("");
  const live = usePages<Page<DataNodeRow>>("nodes", { order, find });
  return (
    <Section id="nodes" title="Data nodes" command="node list" live={live}>
      <p class="quiet">{totalsText(totals)}</p>
      <div class="fields">
        <Find label="Find node, address, zone or tier" value={find} onFind={setFind} />
        <Choice label="Order" value={order} choices={orders} onChoose={setOrder} />
      </div>
      <PagedTable
        caption="Data nodes"
        live={live}
        columns={columns}
        empty={find === "" ? "No data node has registered." : "No data node matches this text."}
      />
    </Section>
  );
}

export function totalsText(totals: NodeTotals): string {
  const { count, healthyCount, diskTotalBytes, diskUsedBytes } = totals;
  const disk =
    diskTotalBytes === null
      ? ""
      : `, ${bytes(diskUsedBytes)} of ${bytes(diskTotalBytes)} of their disks used`;
  return `${counted(count, "data node")}, ${number(healthyCount)} healthy${disk}`;
}
