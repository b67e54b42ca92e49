/**
 * Findings (problems that `status` shows) about data nodes that cannot register, send heartbeats,
 * or copy shards from another node.
 */
import type { NodeConnectionProblem } from "../../placement/view/leader-stats.js";
import { connectionErrorText } from "../../../common/base/status-text.js";
import { capitalized, durationText } from "../../../common/base/text.js";
import type { FindingKind } from "../../../common/base/finding-kinds.js";
import { type Finding, newFinding } from "../../../common/base/finding.js";
import { sortedStrings } from "../../../common/base/sorted.js";
import { hasCapability, type ClusterState, type NodeRecord } from "../../../common/model/model.js";
import { addressOf } from "../../state/nodes/node-attributes.js";
import type { DataNodeFacts, MasterFacts } from "./facts.js";
import type { CauseGroup, CopyFailure } from "./missing-copies.js";
import { refusalKind } from "../refused-nodes.js";
import { listed } from "../words.js";
import { sortedDataNodes } from "../data-node-records.js";
import { mergedReports } from "./master-findings.js";

export interface NodeAccessFacts {
  readonly state: Pick<ClusterState, "nodes">;
  /** Known to the leader only. */
  readonly dataNodes: ReadonlyMap<string, Pick<DataNodeFacts, "access">>;
  readonly masters: readonly Pick<MasterFacts, "nodeId" | "isResponding" | "own">[];
  readonly missing: readonly Pick<CauseGroup, "failures">[];
}

/** A node is reported after this time without a heartbeat, which it should send every 2 s. */
const heartbeatAgeMaxMs = 15_000;
/** A running node sends at least one heartbeat in this time. */
const currentHeartbeatAgeMaxMs = 4_000;
/**
 * A connection problem between data nodes is reported once it has lasted this long, which is longer
 * than a node needs to restart.
 */
const copyProblemAgeMinMs = 10_000;
/**
 * A connection problem between a data node and a master is reported once it has lasted this long. A
 * data node checks the masters one after the other, so it notices late that a master has returned.
 */
const masterProblemAgeMinMs = 60_000;
/** Up to this many nodes without heartbeats each have their own finding. */
const separateFindingsMax = 3;

export function nodeAccessFindings(facts: NodeAccessFacts): Finding[] {
  const findings = allHeartbeatFindings(facts);
  const reportedNodeIds = new Set(findings.flatMap(({ subjects }) => subjects));
  return [...findings, ...refusalFindings(facts, reportedNodeIds), ...copyAccessFindings(facts)];
}

/**
 * Returns the remedy if the leader receives heartbeats from all `nodes` but cannot call them, and
 * "" otherwise.
 *
 * @param lostForMs Time since their copies were lost. Only a later heartbeat shows that a node is
 *   still running.
 */
export function unreachableAdvice(
  { dataNodes }: Pick<NodeAccessFacts, "dataNodes">,
  nodes: readonly NodeRecord[],
  lostForMs: number = Infinity,
): string {
  const ageMaxMs = Math.min(currentHeartbeatAgeMaxMs, lostForMs);
  const isUnreachable = nodes.every(({ nodeId }) => {
    const access = dataNodes.get(nodeId)?.access;
    if (access === undefined || access.isReachable || !access.hasSentHeartbeat) return false;
    return (access.heartbeatAgeMs ?? Infinity) < ageMaxMs;
  });
  if (!isUnreachable || nodes.length === 0) return "";
  const addresses = listed(nodes.map(addressOf));
  return (
    `The leader receives heartbeats, but gets no answer at ${addresses}. Correct --advertise-addr ` +
    "if others cannot use this address. Otherwise check for a firewall"
  );
}

/** Many nodes without heartbeats, and without a known reason, share one finding. */
function allHeartbeatFindings(facts: NodeAccessFacts): Finding[] {
  const nodes = sortedDataNodes(facts.state);
  const isUnexplained = ({ nodeId, statusReason }: NodeRecord): boolean => {
    const access = facts.dataNodes.get(nodeId)?.access;
    if (access?.isReachable !== true || statusReason.startsWith("wrong_process")) return false;
    return isHeartbeatLate(access) && causeOf(facts, nodeId).reason === "";
  };
  const unexplained = nodes.filter(isUnexplained).map(({ nodeId }) => nodeId);
  const shared = new Set(unexplained.length > separateFindingsMax ? unexplained : []);
  const others = nodes.filter(({ nodeId }) => !shared.has(nodeId));
  const findings = others.flatMap((node) => heartbeatFindings(facts, node));
  if (shared.size === 0) return findings;
  const finding = warning("node_cannot_report", unexplained, {
    text: `Data nodes ${listed(unexplained)} answer the leader, but send no heartbeats`,
    consequences: [
      "Writes to their primaries fail as long as one of their replicas is lost",
      "If they restart, they cannot register",
    ],
    advice: "Read the reason in the log of one of them (event register-failed)",
  });
  return [finding, ...findings];
}

function isHeartbeatLate({ heartbeatAgeMs }: NonNullable<DataNodeFacts["access"]>): boolean {
  return (heartbeatAgeMs ?? 0) > heartbeatAgeMaxMs;
}

function heartbeatFindings(
  facts: NodeAccessFacts,
  { nodeId, statusReason }: NodeRecord,
): Finding[] {
  const access = facts.dataNodes.get(nodeId)?.access;
  if (access === undefined) return [];
  // The leader has found that the process at the node's address is not the one that registered.
  if (statusReason.startsWith("wrong_process")) {
    const { reason, advice } = causeOf(facts, nodeId);
    return [
      warning("node_cannot_register", [nodeId], {
        text: `Data node ${nodeId} has restarted, but not registered again${reason}`,
        consequences: ["Its copies cannot be used"],
        advice,
      }),
    ];
  }
  if (!access.isReachable) return [];
  if (!isHeartbeatLate(access)) return partialAccessFindings(facts, nodeId);
  const { reason, advice } = causeOf(facts, nodeId);
  const age = durationText(access.heartbeatAgeMs ?? 0);
  return [
    warning("node_cannot_report", [nodeId], {
      text: `Data node ${nodeId} answers the leader, but has sent no heartbeat for ${age}${reason}`,
      consequences: [
        "Writes to its primaries fail as long as one of their replicas is lost",
        "If it restarts, it cannot register",
      ],
      advice,
    }),
  ];
}

function masterProblemsOf({ dataNodes }: NodeAccessFacts, nodeId: string): NodeConnectionProblem[] {
  return dataNodes.get(nodeId)?.access?.connectionProblems.filter(({ isMaster }) => isMaster) ?? [];
}

/**
 * Explains why a node cannot register or send heartbeats, from its own report or a master's.
 * `reason` includes the punctuation that joins it to a sentence.
 */
function causeOf(
  facts: NodeAccessFacts,
  nodeId: string,
): { readonly reason: string; readonly advice: string } {
  const problems = masterProblemsOf(facts, nodeId);
  const [first] = problems;
  if (first !== undefined)
    return { reason: `: ${reasonsOf(problems)}`, advice: capitalized(first.remedy) };
  for (const master of facts.masters) {
    const refusal = master.own?.find(
      ({ kind, subjects }) => kind === refusalKind && subjects.includes(nodeId),
    );
    if (refusal === undefined) continue;
    const { text, advice } = refusal;
    return { reason: `. Master ${master.nodeId} reports: ${text}`, advice };
  }
  const advice = `Read the reason in the log of ${nodeId} (event register-failed)`;
  return { reason: "", advice };
}

/**
 * Reports a node that reaches only some masters, unless a master is down, which would explain it.
 */
function partialAccessFindings(facts: NodeAccessFacts, nodeId: string): Finding[] {
  const problems = masterProblemsOf(facts, nodeId);
  const lasting = problems.filter(({ lastsMs }) => lastsMs >= masterProblemAgeMinMs);
  const [first] = lasting;
  if (first === undefined || facts.masters.some(({ isResponding }) => !isResponding)) return [];
  return [
    warning("node_cannot_report", [nodeId], {
      text: `Data node ${nodeId} can only use some of the masters: ${reasonsOf(lasting)}`,
      consequences: ["If the other masters fail, it cannot send heartbeats or shard reports"],
      advice: capitalized(first.remedy),
    }),
  ];
}

/**
 * Reports data nodes that a master refuses and that have no other finding here, merging identical
 * reports of several masters.
 */
function refusalFindings(
  { masters }: NodeAccessFacts,
  reportedNodeIds: ReadonlySet<string>,
): Finding[] {
  const merged = mergedReports(masters, ({ kind, subjects, text }) => {
    if (kind !== refusalKind || subjects.every((one) => reportedNodeIds.has(one))) return undefined;
    return JSON.stringify([subjects, text]);
  });
  return merged.map(({ finding }) => finding);
}

/**
 * Returns one finding for each pair of data nodes in which one cannot connect to the other,
 * according to their own reports or to the errors of failed recoveries.
 */
function copyAccessFindings(facts: NodeAccessFacts): Finding[] {
  const nodes = sortedDataNodes(facts.state).filter(({ status }) => status !== "offline");
  const byAddress = new Map(nodes.map((node) => [addressOf(node), node]));
  const findings = new Map<string, Finding>();
  const add = (pair: readonly string[], cause: Pick<Finding, "text" | "advice">): void => {
    const subjects = sortedStrings(pair);
    const key = subjects.join(" ");
    if (findings.has(key)) return;
    const text = `Data nodes ${listed(subjects)} cannot copy shards from each other: ${cause.text}`;
    const consequences = ["A shard with its primary on one of them gets no replica on the other"];
    findings.set(key, warning("node_cannot_copy", subjects, { ...cause, text, consequences }));
  };
  for (const { nodeId } of nodes) {
    for (const problem of facts.dataNodes.get(nodeId)?.access?.connectionProblems ?? []) {
      const other = byAddress.get(problem.address);
      const isLasting = !problem.isMaster && problem.lastsMs >= copyProblemAgeMinMs;
      if (!isLasting || other === undefined || other.nodeId === nodeId) continue;
      const text = `${nodeId} reports that ${problem.reason}`;
      add([nodeId, other.nodeId], { text, advice: capitalized(problem.remedy) });
    }
  }
  for (const failure of facts.missing.flatMap(({ failures }) => [...failures.values()])) {
    const node = nodes.find(({ nodeId }) => nodeId === failure.nodeId);
    const primary = nodes.find(({ nodeId }) => nodeId === failure.primaryNodeId);
    if (node === undefined || primary === undefined) continue;
    const cause = failureCause(failure, node, primary);
    if (cause !== undefined) add([node.nodeId, primary.nodeId], cause);
  }
  return [...findings.values()];
}

/** Matches the messages about failed connections that `connectionErrorText` does not recognize. */
const failedConnection =
  /the connection was closed at once|takes no new connection|Deadline exceeded|Cancelled on client/;

/** Returns undefined if the failure is unrelated to the connection, such as a full disk. */
function failureCause(
  { detail, indexName, shard }: CopyFailure,
  node: NodeRecord,
  primary: NodeRecord,
): Pick<Finding, "text" | "advice"> | undefined {
  const mentionsAddress = [node, primary].some((one) => detail.includes(`${addressOf(one)} `));
  const reason = connectionErrorText(detail) ?? detail;
  if (reason === detail && !mentionsAddress && !failedConnection.test(detail)) return undefined;
  const text = `shard ${String(shard)} of ${indexName} failed with "${reason}"`;
  const [secured, plain] = hasCapability(node, "tls") ? [node, primary] : [primary, node];
  if (hasCapability(plain, "tls") || !hasCapability(secured, "tls")) return { text, advice: "" };
  return {
    text: `${text}, and only ${secured.nodeId} uses TLS`,
    advice:
      `Start ${plain.nodeId} with a certificate, too. To copy shards before that, update both ` +
      "nodes, and set tls.mode to optional on the masters",
  };
}

function warning(
  kind: FindingKind,
  subjects: readonly string[],
  texts: Pick<Finding, "text" | "consequences" | "advice">,
): Finding {
  return newFinding(kind, { subjects, ...texts, commands: ["node list"] });
}

function reasonsOf(problems: readonly NodeConnectionProblem[]): string {
  return sortedStrings(new Set(problems.map(({ reason }) => reason))).join("; ");
}
