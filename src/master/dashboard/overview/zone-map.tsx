/**
 * The map of zones and data nodes. In a small zone, each node has a card with its copies, disk and
 * load. In a large zone, each node is a square, and only a few with problems have a card.
 */
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";

import type {
  CopyCounts,
  Health,
  MapNode,
  NodeTotals,
  Zone,
  ZoneMap,
} from "../../api/dashboard/responses.js";
import { linkTo } from "../address.js";
import { copies, counted, number, percent } from "../format.js";
import { useList } from "../live.js";
import { totalsText } from "../nodes/node-list.js";
import { diskHealth, diskWords, intentWords, statusHealth } from "../nodes/node-parts.js";
import { Section } from "../parts/section.js";
import { Meter, NodeLink, Status } from "../parts/widgets.js";

const cardsPerZoneMax = 8;
const problemCardsMax = 2;
const noBreakSpace = "\u00a0";

export function MapSection({ totals }: { readonly totals: NodeTotals }): JSX.Element {
  const live = useList<ZoneMap>("map");
  const { zones = [], zonesCount = 0, label = "" } = live.value ?? {};
  // The page is rendered every second, but a thousand squares only when they change.
  const boxes = useMemo(
    () =>
      zones.map((zone) => (
        <ZoneBox key={zone.name} zone={zone} title={titleOf(zone, label, zonesCount)} />
      )),
    [live.value],
  );
  return (
    <Section id="map" title="Zones and nodes" command="node list" live={live}>
      <p class="quiet">{totalsText(totals)}</p>
      <div class="zones">{boxes}</div>
      {zones.some(({ nodesCount }) => nodesCount > cardsPerZoneMax) && (
        <p class="quiet">
          Each square is a node, filled like its disk. ✕ is down or full, ! needs attention, ↓
          receives copies, → gives copies away.
        </p>
      )}
      {zonesCount > zones.length && (
        <p class="quiet">
          These are {number(zones.length)} of {number(zonesCount)} zones. Those with problems are
          preferred.
        </p>
      )}
    </Section>
  );
}

function titleOf({ name }: Zone, label: string, zonesCount: number): string {
  if (name !== "") return `${label} ${name}`;
  return zonesCount === 1 ? "All data nodes" : `Without the label ${label}`;
}

function ZoneBox({ zone, title }: { readonly zone: Zone; readonly title: string }): JSX.Element {
  const { nodes, nodesCount, downCount } = zone;
  const isLost = downCount === nodesCount;
  const isLarge = nodesCount > cardsPerZoneMax;
  const withProblem = (health: Health): MapNode[] =>
    nodes.filter((one) => healthOf(one) === health);
  const cards = isLarge
    ? [...withProblem("red"), ...withProblem("yellow")].slice(0, problemCardsMax)
    : nodes;
  return (
    <div class={isLost ? "zone lost" : "zone"}>
      <h3>
        {title} <Status {...zoneState(zone)} />
      </h3>
      <small>{copiesText(zone)}</small>
      {isLarge && (
        <div class="squares">
          {nodes.map((node) => (
            <Square key={node.nodeId} node={node} />
          ))}
        </div>
      )}
      {nodesCount > nodes.length && (
        <small>and {counted(nodesCount - nodes.length, "more node")}</small>
      )}
      <div class="cards">
        {cards.map((node) => (
          <Card key={node.nodeId} node={node} />
        ))}
      </div>
    </div>
  );
}

function zoneState({ nodesCount, downCount }: Zone): { health: Health; text: string } {
  if (downCount === 0) return { health: "green", text: `${counted(nodesCount, "node")} up` };
  if (downCount === nodesCount) return { health: "red", text: "lost" };
  return { health: "yellow", text: `${number(downCount)} of ${number(nodesCount)} down` };
}

function copiesText(counts: CopyCounts): string {
  const parts = [copies(counts.activeCount), ...changesOf(counts).map(({ text }) => text)];
  return parts.map((part) => part.replaceAll(" ", noBreakSpace)).join(", ");
}

function changesOf(counts: CopyCounts): { readonly kind: string; readonly text: string }[] {
  const { incomingCount, leavingCount, missingCount } = counts;
  return [
    { kind: "recovering", count: incomingCount, text: `↓ ${number(incomingCount)} arriving` },
    { kind: "moving", count: leavingCount, text: `→ ${number(leavingCount)} leaving` },
    { kind: "unassigned", count: missingCount, text: `✕ ${number(missingCount)} unassigned` },
  ].filter(({ count }) => count > 0);
}

function healthOf({ status, diskStage, intents }: MapNode): Health {
  const levels = [statusHealth[status], diskHealth[diskStage]];
  if (levels.includes("red")) return "red";
  return levels.includes("yellow") || intents.length > 0 ? "yellow" : "green";
}

function notesOf({ diskStage, intents }: MapNode): string[] {
  const disk = diskWords[diskStage] === "" ? [] : [`disk: ${diskWords[diskStage]}`];
  return [...disk, ...intents.map((kind) => intentWords[kind])];
}

function Card({ node }: { readonly node: MapNode }): JSX.Element {
  const { nodeId, status, diskShare, diskStage, cpuPercent, activeCount } = node;
  return (
    <div class={`card ${healthOf(node)}`}>
      <p class="card-title">
        <NodeLink nodeId={nodeId} />
        {status === "healthy" ? (
          copies(activeCount)
        ) : (
          <Status health={statusHealth[status]} text={status} />
        )}
      </p>
      {diskShare !== null && (
        <p class="gauge">
          <span aria-hidden="true">Disk</span>
          <Meter share={diskShare} label="Disk" level={diskHealth[diskStage]} />
        </p>
      )}
      {cpuPercent !== null && (
        <p class="gauge">
          <span aria-hidden="true">CPU</span>
          <Meter share={cpuPercent / 100} label="CPU" />
        </p>
      )}
      {changesOf(node).map(({ kind, text }) => (
        <span key={kind} class={`copy ${kind}`}>
          {text}
        </span>
      ))}
      {notesOf(node).map((note) => (
        <small key={note}>{note}</small>
      ))}
    </div>
  );
}

function Square({ node }: { readonly node: MapNode }): JSX.Element {
  const { nodeId, status, diskShare, cpuPercent } = node;
  const health = healthOf(node);
  const description = [
    `${nodeId}: ${status}`,
    copiesText(node),
    ...(diskShare === null ? [] : [`disk ${percent(diskShare)}`]),
    ...(cpuPercent === null ? [] : [`CPU ${percent(cpuPercent / 100)}`]),
    ...notesOf(node),
  ].join(", ");
  // The keyboard skips the squares, of which there can be a thousand. The list has the same links.
  return (
    <a
      class={`square ${health}`}
      href={linkTo("nodes", nodeId)}
      title={description}
      aria-label={description}
      tabIndex={-1}
      style={{ "--used": percent(diskShare ?? 0).replace(" ", "") }}
    >
      {signOf(node, health)}
    </a>
  );
}

function signOf({ incomingCount, leavingCount }: MapNode, health: Health): string {
  if (health === "red") return "✕";
  if (leavingCount > 0) return "→";
  if (incomingCount > 0) return "↓";
  return health === "yellow" ? "!" : "";
}
