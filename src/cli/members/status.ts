/**
 * Implements `status`: the health of the cluster, and findings (problems with advice to fix them).
 */
import { FatalError, unhealthyExit } from "../../common/base/errors.js";
import type { Members__Output } from "../../common/generated/quidditch/master/Members.js";
import { callBudgetMs, type CommandContext, show } from "../context.js";
import { allDataNodes, isStopped, withStopped } from "../nodes/nodes.js";
import { healthOf } from "../indices/indices.js";
import { leaderWaitMs, masterSilentMs, memberSilentMs, ownViewMs } from "../limits.js";
import { isOnKubernetes, isVoter } from "./members-view.js";
import { counted } from "../../common/base/counted.js";
import { durationText } from "../../common/base/text.js";
import { type FindingKind, hasFlag } from "../../common/base/finding-kinds.js";
import { type Finding, type Heading, headingOf, severityOf } from "../../common/base/finding.js";
import { orDash, timeText, enumText } from "../output/table.js";
import type { Colour } from "../output/terminal.js";
import type { Finding__Output } from "../../common/generated/quidditch/master/Finding.js";
import type { ListFindingsResponse__Output } from "../../common/generated/quidditch/master/ListFindingsResponse.js";
import type { PendingOperation__Output } from "../../common/generated/quidditch/master/PendingOperation.js";
import type { RestorePoint__Output } from "../../common/generated/quidditch/master/RestorePoint.js";
import { pause } from "../../common/host/pause.js";

/** @throws FatalError with exit code 10 if an operator must act now. */
export async function showStatus(context: CommandContext): Promise<void> {
  const status = await readStatus(context);
  show(status, () => renderStatus(status, context.terminal.paint), context);
  if (status.is_healthy) return;
  throw new FatalError(unhealthyExit, `act now: ${status.findings[0]?.text ?? ""}`);
}

type Details = Omit<
  ClusterStatus,
  "is_healthy" | "heading" | "findings" | "problems" | "pending" | "restore_points"
>;

async function readStatus(context: CommandContext): Promise<ClusterStatus> {
  const report = await readFindings(context);
  const heading = headingFor(report);
  const details = isLeaderless(report)
    ? await detailsWithoutLeader(context)
    : await detailsFromLeader(context);
  const findings = report.findings.map(({ severity, since_ms, is_older, ...finding }) => ({
    ...finding,
    severity: severityOf(severity),
    since_ms,
    is_older,
    age_ms: ageMsOf(since_ms, report),
  }));
  return {
    is_healthy: heading !== "act now",
    heading,
    ...details,
    findings,
    problems: findings.filter(({ severity }) => severity !== "info").map(toProblem),
    pending: report.pending,
    restore_points: report.restore_points.map((point) => ({
      ...point,
      age_ms: ageMsOf(point.restorable_at_ms, report),
    })),
  };
}

function ageMsOf(atMs: number, report: Report): number | undefined {
  return atMs === 0 ? undefined : Math.max(0, report.now_ms - atMs);
}

/** Converts a finding to the format that scripts for earlier releases read from `problems`. */
function toProblem({
  text,
  consequences,
  advice,
  commands,
}: StatusFinding): ClusterStatus["problems"][number] {
  const sentences = [...consequences, advice].filter((sentence) => sentence !== "");
  return { text, advice: sentences.join(". "), commands };
}

async function detailsWithoutLeader({ client }: CommandContext): Promise<Details> {
  const views = await client.discover(ownViewMs);
  const newest = [...views].sort((a, b) => b.epoch - a.epoch)[0];
  const responding = new Set(views.map((view) => view.seen_by));
  return {
    health: "unknown",
    cluster_name: "",
    cluster_uuid: newest?.cluster_uuid ?? "",
    leader: "",
    members: (newest?.members ?? []).filter(isVoter).map(({ node_id: nodeId }) => ({
      node_id: nodeId,
      is_silent: !responding.has(nodeId),
    })),
    nodes: [],
  };
}

async function detailsFromLeader(context: CommandContext): Promise<Details> {
  const { client } = context;
  const { members: view } = await client.read("ListMembers", {}, callBudgetMs(context));
  const request = { include_nodes: true, consistency: "CONSISTENCY_LINEARIZABLE" } as const;
  const state = await client.read("GetClusterState", request, callBudgetMs(context));
  const nodes = withStopped(await allDataNodes(context));
  return {
    health: healthOf(state.status),
    cluster_name: state.cluster_name,
    cluster_uuid: state.cluster_uuid,
    leader: view?.members.find((member) => member.is_leader)?.node_id ?? "",
    members: view === null ? [] : membersOf(view),
    nodes: nodes.map((node) => ({
      node_id: node.node_id,
      status: isStopped(node) ? "stopped" : enumText(node.status, "NODE_STATUS_"),
    })),
  };
}

function membersOf(view: Members__Output): ClusterStatus["members"] {
  const silentMs = isOnKubernetes(view) ? masterSilentMs : memberSilentMs;
  return view.members.map((member) => ({
    node_id: member.node_id,
    is_silent: !member.is_leader && (member.last_contact_ms ?? Infinity) > silentMs,
  }));
}

interface StatusFinding extends Omit<Finding, "kind" | "startedMs"> {
  /** Kind as the master sent it. A master of another release can send an unknown or empty one. */
  readonly kind: string;
  /** Wall clock time at which the condition began. 0 if unknown. */
  readonly since_ms: number;
  /** True if the condition may have begun before `since_ms`. */
  readonly is_older: boolean;
  readonly age_ms: number | undefined;
}

type RestorePoint = RestorePoint__Output & { readonly age_ms: number | undefined };

/** The document that `--json` prints. Scripts depend on its field names. */
interface ClusterStatus {
  /** False if an operator must act now: there is no leader, or a shard has no usable copy. */
  readonly is_healthy: boolean;
  readonly heading: Heading;
  /** Health of the shards: `green`, `yellow` or `red`. Without a leader, `unknown`. */
  readonly health: string;
  /** The most important first. */
  readonly findings: readonly StatusFinding[];
  /** The findings that need action. */
  readonly problems: readonly {
    readonly text: string;
    readonly advice: string;
    readonly commands: readonly string[];
  }[];
  /** Operations that have begun and not ended, the oldest first. */
  readonly pending: readonly PendingOperation__Output[];
  /** Empty without a snapshot repository. */
  readonly restore_points: readonly RestorePoint[];
  readonly cluster_name: string;
  readonly cluster_uuid: string;
  /** Node ID, or empty if there is no leader. */
  readonly leader: string;
  /**
   * Masters. One is silent if the leader has lost contact with it or, without a leader, if it does
   * not respond to this command.
   */
  readonly members: readonly { readonly node_id: string; readonly is_silent: boolean }[];
  /** Data nodes. Empty without a leader. */
  readonly nodes: readonly { readonly node_id: string; readonly status: string }[];
}

const colours: Readonly<Record<string, Colour>> = { green: "green", yellow: "yellow" };

const headingColours: Readonly<Record<Heading, Colour>> = {
  ok: "green",
  attention: "yellow",
  "act now": "red",
};

type Paint = (colour: Colour, text: string) => string;

function renderStatus(status: ClusterStatus, paint: Paint = (_colour, text) => text): string[] {
  const { heading, health, leader, members, nodes, findings } = status;
  const hasLeader = leader !== "";
  const name = status.cluster_name === "" ? status.cluster_uuid : status.cluster_name;
  const responding = members.filter((member) => !member.is_silent);
  const healthy = nodes.filter((node) => node.status === "healthy");
  return [
    paint(headingColours[heading], heading),
    `health   ${paint(colours[health] ?? "red", health)}`,
    `cluster  ${orDash(name)}`,
    `leader   ${hasLeader ? leader : "none"}`,
    `masters  ${ratio(responding, members)} answering`,
    `nodes    ${hasLeader ? `${ratio(healthy, nodes)} healthy` : "unknown"}`,
    ...status.restore_points.map(restorePointLine),
    ...findings.flatMap((one) => findingLines(one, paint)),
    ...(status.pending.length === 0
      ? []
      : ["", "pending:", ...status.pending.flatMap(pendingLines)]),
  ];
}

function restorePointLine(point: RestorePoint): string {
  const { repository, policy, age_ms: ageMs, missing_indices_count: missingCount } = point;
  const start = `snapshot ${policy || repository}:`;
  if (ageMs === undefined) return `${start} ${point.is_known ? "none yet" : "unknown"}`;
  const time = `${timeText(point.restorable_at_ms)} (${durationText(ageMs)} ago)`;
  const missing = missingCount === 0 ? "" : `, except ${counted(missingCount, "index", "indices")}`;
  return `${start} restorable to ${time}${missing}${policy === "" ? ", no schedule" : ""}`;
}

function ratio(part: readonly unknown[], whole: readonly unknown[]): string {
  return `${String(part.length)} of ${String(whole.length)}`;
}

/** A finding that needs action has the heading that it causes. */
function severityText({ severity }: StatusFinding, paint: Paint): string {
  const heading = headingOf([{ severity }]);
  return heading === "ok" ? "info" : paint(headingColours[heading], heading);
}

function findingLines(finding: StatusFinding, paint: Paint): string[] {
  const { text, consequences, advice, commands, age_ms: ageMs, is_older: isOlder } = finding;
  const age =
    ageMs === undefined ? "" : ` (for ${isOlder ? "at least " : ""}${durationText(ageMs)})`;
  return [
    "",
    `${text}${age} [${severityText(finding, paint)}]`,
    ...[...consequences, advice].filter((line) => line !== "").map((line) => `  ${line}`),
    ...commands.map((command) => `  quidditch-admin ${command}`),
  ];
}

function pendingLines({ text, owner, ...operation }: PendingOperation__Output): string[] {
  const { since_ms: sinceMs, ends_at_ms: endsAtMs, cancel_command: cancelCommand } = operation;
  const details = [
    ...(owner === "" ? [] : [`by ${owner}`]),
    ...(sinceMs === 0 ? [] : [`since ${timeText(sinceMs)}`]),
    endsAtMs === 0 ? "no fixed end" : `until ${timeText(endsAtMs)}`,
  ];
  return [
    `  ${text} (${details.join(", ")})`,
    ...(cancelCommand === "" ? [] : [`    to cancel: quidditch-admin ${cancelCommand}`]),
  ];
}

type Report = Pick<
  ListFindingsResponse__Output,
  "findings" | "pending" | "restore_points" | "now_ms"
>;

const retryMs = 200;

/**
 * Retries for a few seconds if there is no leader, so that a normal election is not reported.
 *
 * @throws FatalError if no master responds.
 */
async function readFindings(context: CommandContext): Promise<Report> {
  const { client, clock } = context;
  const endMs = clock.monotonicMs() + Math.min(callBudgetMs(context), leaderWaitMs);
  let last: Report | undefined;
  let hasAskedAll = false;
  for (;;) {
    const hasLeader = (report: Report): boolean => !isLeaderless(report);
    const budgetMs = callBudgetMs(context);
    const reports = await client.compareMasters("ListFindings", {}, budgetMs, hasLeader);
    const withLeader = reports.find(hasLeader);
    // A master that waits to join has only a warning, which must not hide the others' problem.
    const report = withLeader ?? reports.find((one) => headingFor(one) === "act now") ?? reports[0];
    // The last call can have too little time for a response.
    if (report === undefined) return last ?? olderReleaseReport(context);
    last = report;
    if (withLeader !== undefined || (hasAskedAll && clock.monotonicMs() >= endMs)) return report;
    // The known masters can be cut off from a leader that the others follow.
    await (hasAskedAll ? pause(clock, retryMs) : client.discover(ownViewMs));
    hasAskedAll = true;
  }
}

function isLeaderless({ findings }: Report): boolean {
  return findings.some((one) => hasFlag(one, "isLeaderless"));
}

/**
 * Builds a report for masters of older releases, which do not report findings. The report contains
 * the warnings of each master about itself, and the health of the shards.
 */
async function olderReleaseReport(context: CommandContext): Promise<Report> {
  const { client, clock } = context;
  const findings: Finding__Output[] = [];
  const responses = await client.readFromEach("ListMembers", { local: true }, ownViewMs);
  const sentences = responses.flatMap(({ members, troubles, warnings }) =>
    [...troubles, ...warnings].map((text) => `Master ${members?.seen_by ?? ""}: ${text}`),
  );
  try {
    const { status } = await client.read("GetClusterState", {}, callBudgetMs(context));
    if (status === "CLUSTER_STATUS_RED") {
      const text = "Some shards have no usable copy";
      findings.push(finding("SEVERITY_CRITICAL", "shards_unusable", text, ["shard explain"]));
    }
  } catch (thrown) {
    if (!(thrown instanceof FatalError) || responses.length === 0) throw thrown;
    const text = `There is no leader: ${thrown.message}`;
    findings.push(finding("SEVERITY_CRITICAL", "no_leader", text, ["member list"]));
  }
  for (const text of new Set(sentences)) findings.push(finding("SEVERITY_WARNING", "", text));
  const text = "These masters run an older release, which does not report all problems";
  findings.push(finding("SEVERITY_WARNING", "older_release", text, ["upgrade check"]));
  return { findings, pending: [], restore_points: [], now_ms: clock.wallMs() };
}

function finding(
  severity: Finding__Output["severity"],
  kind: FindingKind | "",
  text: string,
  commands: string[] = [],
): Finding__Output {
  const empty = { subjects: [], consequences: [], advice: "", since_ms: 0, is_older: false };
  return { ...empty, severity, kind, text, commands };
}

function headingFor({ findings }: Report): Heading {
  return headingOf(findings.map(({ severity }) => ({ severity: severityOf(severity) })));
}
