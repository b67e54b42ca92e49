/** Dashboard section that groups the unassigned copies by reason, with advice. */
import { Fragment, type JSX } from "preact";

import type { Page, UnassignedGroup } from "../../api/dashboard/responses.js";
import { commandLine } from "../../../common/base/text.js";
import { counted, number, readable } from "../format.js";
import { useList } from "../live.js";
import { Section } from "../parts/section.js";
import { type Column, Table } from "../parts/table.js";
import { ShardLink, When } from "../parts/widgets.js";
import { Command } from "../../../common/page/command.js";

interface Props {
  readonly group: UnassignedGroup;
}

const columns: readonly Column<UnassignedGroup>[] = [
  { head: "Copies", cell: (group) => <Examples group={group} /> },
  { head: "Reason", cell: ({ reason, detail }) => [reason, <small>{detail}</small>] },
  { head: "Since", cell: ({ sinceMs }, nowMs) => <When atMs={sinceMs} nowMs={nowMs} /> },
  { head: "Advice", cell: (group) => <Advice group={group} /> },
];

export function UnassignedSection(): JSX.Element {
  const live = useList<Page<UnassignedGroup>>("unassigned");
  const { count, rows = [], nowMs = 0 } = live.value ?? {};
  return (
    <Section id="unassigned" title="Unassigned copies" command="shard explain" live={live}>
      {count === 0 && <p class="quiet">All copies are assigned.</p>}
      {rows.length > 0 && (
        <Table caption="Unassigned copies" columns={columns} rows={rows} nowMs={nowMs} />
      )}
      {count !== undefined && count > rows.length && (
        <p class="quiet">
          These are {number(rows.length)} of {number(count)} reasons.
        </p>
      )}
    </Section>
  );
}

function Examples({ group: { role, copiesCount, examples } }: Props): JSX.Element {
  return (
    <>
      {counted(copiesCount, role, role === "primary" ? "primaries" : "replicas")}
      <small>
        {examples.map(({ indexName, shard }, position) => (
          <Fragment key={position}>
            {position > 0 && ", "}
            <ShardLink indexName={indexName} shard={shard} />
          </Fragment>
        ))}
        {copiesCount > examples.length && ", …"}
      </small>
    </>
  );
}

function Advice({ group: { advice, examples } }: Props): JSX.Element {
  const explain = examples
    .slice(0, 1)
    .map(({ indexName, shard }) => commandLine`shard explain ${indexName} ${shard}`);
  return (
    <>
      {readable(advice?.text ?? "")}
      {(advice?.commands ?? explain).map((line) => (
        <Command key={line} line={line} />
      ))}
    </>
  );
}
