/** Compares `status`, `node list` and the dashboard with the truth. */
import type { FindingsReport } from "../../../src/master/api/findings-report.js";
import { headingOf } from "../../../src/common/base/finding.js";
import type { ListDataNodesResponse__Output } from "../../../src/common/generated/quidditch/master/ListDataNodesResponse.js";
import { isActive } from "../../../src/common/model/model.js";
import { recordPrefix } from "../../../src/common/model/rollout-record.js";
import { floodBlockSetting } from "../../../src/common/model/settings-table.js";
import { checkEmpty } from "./claims.js";
import { type Scene, shardsOf } from "./scene.js";

export const requiredOfStatus: readonly string[] = [
  ...["ok", "attention", "act now"].map((one) => `status: ${one}`),
  ...["stopped", "emptied master", "pending rollout"].map((one) => `claim: ${one}`),
];

export async function checkStatus(scene: Scene): Promise<void> {
  const { state, masters } = scene;
  const { isOneEmpty } = masters;
  scene.dashboard.check();
  if (!scene.hasLeader) return;
  const report = await scene.status();
  const nodes = await scene.call<ListDataNodesResponse__Output>("ListDataNodes", {});
  if (!scene.isAt(state) || nodes === undefined || masters.isOneEmpty !== isOneEmpty) return;
  checkHeading(scene, report);
  checkPending(scene, report);
  checkStoppedNodes(scene, nodes);
  for (const { kind, subjects } of report.findings) {
    if (kind === "node_drained") checkEmpty(scene, subjects[0] ?? "");
  }
  scene.delays.noteFindings(report.findings);
  if (isOneEmpty) await checkEmptiedMaster(scene, report);
}

function checkHeading(scene: Scene, { findings: found }: FindingsReport): void {
  const { state, findings } = scene;
  const heading = headingOf(found);
  const need = needOfAction(scene);
  findings.expect(heading !== "ok" || need === undefined, "status", () => `ok, but ${need ?? ""}`);
  const isUsable = shardsOf(state).every(({ shard }) => shard.copies.some(isActive));
  findings.expect(
    heading !== "act now" || !isUsable,
    "status",
    () => `act now: ${found[0]?.text ?? ""}`,
  );
  scene.coverage.count(`status: ${heading}`);
}

/** Returns a reason why an operator must act, or undefined. */
function needOfAction({ state, machines }: Scene): string | undefined {
  const shards = shardsOf(state);
  const red = shards.find(({ shard }) => shard.everStarted && !shard.copies.some(isActive));
  if (red !== undefined) return `a shard of ${red.index.name} has no active copy`;
  const blocked = shards.find(({ index }) => index.settings.custom[floodBlockSetting] === "true");
  if (blocked !== undefined) return `${blocked.index.name} is blocked`;
  const nodes = state.nodes.sortedValues();
  const holder = nodes.find(({ dangling }) => dangling.length > 0);
  if (holder !== undefined) return `${holder.nodeId} has dangling shards`;
  const down = nodes.find(({ nodeId }) => !machines.isUp(nodeId));
  return machines.isKnown && down !== undefined ? `${down.nodeId} is down` : undefined;
}

function checkPending({ state, findings, coverage }: Scene, { pending }: FindingsReport): void {
  const hasRollout = Object.keys(state.settings).some((key) => key.startsWith(recordPrefix));
  const expected = [
    ...(hasRollout ? ["rollout "] : []),
    ...[...state.intents.values()].map(({ kind, nodeId }) => `${kind} ${nodeId}`),
    ...Object.keys(state.settingsHistory.expiries).map((key) => `expiring_setting ${key}`),
  ];
  const listed = pending.map(({ kind, subject }) => `${kind} ${subject}`);
  const omitted = expected.find((one) => !listed.includes(one));
  findings.expect(omitted === undefined, "pending", () => `the list omits ${omitted ?? ""}`);
  if (hasRollout) coverage.count("claim: pending rollout");
}

function checkStoppedNodes(
  { state, findings, coverage }: Scene,
  list: ListDataNodesResponse__Output,
): void {
  const listed = [...list.nodes, ...list.stopped_nodes].map((node) => node.node_id);
  for (const { nodeId, kind } of state.intents.values()) {
    if (kind !== "restart" || state.absences.get(nodeId)?.cause !== "stopped") continue;
    findings.expect(listed.includes(nodeId), "status", () => `${nodeId} is not listed`);
    coverage.count("claim: stopped");
  }
}

/** The leader warns of the empty disk, and the emptied master raises no alert. */
async function checkEmptiedMaster(scene: Scene, report: FindingsReport): Promise<void> {
  const { findings, masters } = scene;
  const isExplained =
    report.findings.some(({ text }) => text.includes("empty disk")) &&
    report.pending.some(({ kind }) => kind === "master_return");
  findings.expect(isExplained, "masters", () => "the leader does not name the empty disk");
  const heading = await masters.headingOfEmptied();
  findings.expect(heading === "attention", "masters", () => `the emptied master says ${heading}`);
  scene.coverage.count("claim: emptied master");
}
