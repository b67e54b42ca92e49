/**
 * Renders the table of `member list`, and converts between names and IDs of members (masters). A
 * view is the list of members as the leader knows it or, if `seen_by` names a member, as that
 * member knows it.
 */
import { counted } from "../../common/base/counted.js";
import { FatalError, refusedExit } from "../../common/base/errors.js";
import { sortedBy } from "../../common/base/sorted.js";
import type { Member__Output } from "../../common/generated/quidditch/master/Member.js";
import type { Members__Output } from "../../common/generated/quidditch/master/Members.js";
import { removedIdsShownCount } from "../limits.js";
import { orDash, renderTable, right, span } from "../output/table.js";

const columns = [
  "NODE",
  right("ID"),
  "PEER ADDRESS",
  "API ADDRESS",
  "ROLE",
  right("TERM"),
  right("LAST LOG INDEX"),
  right("COMMITTED"),
  right("APPLIED"),
  right("ENTRIES BEHIND"),
  right("LAST SEEN"),
];

/** This optional column comes last, so that the other columns keep their positions for scripts. */
const zoneColumn = "ZONE";

/** In Kubernetes mode, all masters share one log, so the Raft columns are omitted. */
const kubernetesColumns = [
  "NODE",
  right("ID"),
  "API ADDRESS",
  "ROLE",
  right("LOG POSITION"),
  right("LAST SEEN"),
];

export function renderMembers(view: Members__Output): string[] {
  if (isOnKubernetes(view)) return renderKubernetes(view);
  const byName = sortedBy(view.members, (member) => member.node_id);
  const hasZones = view.members.some((member) => member.zone !== "");
  const rows = byName.map((member) => [
    member.node_id,
    String(member.member_id),
    member.peer_address,
    orDash(member.grpc_address),
    roleOf(member, view),
    ...positionsOf(member),
    view.seen_by === "" ? String(member.lag_entries_count) : "-",
    lastSeenOf(member),
    ...(hasZones ? [orDash(member.zone)] : []),
  ]);
  return [
    ...ownViewLines(view),
    headline(view, roleCounts(view)),
    "",
    ...renderTable(hasZones ? [...columns, zoneColumn] : columns, rows),
    ...(view.is_joint
      ? ["", "Several voters are being changed. This finishes automatically."]
      : []),
    ...view.automatic_changes.flatMap((text) => ["", text]),
    ...removedLines(view),
  ];
}

function renderKubernetes(view: Members__Output): string[] {
  const { members } = view;
  const head = headline(view, [`${counted(members.length, "master")} on the Kubernetes API`]);
  const rows = sortedBy(members, (member) => member.node_id).map((member) => [
    member.node_id,
    String(member.member_id),
    orDash(member.grpc_address),
    member.is_leader ? "leader" : "follower",
    String(member.applied_log_index),
    lastSeenOf(member),
  ]);
  return [...ownViewLines(view), head, "", ...renderTable(kubernetesColumns, rows)];
}

export function nameOf(member: Pick<Member__Output, "node_id" | "member_id">): string {
  return `${orDash(member.node_id)} (id ${String(member.member_id)})`;
}

/**
 * Returns the member ID for a word that is a node ID or a member ID.
 *
 * @throws FatalError if the word matches no member, or more than one.
 */
export function idOf(word: string, view: Members__Output): number {
  const found = view.members.filter(
    (member) => member.node_id === word || String(member.member_id) === word,
  );
  const [only] = found;
  if (only !== undefined && found.length === 1) return only.member_id;
  if (found.length > 1) {
    const text = `${word} could be ${found.map(nameOf).join(" or ")}; use its member ID`;
    const ids = found.map((member) => String(member.member_id));
    const hint = ids.includes(word)
      ? ", or rename the other node: its name is the member ID of this one"
      : "";
    throw new FatalError(refusedExit, `${text}${hint}`);
  }
  if (view.removed.some((id) => String(id) === word)) {
    throw new FatalError(refusedExit, `member ${word} was removed permanently`);
  }
  const names = view.members.map(nameOf).join(", ");
  throw new FatalError(refusedExit, `there is no member ${word}; the members are ${names}`);
}

export function isVoter(member: Member__Output): boolean {
  return member.suffrage === "SUFFRAGE_VOTER";
}

function headline(view: Members__Output, counts: readonly string[]): string {
  const leader = view.members.find((member) => member.is_leader);
  return [
    `cluster ${orDash(view.cluster_uuid)}, epoch ${String(view.epoch)}`,
    ...counts,
    leader === undefined ? "no leader" : `leader: ${leader.node_id}`,
  ].join(", ");
}

function roleCounts({ members }: Members__Output): string[] {
  const voters = members.filter(isVoter).length;
  const spares = members.filter((member) => member.spare).length;
  const learners = members.length - voters - spares;
  return [
    counted(voters, "voter"),
    ...(spares === 0 ? [] : [counted(spares, "spare")]),
    ...(learners === 0 ? [] : [counted(learners, "learner")]),
  ];
}

function roleOf(member: Member__Output, view: Members__Output): string {
  if (member.is_leader) return "leader";
  if (isVoter(member)) return "voter";
  if (member.spare && member.promotes) return "spare, becomes a voter again";
  if (member.spare) return "spare";
  if (!member.promotes) return "learner";
  if (member.replaces === 0) return "learner, becomes a voter";
  const old = view.members.find((one) => one.member_id === member.replaces);
  return `learner, replaces ${old?.node_id ?? String(member.replaces)}`;
}

function positionsOf(member: Member__Output): string[] {
  const { term, last_log_index, commit_log_index, applied_log_index } = member;
  const positions = [term, last_log_index, commit_log_index, applied_log_index];
  return positions.map((one) => (last_log_index === 0 ? "-" : String(one)));
}

function lastSeenOf(member: Member__Output): string {
  if (member.is_leader) return "-";
  const { last_contact_ms: ms } = member;
  return ms === undefined ? "not yet" : `${span(ms)} ago`;
}

function removedLines(view: Members__Output): string[] {
  const { removed } = view;
  if (removed.length === 0) return [];
  const shown = removed.slice(-removedIdsShownCount).map(String);
  const others = removed.length - shown.length;
  const more = others === 0 ? "" : ` and ${String(others)} earlier`;
  return ["", `Removed member IDs: ${shown.join(", ")}${more}`];
}

function ownViewLines({ seen_by: seenBy }: Members__Output): string[] {
  return seenBy === "" ? [] : [`View of ${seenBy}, possibly outdated:`];
}

export function isOnKubernetes({ control_plane: controlPlane }: Members__Output): boolean {
  return controlPlane === "CONTROL_PLANE_KUBERNETES";
}
