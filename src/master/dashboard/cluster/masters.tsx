/** Dashboard section that lists the masters with their role and lag, and the recent leaders. */
import type { ComponentChildren, JSX } from "preact";

import type { Leadership, Master, Overview } from "../../api/dashboard/responses.js";
import { durationText } from "../../../common/base/text.js";
import { counted, number } from "../format.js";
import { Section } from "../parts/section.js";
import { type Column, Table } from "../parts/table.js";
import { Status, When } from "../parts/widgets.js";

export function MastersSection({ overview }: { readonly overview: Overview }): JSX.Element {
  const { masters, leader, earlierLeaders, nowMs } = overview;
  return (
    <Section id="masters" title="Masters" command="member list">
      <p class="quiet">
        {leader.nodeId === "" ? (
          <>
            There has been no leader for {durationText(nowMs - leader.sinceMs)}. This page updates
            again after a leader is elected.
          </>
        ) : (
          <>
            <b>{leader.nodeId}</b> has been the leader since{" "}
            <When atMs={leader.sinceMs} nowMs={nowMs} />
            {earlierLeaders.length > 0 && <>; previously: {earlierText(earlierLeaders, leader)}</>}
          </>
        )}
      </p>
      <Table caption="Masters" rows={masters} columns={columnsOf(overview)} />
    </Section>
  );
}

function columnsOf(overview: Overview): Column<Master>[] {
  // The last report of a silent master says nothing about its disk and its log now.
  const ifResponding = (cell: (master: Master) => ComponentChildren) => (master: Master) =>
    master.silentSeconds === 0 ? cell(master) : "–";
  const lagOf = ({ role, lagEntriesCount }: Master): string =>
    role === "leader" ? "–" : counted(lagEntriesCount, "entry", "entries");
  return [
    { head: "Master", cell: ({ nodeId }) => nodeId },
    { head: "Role", cell: ({ role }) => role },
    { head: "State", cell: (master) => <MasterState master={master} overview={overview} /> },
    { head: "Disk", cell: ifResponding(({ disk }) => <Status {...diskStates[disk]} />) },
    { head: "Behind", isNumber: true, cell: ifResponding(lagOf) },
    { head: "Applied", isNumber: true, cell: ({ appliedPosition }) => number(appliedPosition) },
    { head: "Address", cell: ({ address }) => address || "–" },
  ];
}

const diskStates = {
  unknown: { health: "unknown", text: "not known" },
  room: { health: "green", text: "has space" },
  low: { health: "yellow", text: "nearly full" },
  full: { health: "red", text: "full" },
} as const;

function MasterState(props: { readonly master: Master; readonly overview: Overview }): JSX.Element {
  const { nodeId, silentSeconds } = props.master;
  const { isContactKnown, pending } = props.overview;
  if (pending.some(({ kind, subject }) => kind === "master_return" && subject === nodeId))
    return <Status health="red" text="runs with an empty disk, and cannot vote" />;
  if (!isContactKnown) return <Status health="unknown" text="only the leader knows" />;
  if (silentSeconds === 0) return <Status health="green" text="responding" />;
  const since = silentSeconds === null ? "" : ` for ${durationText(silentSeconds * 1_000)}`;
  return <Status health="red" text={`no response${since}`} />;
}

/** Lists the earlier leaders, and the duration of each period without a leader (empty `nodeId`). */
function earlierText(earlier: readonly Leadership[], now: Leadership): string {
  const parts: string[] = [];
  let untilMs = now.sinceMs;
  for (const { nodeId, sinceMs } of earlier) {
    parts.push(nodeId === "" ? `no leader for ${seconds(untilMs - sinceMs)}` : nodeId);
    untilMs = sinceMs;
  }
  return parts.join(", ");
}

function seconds(durationMs: number): string {
  return durationMs < 10_000 ? `${(durationMs / 1_000).toFixed(1)} s` : durationText(durationMs);
}
