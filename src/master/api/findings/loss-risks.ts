/**
 * Simulates the loss of each data node and zone once an hour, in a worker thread of the leader. If
 * shards would lose all copies or could not be rebuilt, `status` shows a finding.
 */
import { MasterError } from "../../../common/base/errors.js";
import { type Finding, newFinding } from "../../../common/base/finding.js";
import { commandLine } from "../../../common/base/text.js";
import { historyDaysMax, type Usage } from "../../placement/explain/growth.js";
import type { Loss, LossReport, LossRisk } from "../../placement/explain/loss-check.js";
import type { ClusterView } from "../../placement/view/cluster-view.js";
import type { LeaderStats } from "../../placement/view/leader-stats.js";
import type { ClusterState } from "../../../common/model/model.js";
import { labelOf } from "../../state/nodes/node-attributes.js";
import type { ServerDeps } from "../deps.js";
import { counted, listed } from "../words.js";

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const dayMs = 24 * hourMs;
/** Delay of the first check. A new leader has more urgent work, and no shard sizes yet. */
const firstCheckMs = 5 * minuteMs;
/**
 * Interval between checks while a risk is reported, so that the finding disappears soon after a
 * repair.
 */
const recheckMs = 5 * minuteMs;
/** If rechecks would use more than this share of one CPU core, they run less often. */
const recheckShare = 0.01;
/**
 * Maximum time for which a check is postponed while lost data nodes may still return. A simulation
 * without these nodes would cause a false warning.
 */
const unsettledWaitMs = 30 * minuteMs;

export interface LossResult extends LossReport {
  /** Wall clock time at which the simulation ended. */
  readonly checkedMs: number;
}

type Deps = Pick<ServerDeps, "controlPlane" | "clock" | "log"> & {
  readonly leaderQueries: Pick<ServerDeps["leaderQueries"], "view" | "leaderStats">;
  readonly whatIf: Pick<ServerDeps["whatIf"], "losses">;
};

export class LossChecks {
  readonly #deps: Deps;
  /**
   * One sample of the disk usage per hour, to forecast its growth. The key is the monotonic time in
   * whole hours, and this member keeps its samples when it stops being the leader.
   */
  readonly #history = new Map<number, Usage>();
  /** State of the checks since this member became the leader, or undefined if it does not lead. */
  #term: Term | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  get result(): LossResult | undefined {
    const { isSelf, epoch } = this.#deps.controlPlane.leader();
    return isSelf && this.#term?.epoch === epoch ? this.#term.result : undefined;
  }

  /** Must be called every few seconds. */
  async tick(): Promise<void> {
    const { controlPlane, leaderQueries, clock } = this.#deps;
    const { isSelf, epoch } = controlPlane.leader();
    if (!isSelf || this.#term?.epoch !== epoch) this.close();
    if (!isSelf) return;
    const nowMs = clock.monotonicMs();
    this.#term ??= { epoch, ending: new AbortController(), dueMs: nowMs + firstCheckMs };
    const term = this.#term;
    if (nowMs < term.dueMs) return;
    const [view, leaderStats] = [leaderQueries.view(), leaderQueries.leaderStats()];
    if (view === undefined || leaderStats === undefined || view.dataNodes.length === 0) return;
    if (nowMs < term.dueMs + unsettledWaitMs && !isSettled(view, leaderStats)) return;
    term.dueMs = Infinity;
    term.dueMs = await this.#check(term, view, leaderStats);
  }

  close(): void {
    this.#term?.ending.abort();
    this.#term = undefined;
  }

  /** Runs one simulation, and returns the monotonic time at which the next one is due. */
  async #check(term: Term, { state }: ClusterView, leaderStats: LeaderStats): Promise<number> {
    const { whatIf, clock, log } = this.#deps;
    const startMs = clock.monotonicMs();
    const hour = Math.floor(startMs / hourMs);
    const nextHourMs = (hour + 1) * hourMs;
    for (const old of this.#history.keys()) {
      if (hour - old >= 24 * historyDaysMax) this.#history.delete(old);
    }
    const history = [...this.#history].map(([at, usage]) => ({ hoursAgo: hour - at, usage }));
    try {
      const report = await whatIf.losses({ state, leaderStats, history }, term.ending.signal);
      term.result = { ...report, checkedMs: clock.wallMs() };
      if (!this.#history.has(hour)) this.#history.set(hour, report.usage);
      // No recheck is needed if no loss does harm, or if the harm of a zone loss is expected: the
      // shards keep a copy in each remaining zone.
      if (report.node === undefined && report.zone?.isExpected !== false) return nextHourMs;
      const tookMs = clock.monotonicMs() - startMs;
      return Math.min(nextHourMs, startMs + Math.max(recheckMs, tookMs / recheckShare));
    } catch (error) {
      const code = error instanceof MasterError ? error.code : "internal";
      if (code === "overloaded" || code === "cancelled") return clock.monotonicMs() + minuteMs;
      term.result = undefined;
      log.error({ event: "loss-check-failed", error }, "cannot simulate the loss of data nodes");
      return nextHourMs;
    }
  }
}

interface Term {
  readonly epoch: number;
  readonly ending: AbortController;
  /** Monotonic time of the next check, or Infinity while a check runs. */
  dueMs: number;
  result?: LossResult | undefined;
}

function isSettled(view: ClusterView, leaderStats: LeaderStats): boolean {
  return (
    !view.awaitsNodes(leaderStats.nowMs) &&
    view.dataNodes.every(
      ({ nodeId, status }) => status === "offline" || leaderStats.isReady(nodeId),
    )
  );
}

/** True if no node of the loss is running, so that a warning about it comes too late. */
export function hasHappened({ label, name }: Loss, { nodes }: ClusterState): boolean {
  return ![...nodes.values()].some(
    (node) =>
      node.status !== "offline" && (label === "" ? node.nodeId : labelOf(node, label)) === name,
  );
}

export function lossFindings(
  result: LossResult | undefined,
  isOmitted: (loss: Loss) => boolean = () => false,
): Finding[] {
  if (result === undefined) return [];
  const findings = [result.zone, result.node].flatMap((risk) =>
    risk && !isOmitted(risk) ? riskFinding(risk, result) : [],
  );
  if (result.isComplete) return findings;
  const incomplete = newFinding("loss_check_incomplete", {
    text: "The hourly simulation of losses reached its limit, so it skipped some nodes or zones",
    commands: ["plan --remove-node NODE"],
  });
  return [...findings, incomplete];
}

function riskFinding(risk: LossRisk, { checkedMs, forecastDays }: LossResult): Finding {
  const { label, name, others, isExpected, reason, deletedIndexNames: deleted } = risk;
  const isZone = label !== "";
  const also = forecastDays === undefined ? "" : ` within ${String(forecastDays)} days`;
  return newFinding(isZone ? "zone_loss_risk" : "node_loss_risk", {
    subjects: [risk, ...others].map((loss) => loss.name).sort(),
    severity: isExpected ? "info" : "warning",
    text: `If ${nameOf(risk)} is lost${whenText(risk.days, checkedMs)}, ${harmText(risk)}`,
    consequences: [
      ...(isExpected ? [`These shards keep a copy in each remaining ${label}`] : []),
      ...(reason === "" ? [] : [`For example, ${reason}`]),
      ...(deleted.length === 0
        ? []
        : [`Deleted indices that could no longer be restored completely: ${listed(deleted)}`]),
      ...(others.length === 0
        ? []
        : [`Other losses that would put shards at risk${also}: ${listed(others.map(nameOf))}`]),
    ],
    advice: adviceFor(risk),
    commands: [
      isZone
        ? commandLine`plan --remove-zone ${label}=${name}`
        : commandLine`plan --remove-node ${name}`,
      "node list",
    ],
  });
}

function nameOf({ label, name }: Loss): string {
  return `${label === "" ? "data node" : label} ${name}`;
}

function whenText(days: number | undefined, checkedMs: number): string {
  if (days === undefined) return "";
  if (days === 0) return " at the daily peak of disk usage";
  const day = new Date(checkedMs + days * dayMs).toISOString().slice(0, 10);
  return ` on ${day} or later (in ${counted(days, "day")}, at the current growth)`;
}

function harmText({ destroyedCount, unplacedCount, isCut }: LossRisk): string {
  const destroyed = `${counted(destroyedCount, "shard has", "shards have")} no copy left`;
  const unplaced = `${isCut ? "at least " : ""}${counted(unplacedCount, "shard")} cannot be placed`;
  if (destroyedCount === 0) return unplaced;
  return unplacedCount === 0 ? destroyed : `${destroyed}, and ${unplaced}`;
}

function adviceFor({ label, destroyedCount, isExpected }: LossRisk): string {
  if (isExpected) return "";
  if (destroyedCount === 0)
    return "Add data nodes, delete data, or raise the limit that rejects the copies";
  return `Spread the copies of each shard: add ${label} to cluster.routing.allocation.awareness.attributes`;
}
