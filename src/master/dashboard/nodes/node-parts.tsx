/**
 * The status, the disk and the intents of a data node, as the map, the list and the node's page
 * show them. Intents are the drains, replacements, exclusions and restarts that operators request.
 */
import type { JSX } from "preact";

import type { DataNodeRow, DiskStage, Health, Intent } from "../../api/dashboard/responses.js";
import { capitalized, durationText } from "../../../common/base/text.js";
import { bytes, copies, percent } from "../format.js";
import { Meter, Status } from "../parts/widgets.js";

export const statusHealth: Readonly<Record<DataNodeRow["status"], Health>> = {
  healthy: "green",
  degraded: "yellow",
  stopped: "yellow",
  unhealthy: "red",
  offline: "red",
};

export const diskHealth: Readonly<Record<DiskStage, Health>> = {
  unknown: "unknown",
  ok: "green",
  low: "yellow",
  high: "yellow",
  flood: "red",
};

export const diskWords: Readonly<Record<DiskStage, string>> = {
  unknown: "",
  ok: "",
  low: "receives no more copies",
  high: "copies are moving away",
  flood: "full, writes stopped",
};

interface Props {
  readonly node: DataNodeRow;
}

export function NodeState({ node }: Props): JSX.Element {
  return (
    <>
      <Status health={statusHealth[node.status]} text={node.status} />
      {node.statusReason !== "" && <small>{node.statusReason}</small>}
    </>
  );
}

export function NodeDisk({ node }: Props): JSX.Element {
  const { diskTotalBytes: total, diskUsedBytes: used, diskStage } = node;
  if (total === null || used === null || total === 0) return <>–</>;
  return (
    <>
      <Meter share={used / total} label="Disk used" level={diskHealth[diskStage]} />
      <small>
        {bytes(used)} of {bytes(total)}
        {diskWords[diskStage] !== "" && <b> {diskWords[diskStage]}</b>}
      </small>
    </>
  );
}

export function cpuText({ cpuPercent }: DataNodeRow): string {
  return cpuPercent === null ? "–" : percent(cpuPercent / 100);
}

export function NodeIntents({ node, nowMs }: Props & { readonly nowMs: number }): JSX.Element {
  return (
    <>
      {node.intents.length === 0 && "–"}
      {node.intents.map((intent) => (
        <IntentText key={intent.kind} intent={intent} nowMs={nowMs} />
      ))}
    </>
  );
}

export const intentWords: Readonly<Record<Intent["kind"], string>> = {
  drain: "being emptied",
  replace: "being replaced",
  exclude: "receives no more copies",
  restart: "expected to restart",
};

function IntentText(props: { readonly intent: Intent; readonly nowMs: number }): JSX.Element {
  const { kind, owner, reason, fractionDone, copiesLeftCount, etaSeconds, expiresAtMs } =
    props.intent;
  const why = [owner === "" ? "" : `by ${owner}`, reason].filter((text) => text !== "").join(": ");
  const left = copiesLeftCount === 0 ? "empty" : `${copies(copiesLeftCount ?? 0)} left`;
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
