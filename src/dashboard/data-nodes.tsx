/**
 * Dashboard section that lists the data nodes with their status, disks, copies and intents (the
 * drains, replacements, exclusions and restarts that operators have requested).
 */
import type { JSX } from "preact";
import { useState } from "preact/hooks";

import type {
  DataNodeRow,
  DiskStage,
  Health,
  Intent,
  NodeOrder,
  NodeTotals,
  Page,
} from "../api/dashboard/responses.js";
import { useList } from "./live.js";
import {
  bytes,
  counted,
  Find,
  isLong,
  Meter,
  number,
  Pager,
  percent,
  Section,
  Status,
  Table,
} from "./parts.js";
import { capitalized, durationText } from "../base/text.js";

const orders: Readonly<Record<NodeOrder, string>> = {
  trouble: "problems first",
  disk: "fullest disk first",
  shards: "most copies first",
  name: "by name",
};

const statusHealth: Readonly<Record<DataNodeRow["status"], Health>> = {
  healthy: "green",
  degraded: "yellow",
  stopped: "yellow",
  unhealthy: "red",
  offline: "red",
};

const diskHealth: Readonly<Record<DiskStage, Health>> = {
  unknown: "unknown",
  ok: "green",
  low: "yellow",
  high: "yellow",
  flood: "red",
};

const diskWords: Readonly<Record<DiskStage, string>> = {
  unknown: "",
  ok: "",
  low: "receives no more copies",
  high: "copies are moving away",
  flood: "full, writes stopped",
};

export function DataNodesSection({ totals }: { readonly totals: NodeTotals }): JSX.Element {
  const [order, setOrder] = useState<NodeOrder>("trouble");
  const [find, setFind] = useState("");
  const [from, setFrom] = useState(0);
  const query = new URLSearchParams({ order, find, from: String(from) });
  const live = useList<Page<DataNodeRow>>(`nodes?${query.toString()}`);
  const { value } = live;
  return (
    <Section id="nodes" title="Data nodes" command="node list" live={live}>
      <p class="quiet">{totalsText(totals)}</p>
      {isLong(value) || find !== "" ? (
        <div class="fields">
          <Find
            label="Find node, address or tier"
            value={find}
            onFind={(text) => {
              setFind(text);
              setFrom(0);
            }}
          />
          <label class="field">
            Order
            <select
              value={order}
              onChange={(event) => {
                setOrder(event.currentTarget.value as NodeOrder);
                setFrom(0);
              }}
            >
              {Object.entries(orders).map(([name, text]) => (
                <option key={name} value={name}>
                  {text}
                </option>
              ))}
            </select>
          </label>
        </div>
      ) : null}
      {value !== undefined && value.count > 0 && (
        <>
          <Table
            caption="Data nodes"
            heads={["Node", "State", "Disk", "#Primaries", "#Replicas", "#CPU", "Intent"]}
          >
            {value.rows.map((node) => (
              <NodeRow key={node.nodeId} node={node} nowMs={value.nowMs} />
            ))}
          </Table>
          <Pager of="data nodes" page={value} onTurn={setFrom} />
        </>
      )}
    </Section>
  );
}

function totalsText(totals: NodeTotals): string {
  const { count, healthyCount, diskTotalBytes, diskUsedBytes } = totals;
  const disk =
    diskTotalBytes === null
      ? ""
      : `, ${bytes(diskUsedBytes)} of ${bytes(diskTotalBytes)} of their disks used`;
  return `${counted(count, "data node")}, ${number(healthyCount)} healthy${disk}`;
}

function NodeRow(props: { readonly node: DataNodeRow; readonly nowMs: number }): JSX.Element {
  const { node, nowMs } = props;
  const { diskTotalBytes: total, diskUsedBytes: used, diskStage, cpuPercent } = node;
  return (
    <tr>
      <th scope="row" title={`${node.address}, tier ${node.tier}, version ${node.version}`}>
        {node.nodeId}
      </th>
      <td>
        <Status health={statusHealth[node.status]} text={node.status} />
        {node.statusReason !== "" && <small>{node.statusReason}</small>}
      </td>
      <td>
        {total === null || used === null || total === 0 ? (
          "–"
        ) : (
          <>
            <Meter share={used / total} label="Disk used" level={diskHealth[diskStage]} />
            <small>
              {bytes(used)} of {bytes(total)}
              {diskWords[diskStage] !== "" && <b> {diskWords[diskStage]}</b>}
            </small>
          </>
        )}
      </td>
      <td class="number">{count(node.primariesCount)}</td>
      <td class="number">{count(node.replicasCount)}</td>
      <td class="number">{cpuPercent === null ? "–" : percent(cpuPercent / 100)}</td>
      <td>
        {node.intents.length === 0 && "–"}
        {node.intents.map((intent) => (
          <IntentText key={intent.kind} intent={intent} nowMs={nowMs} />
        ))}
      </td>
    </tr>
  );
}

function count(value: number | null): string {
  return value === null ? "–" : number(value);
}

const intentWords: Readonly<Record<Intent["kind"], string>> = {
  drain: "being emptied",
  replace: "being replaced",
  exclude: "receives no more copies",
  restart: "restarting",
};

function IntentText(props: { readonly intent: Intent; readonly nowMs: number }): JSX.Element {
  const { kind, owner, reason, fractionDone, copiesLeftCount, etaSeconds, expiresAtMs } =
    props.intent;
  const why = [owner === "" ? "" : `by ${owner}`, reason].filter((text) => text !== "").join(": ");
  const copies = counted(copiesLeftCount ?? 0, "copy", "copies");
  const left = copiesLeftCount === 0 ? "empty" : `${copies} left`;
  return (
    <div class="intent">
      {capitalized(intentWords[kind])}
      {fractionDone !== null && (
        <>
          {" "}
          <Meter share={fractionDone} label="Done" />, {left}
          {etaSeconds !== null &&
            copiesLeftCount !== 0 &&
            `, ${durationText(etaSeconds * 1_000)} to go`}
        </>
      )}
      {expiresAtMs > 0 && `, for ${durationText(expiresAtMs - props.nowMs)} more`}
      {why !== "" && <small>{why}</small>}
    </div>
  );
}
