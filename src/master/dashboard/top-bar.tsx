/** The bar above every page, and the warning that the data is old. */
import type { JSX } from "preact";

import type { Overview } from "../api/dashboard/responses.js";
import { durationText } from "../../common/base/text.js";
import { linkTo } from "./address.js";
import { timeText } from "./format.js";
import type { Live } from "./live.js";
import { headingColours } from "./overview/health.js";
import { Status } from "./parts/widgets.js";

const pages = [
  ["", "Overview"],
  ["nodes", "Nodes"],
  ["indices", "Indices"],
  ["streams", "Streams"],
  ["recoveries", "Recoveries"],
  ["masters", "Masters"],
  ["timeline", "Timeline"],
  ["settings", "Settings and backup"],
] as const;

export function TopBar(props: {
  readonly live: Live<Overview>;
  readonly page: string;
}): JSX.Element {
  const { live, page } = props;
  const { value } = live;
  return (
    <>
      <h1>{value === undefined ? "Quidditch" : nameOf(value)}</h1>
      {value !== undefined && (
        <Status health={headingColours[value.heading]} text={value.heading} />
      )}
      <nav aria-label="Pages">
        {pages.map(([name, title]) => (
          <a key={name} href={linkTo(name)} aria-current={name === page ? "page" : undefined}>
            {title}
          </a>
        ))}
      </nav>
      <Connection live={live} />
    </>
  );
}

function Connection({ live }: { readonly live: Live<Overview> }): JSX.Element {
  const { value, failure, atMs } = live;
  if (failure !== undefined) {
    const age = atMs === 0 ? "" : ` for ${durationText(Date.now() - atMs)}`;
    return <Status health="red" text={`No response from this master${age}; retrying`} />;
  }
  const by = value === undefined || value.answeredBy === "" ? "" : ` from ${value.answeredBy}`;
  const freshness = oldDataText(live) === "" ? "Live" : "Old data";
  return <span class="quiet">{value === undefined ? "" : `${freshness}${by}`}</span>;
}

export function nameOf({ clusterName, clusterUuid }: Overview): string {
  return clusterName || clusterUuid || "Quidditch";
}

/** Says why the data is old, and how old it is. Empty if it is current, or if there is none. */
export function oldDataText({ value, failure }: Live<Overview>): string {
  if (value === undefined || value.clusterUuid === "") return "";
  const { leader, findings, figuresAtMs, isBehind, nowMs } = value;
  if (failure !== undefined)
    return `Old data from ${timeText(nowMs)}: this master does not respond. Open the page of another master.`;
  if (leader.nodeId === "") {
    const figures =
      figuresAtMs === null
        ? "Disks, load and sizes are not known."
        : `Disks and load are from ${timeText(figuresAtMs)}.`;
    return `Old data: this master has had no leader since ${timeText(leader.sinceMs)}, and shows the cluster as it last knew it. ${figures}`;
  }
  if (findings.some(({ kind }) => kind === "no_leader"))
    return "Old data: the leader cannot reach a majority of the masters.";
  if (isBehind)
    return "Old data: the disk of this master is full, so it receives no changes. Open the page of another master.";
  return figuresAtMs === null
    ? ""
    : `Old data: the leader has sent no disks and load since ${timeText(figuresAtMs)}.`;
}
