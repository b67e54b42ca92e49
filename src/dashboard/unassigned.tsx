/** Dashboard section that groups the unassigned copies by reason, with advice. */
import type { JSX } from "preact";

import type { Page, UnassignedGroup } from "../api/dashboard/responses.js";
import { useList } from "./live.js";
import { Command, counted, Section, Table, When } from "./parts.js";

export function UnassignedSection(): JSX.Element {
  const live = useList<Page<UnassignedGroup>>("unassigned");
  const { value } = live;
  return (
    <Section id="unassigned" title="Unassigned copies" command="shard explain" live={live}>
      {value?.count === 0 && <p class="quiet">All copies are assigned.</p>}
      {value !== undefined && value.count > 0 && (
        <Table caption="Unassigned copies" heads={["Copies", "Reason", "Since", "Advice"]}>
          {value.rows.map((group) => (
            <GroupRow key={`${group.role} ${group.reason}`} group={group} nowMs={value.nowMs} />
          ))}
        </Table>
      )}
    </Section>
  );
}

function GroupRow(props: { readonly group: UnassignedGroup; readonly nowMs: number }): JSX.Element {
  const { role, reason, detail, copiesCount, sinceMs, examples, advice } = props.group;
  const names = examples.map(({ indexName, shard }) => `${indexName}/${String(shard)}`);
  const more = copiesCount > names.length ? ", …" : "";
  const plural = role === "primary" ? "primaries" : "replicas";
  const [first] = examples;
  const explain =
    first === undefined ? [] : [`shard explain ${first.indexName} ${String(first.shard)}`];
  const commands = advice === null ? explain : advice.commands;
  return (
    <tr>
      <th scope="row">
        {counted(copiesCount, role, plural)}
        <small>
          {names.join(", ")}
          {more}
        </small>
      </th>
      <td>
        {reason}
        {detail !== "" && <small>{detail}</small>}
      </td>
      <td>
        <When atMs={sinceMs} nowMs={props.nowMs} />
      </td>
      <td>
        {advice?.text}
        {commands.map((line) => (
          <Command key={line} line={line} />
        ))}
      </td>
    </tr>
  );
}
