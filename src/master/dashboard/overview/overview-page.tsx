/** The first page: health, findings and pending operations beside the map of the cluster. */
import type { JSX } from "preact";

import type { Overview, Pending } from "../../api/dashboard/responses.js";
import { durationText } from "../../../common/base/text.js";
import { linkTo } from "../address.js";
import { restorableText } from "../cluster/snapshots.js";
import { counted, number } from "../format.js";
import { RecoveriesSection } from "../indices/recoveries.js";
import { Section } from "../parts/section.js";
import { Facts, When } from "../parts/widgets.js";
import { HealthSection } from "./health.js";
import { MapSection } from "./zone-map.js";
import { Command } from "../../../common/page/command.js";

const recoveriesShownCount = 5;

export function OverviewPage({ overview }: { readonly overview: Overview }): JSX.Element {
  const { relocatingCount, initializingCount } = overview.shards;
  return (
    <div class="columns">
      <div>
        <HealthSection overview={overview} />
        <PendingSection overview={overview} />
      </div>
      <div>
        <Summary overview={overview} />
        <MapSection totals={overview.nodes} />
        {relocatingCount + initializingCount > 0 && (
          <RecoveriesSection rowsMax={recoveriesShownCount} />
        )}
      </div>
    </div>
  );
}

function Summary({ overview }: { readonly overview: Overview }): JSX.Element {
  const { changedSettingsCount, deletedIndicesCount, lastBackup, nowMs } = overview;
  const backupText = lastBackup === null ? "none" : `${durationText(nowMs - lastBackup.atMs)} ago`;
  const toSettings = (text: string): JSX.Element => <a href={linkTo("settings")}>{text}</a>;
  return (
    <Facts
      facts={[
        ["Masters", <a href={linkTo("masters")}>{mastersText(overview)}</a>],
        ["Changed settings", toSettings(counted(changedSettingsCount, "setting"))],
        ["Deleted indices", toSettings(`${number(deletedIndicesCount)} restorable`)],
        [
          "Last backup",
          <a href={linkTo("settings")}>
            state: {backupText}
            <br />
            documents: {restorableText(overview)}
          </a>,
        ],
      ]}
    />
  );
}

function mastersText({ leader, masters, isContactKnown }: Overview): string {
  if (leader.nodeId === "") return "no leader";
  if (!isContactKnown) return `${leader.nodeId} leads`;
  const respondingCount = masters.filter(({ silentSeconds }) => silentSeconds === 0).length;
  return `${leader.nodeId} leads, ${number(respondingCount)} of ${number(masters.length)} up`;
}

function PendingSection({ overview }: { readonly overview: Overview }): JSX.Element {
  const { pending, pendingCount, nowMs } = overview;
  return (
    <Section id="pending" title="Pending operations" command="status">
      {pending.length === 0 ? (
        <p class="quiet">No operation is pending.</p>
      ) : (
        <ul class="items">
          {pending.map((one) => (
            <PendingItem key={`${one.kind}/${one.subject}`} operation={one} nowMs={nowMs} />
          ))}
        </ul>
      )}
      {pendingCount > pending.length && (
        <p class="quiet">
          These are the oldest {number(pending.length)} of {number(pendingCount)}.
        </p>
      )}
    </Section>
  );
}

function PendingItem(props: { readonly operation: Pending; readonly nowMs: number }): JSX.Element {
  const { operation, nowMs } = props;
  const { text, owner, sinceMs, endsAtMs, cancelCommand } = operation;
  return (
    <li>
      <p>{text}</p>
      <small>
        Started{owner !== "" && ` by ${owner}`}
        {sinceMs > 0 && (
          <>
            {" at "}
            <When atMs={sinceMs} nowMs={nowMs} />
          </>
        )}
        {endsAtMs > 0 && `; ends in ${durationText(endsAtMs - nowMs)}`}
        {cancelCommand !== "" && ". To cancel it:"}
      </small>
      {cancelCommand !== "" && <Command line={cancelCommand} />}
      {operation.kind === "rollout" && (
        <>
          <small>
            To continue it, make sure that its command or script has ended, and start the nodes that
            are down. Add --limit N if only N nodes may restart at once:
          </small>
          <Command line="node rollout --take-over -- RESTART_COMMAND {node}" />
        </>
      )}
    </li>
  );
}
