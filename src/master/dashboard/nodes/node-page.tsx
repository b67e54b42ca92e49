/** The page of one data node: its state, findings, commands, copies, attributes and history. */
import type { JSX } from "preact";

import { isDown, type NodeCopy, type NodeDetails } from "../../api/dashboard/responses.js";
import { commandFor } from "../../../common/base/text.js";
import { HistorySection } from "../cluster/timeline.js";
import { bytes, number } from "../format.js";
import { Copy } from "../indices/copy.js";
import { Findings } from "../overview/health.js";
import { type Paged, usePages } from "../parts/paging.js";
import { Section } from "../parts/section.js";
import { type Column, PagedTable, ValueTable } from "../parts/table.js";
import { Actions, Facts, ShardLink, When } from "../parts/widgets.js";
import { cpuText, NodeDisk, NodeIntents, NodeState } from "./node-parts.js";

const columns: readonly Column<NodeCopy>[] = [
  {
    head: "Shard",
    cell: ({ indexName, shard }) => <ShardLink indexName={indexName} shard={shard} />,
  },
  {
    head: "Copy",
    cell: (copy) => <Copy copy={copy} indexName={copy.indexName} shard={copy.shard} />,
  },
  { head: "Documents", isNumber: true, cell: ({ docsCount }) => number(docsCount) },
  { head: "Size", isNumber: true, cell: (copy) => bytes(copy.bytes) },
];

export function NodePage({ nodeId }: { readonly nodeId: string }): JSX.Element {
  const live = usePages<NodeDetails>("node", { node: nodeId });
  const { value } = live;
  return (
    <>
      <Section id="node" title={`Node ${nodeId}`} command="node list" live={live}>
        {value !== undefined && <NodeFacts details={value} />}
        {value !== undefined && <Findings findings={value.findings} nowMs={value.nowMs} />}
        {value !== undefined && <Actions actions={actionsOf(value)} />}
      </Section>
      {value !== undefined && <CopiesAndAttributes live={live} details={value} />}
      <HistorySection subject={{ node: nodeId }} command="shard moves" />
    </>
  );
}

function NodeFacts({ details }: { readonly details: NodeDetails }): JSX.Element {
  const { node, sinceMs, nowMs, searchPerSec, indexingPerSec } = details;
  return (
    <Facts
      facts={[
        ["State", <NodeState node={node} />],
        [
          isDown(node) ? "Left" : "Joined",
          sinceMs === null ? "–" : <When atMs={sinceMs} nowMs={nowMs} />,
        ],
        ["Zone", node.zone || "–"],
        ["Address", node.address],
        ["Disk", <NodeDisk node={node} />],
        ["Documents", number(details.docsCount)],
        ["Size of its copies", bytes(details.bytes)],
        ["CPU", cpuText(node)],
        ["Searches per second", number(searchPerSec)],
        ["Writes per second", number(indexingPerSec)],
        ["Intent", <NodeIntents node={node} nowMs={nowMs} />],
      ]}
    />
  );
}

function CopiesAndAttributes(props: {
  readonly live: Paged<NodeDetails>;
  readonly details: NodeDetails;
}): JSX.Element {
  return (
    <>
      <Section id="copies" title="Copies" command="api get /_cat/shards">
        <PagedTable
          caption="Copies"
          live={props.live}
          columns={columns}
          empty="The node has no copies."
        />
      </Section>
      <Section id="attributes" title="Settings and labels" command="node list --output wide">
        <ValueTable
          caption="Settings and labels"
          heads={["Name", "Value"]}
          rows={props.details.attributes}
        />
      </Section>
    </>
  );
}

/** The commands that fit the state of the node. */
function actionsOf({ node, canHoldCopies }: NodeDetails): (readonly [string, string])[] {
  const kinds = node.intents.map(({ kind }) => kind);
  const isEmptied = kinds.includes("drain") || kinds.includes("replace");
  const isExcluded = kinds.includes("exclude") || kinds.includes("restart");
  const isUp = canHoldCopies && !isDown(node);
  const actions = [
    [isEmptied, "Stop emptying it", "node undrain"],
    [isExcluded, "Let it receive copies again", "node include"],
    [canHoldCopies && !isUp, "Remove it, if it will not return", "node remove"],
    [isUp && !isEmptied, "Move all its copies away", "node drain"],
    [isUp, "Check if it can be stopped", "node safe-to-restart"],
    [isUp && !isExcluded, "Announce a restart", "node restart"],
  ] as const;
  return actions
    .filter(([fits]) => fits)
    .map(([, purpose, command]) => [purpose, commandFor(command, node.nodeId)]);
}
