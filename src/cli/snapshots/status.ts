/** Implements `snapshot status`, which also works while a repository does not respond. */
import { counted } from "../../common/base/counted.js";
import { snapshotKinds } from "../../common/base/finding-kinds/snapshots.js";
import type { RepositoryInfo__Output } from "../../common/generated/quidditch/master/RepositoryInfo.js";
import type { RestorePoint__Output } from "../../common/generated/quidditch/master/RestorePoint.js";
import type { SnapshotPolicyInfo__Output } from "../../common/generated/quidditch/master/SnapshotPolicyInfo.js";
import type { SnapshotPolicyRun__Output } from "../../common/generated/quidditch/master/SnapshotPolicyRun.js";
import { callBudgetMs, type CommandContext, show } from "../context.js";
import { span, timeText } from "../output/table.js";
import { noRepositoryText, readRepositories, readSnapshots } from "./repositories.js";
import {
  contentText,
  failureLines,
  locationText,
  policyText,
  restoreText,
} from "./snapshot-view.js";

const noPolicyText =
  "no policy takes snapshots. To add one: quidditch-admin snapshot schedule daily";

export async function showStatus(context: CommandContext): Promise<void> {
  const { client } = context;
  const repositories = await readRepositories(context);
  const { policies } = await client.read("ListSnapshotPolicies", {}, callBudgetMs(context));
  const restore = await client.read("GetRestore", {}, callBudgetMs(context));
  const running = await readSnapshots({ repository: "", names: ["_current"] }, context);
  const report = await client.read("ListFindings", {}, callBudgetMs(context));
  const problems = report.findings
    .filter(({ kind }) => Object.hasOwn(snapshotKinds, kind))
    .map(({ text }) => text);
  const lines = [
    ...repositories.map(repositoryLine),
    ...policies.flatMap((policy) => policyLines(policy, report.restore_points)),
  ];
  if (repositories.length === 0) lines.push(noRepositoryText);
  else if (policies.length === 0) lines.push(noPolicyText);
  for (const snapshot of running) lines.push("", `taking snapshot ${contentText(snapshot)}`);
  if (restore.total_shards > 0) {
    lines.push("", restoreText(restore), ...failureLines(restore.failures));
  }
  if (problems.length > 0) lines.push("", ...problems, "For advice: quidditch-admin status");
  show({ repositories, policies, running, restore, problems }, () => lines, context);
}

function repositoryLine(repository: RepositoryInfo__Output): string {
  const others = Object.entries(repository.settings)
    .filter(([key]) => !["location", "bucket", "base_path"].includes(key))
    .map(([key, value]) => `${key}=${value}`);
  return `repository ${repository.name}: ${[locationText(repository), ...others].join(", ")}`;
}

function policyLines(
  policy: SnapshotPolicyInfo__Output,
  points: readonly RestorePoint__Output[],
): string[] {
  const missingCount = points.find((one) => one.policy === policy.name)?.missing_indices_count ?? 0;
  const missing = `, except ${counted(missingCount, "index", "indices")} without a snapshot`;
  const isPartial = missingCount > 0 && policy.restorable_at_ms !== 0;
  const timeOrNone = (atMs: number): string => (atMs === 0 ? "none" : timeText(atMs));
  return [
    "",
    policyText(policy),
    `  restorable to  ${timeOrNone(policy.restorable_at_ms)}${isPartial ? missing : ""}`,
    ...(policy.running_snapshot === "" ? [] : [`  running        ${policy.running_snapshot}`]),
    `  last snapshot  ${runText(policy.last_success)}`,
    `  last failure   ${runText(policy.last_failure)}`,
    `  last test      ${runText(policy.last_test)}`,
    `  next snapshot  ${timeOrNone(policy.next_creation_at_ms)}`,
    `  next test      ${timeOrNone(policy.next_test_at_ms)}`,
  ];
}

function runText(run: SnapshotPolicyRun__Output | null): string {
  if (run === null) return "none";
  const { snapshot, failure, started_at_ms: startedMs, ended_at_ms: endedMs } = run;
  const result =
    failure === "" ? `succeeded in ${span(endedMs - startedMs)}` : `failed: ${failure}`;
  return `${timeText(endedMs)} ${snapshot} ${result}`;
}
