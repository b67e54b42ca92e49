/** Dashboard section with the cluster's health and its findings (problems, with advice). */
import type { JSX } from "preact";

import type { Health, Overview } from "../../api/dashboard/responses.js";
import { capitalized, durationText } from "../../../common/base/text.js";
import { hasSubjectUse } from "../../../common/base/finding-kinds/subjects.js";
import { copies, counted, number, sentences } from "../format.js";
import { NodeLink, Status } from "../parts/widgets.js";
import { Command } from "../../../common/page/command.js";

type Finding = Overview["findings"][number];

const severities: Readonly<Record<Finding["severity"], { health: Health; text: string }>> = {
  critical: { health: "red", text: "Act now" },
  warning: { health: "yellow", text: "Attention" },
  info: { health: "unknown", text: "Information" },
};

/** The page of a node has the commands for it, such as the one that removes it. */
const linkedNodesMax = 5;

export function HealthSection({ overview }: { readonly overview: Overview }): JSX.Element {
  const { heading, health, findings, shards, lostZones, nowMs } = overview;
  const condition = topCondition(overview);
  const title = condition === "" ? "OK" : `${capitalized(heading)}: ${condition}`;
  return (
    <section id="health" aria-labelledby="health-title" class={`health ${headingColours[heading]}`}>
      <header>
        <h2 id="health-title">
          <Status health={headingColours[heading]} text={title} />
        </h2>
        <Command line="status" />
      </header>
      {/* Screen readers announce the top finding. Others see it in the list below. */}
      <p class={condition === "" ? "headline" : "headline unseen"} role="status">
        {headlineOf(overview)}
      </p>
      {lostZones.length > 0 && (
        <p class="lost-zones">
          <Status
            health="red"
            text={`No data node runs in ${lostZones.length === 1 ? "zone" : "the zones"} ${lostZones.join(", ")}.`}
          />
        </p>
      )}
      <p class="quiet">
        Shards are {health}: {counted(shards.indicesCount, "index", "indices")},{" "}
        {number(shards.activeCount)} of {copies(shards.wantedCount)} can be used
        {shards.initializingCount > 0 && `, ${number(shards.initializingCount)} recovering`}
        {shards.relocatingCount > 0 && `, ${number(shards.relocatingCount)} moving`}
        {shards.unassignedCount > 0 && `, ${number(shards.unassignedCount)} unassigned`}
      </p>
      <Findings findings={findings} nowMs={nowMs} />
      {overview.omittedFindingsCount > 0 && (
        <p class="quiet">
          <code>quidditch-admin status</code> lists{" "}
          {counted(overview.omittedFindingsCount, "more finding")} of these kinds.
        </p>
      )}
    </section>
  );
}

/** The most important finding and its first consequence. */
function headlineOf({ health, findings }: Overview): string {
  const [top] = findings;
  if (top === undefined || (top.severity === "info" && health === "green")) {
    return "Every shard has all its copies.";
  }
  return sentences([top.text, ...top.consequences.slice(0, 1)]);
}

export function Findings(props: Pick<Overview, "findings" | "nowMs">): JSX.Element | null {
  if (props.findings.length === 0) return null;
  return (
    <ul class="findings">
      {props.findings.map((finding) => (
        <FindingItem
          key={`${finding.kind}/${finding.subjects.join()}`}
          finding={finding}
          nowMs={props.nowMs}
        />
      ))}
    </ul>
  );
}

function FindingItem(props: { readonly finding: Finding; readonly nowMs: number }): JSX.Element {
  const { kind, severity, text, consequences, advice, commands, sinceMs, isOlder } = props.finding;
  const { health, text: word } = severities[severity];
  const age = durationText(props.nowMs - sinceMs);
  const nodeIds = hasSubjectUse(kind, "nodeLink")
    ? props.finding.subjects.slice(0, linkedNodesMax)
    : [];
  return (
    <li>
      {severity === "info" ? (
        <span class="quiet">{word}</span>
      ) : (
        <Status health={health} text={word} />
      )}
      <div>
        <p>
          <strong>{sentences([text])}</strong> {sentences(consequences)}
        </p>
        {advice !== "" && <p>{sentences([advice])}</p>}
        {commands.map((line) => (
          <Command key={line} line={line} />
        ))}
        <small>
          {isOlder ? `For at least ${age}` : `For ${age}`} · <code>{kind}</code>
          {nodeIds.map((nodeId) => [" · ", <NodeLink key={nodeId} nodeId={nodeId} />])}
        </small>
      </div>
    </li>
  );
}

export const headingColours: Readonly<Record<Overview["heading"], Health>> = {
  ok: "green",
  attention: "yellow",
  "act now": "red",
};

/** Name of the most important finding, such as `No leader`. Empty if the cluster is healthy. */
function topCondition({ heading, findings }: Pick<Overview, "heading" | "findings">): string {
  const [top] = findings;
  return heading === "ok" || top === undefined ? "" : capitalized(top.kind.replaceAll("_", " "));
}

/**
 * Shows the status in the title and icon of the browser tab, which stay visible in the background.
 */
export function showInTab(overview: Overview, name: string): void {
  const condition = topCondition(overview);
  document.title = `${condition === "" ? "OK" : condition} · ${name}`;
  const icon = document.querySelector<HTMLLinkElement>("link[rel=icon]");
  const colour = headingColours[overview.heading];
  const href = icon?.dataset[colour];
  if (icon !== null && href !== undefined) icon.href = href;
}
