/** The page of one shard, which explains why its unassigned copies have no node. */
import type { JSX } from "preact";

import type { Explanation, NamedValue, WaitingCopy } from "../../api/dashboard/responses.js";
import { capitalized, commandLine, durationText } from "../../../common/base/text.js";
import { withQuery } from "../address.js";
import { counted, readable, sentences } from "../format.js";
import { useList } from "../live.js";
import { Section } from "../parts/section.js";
import { type Column, Table } from "../parts/table.js";
import { IndexLink, NodeLink, When } from "../parts/widgets.js";
import { Copies } from "./copy.js";
import { Command } from "../../../common/page/command.js";

/** In a large cluster, an explanation takes tens of milliseconds on the leader. */
const intervalMs = 10_000;

export function ShardPage(props: {
  readonly indexName: string;
  readonly shard: string;
}): JSX.Element {
  const { indexName, shard } = props;
  const live = useList<Explanation>(
    withQuery("explanation", { index: indexName, shard }),
    intervalMs,
  );
  const { copies = [], unassigned = [], advice, problem = "", nowMs = 0 } = live.value ?? {};
  const command = commandLine`shard explain ${indexName} ${shard}`;
  return (
    <Section id="shard" title={`Shard ${shard} of ${indexName}`} command={command} live={live}>
      <p>
        Index: <IndexLink name={indexName} />
      </p>
      <p>
        <Copies copies={copies} indexName={indexName} shard={shard} />
      </p>
      {problem !== "" && <p class="failure">The placement rules cannot be checked: {problem}.</p>}
      {unassigned.map((copy, position) => (
        <Reasons key={position} copy={copy} nowMs={nowMs} />
      ))}
      {advice && advice.text !== "" && (
        <>
          <h3>What to do</h3>
          <p>{sentences([advice.text])}</p>
          {advice.commands.map((line) => (
            <p key={line}>
              <Command line={line} />
            </p>
          ))}
        </>
      )}
    </Section>
  );
}

const columns: readonly Column<NamedValue>[] = [
  { head: "Node", cell: ({ name }) => <NodeLink nodeId={name} /> },
  { head: "Decision", cell: ({ value }) => readable(value) || "can take the copy" },
];

function Reasons({
  copy,
  nowMs,
}: {
  readonly copy: WaitingCopy;
  readonly nowMs: number;
}): JSX.Element {
  const { role, reason, detail, sinceMs, next, nodes, omittedNodesCount } = copy;
  return (
    <>
      <h3>
        {capitalized(role)} unassigned for {durationText(nowMs - sinceMs)}
      </h3>
      {next !== "" && <p>{sentences([next])}</p>}
      <small>
        It became unassigned at <When atMs={sinceMs} nowMs={nowMs} />, because {reason}
        {detail !== "" && `: ${detail}`}
      </small>
      {nodes.length > 0 && (
        <Table caption="Decision for each node" columns={columns} rows={nodes} />
      )}
      {omittedNodesCount > 0 && (
        <p class="quiet">The list omits {counted(omittedNodesCount, "node")}.</p>
      )}
    </>
  );
}
