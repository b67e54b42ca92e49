/** Implements `snapshot protect`, `snapshot schedule` and `snapshot unschedule`. */
import { isDeepStrictEqual } from "node:util";

import type { SnapshotPolicyInfo__Output } from "../../common/generated/quidditch/master/SnapshotPolicyInfo.js";
import type { SnapshotPolicySpec } from "../../common/generated/quidditch/master/SnapshotPolicySpec.js";
import { rejection } from "../connection/call-failures.js";
import {
  callBudgetMs,
  changeCall,
  type CommandContext,
  confirmed,
  say,
  show,
  warn,
} from "../context.js";
import { timeText } from "../output/table.js";
import { keepDefault, keptSnapshotsCountMin } from "./limits.js";
import { chooseRepository, putRepository } from "./repositories.js";
import {
  namedSchedules,
  type RegisterOptions,
  type ScheduleOptions,
} from "./snapshot-arguments.js";
import { policyText } from "./snapshot-view.js";
import { takeSnapshot, waitForSnapshot } from "./snapshots.js";

type Policy = SnapshotPolicyInfo__Output;

const defaults: SnapshotPolicySpec = {
  creation: { expression: namedSchedules.daily, timezone: "UTC" },
  deletion: { max_age: keepDefault, min_count: keptSnapshotsCountMin },
  // One red index must not prevent the snapshots of all others.
  content: { partial: true },
};

export async function protect(
  options: RegisterOptions & ScheduleOptions,
  context: CommandContext,
): Promise<void> {
  const { name } = await putRepository(options, context);
  const existing = await findPolicy(name, context);
  const { repository = name, content } = existing?.spec ?? {};
  if (repository !== name) {
    throw rejection(
      `policy ${name} exists, and uses the repository ${repository}. To add another policy:\n` +
        "  quidditch-admin snapshot schedule daily --policy NAME --repository NAME",
    );
  }
  const policy = await putPolicy({ ...options, name, repository }, existing, context);
  say(policyText(policy), context);
  if (content?.indices.some((pattern) => pattern !== "*") === true) {
    warn(
      ["the policy omits indices; to add all, run 'snapshot schedule' with --index '*'"],
      context,
    );
  }
  if (policy.running_snapshot === "") await takeSnapshot({ policy: name }, context);
  else await waitForSnapshot(repository, policy.running_snapshot, context);
}

export async function schedule(
  options: ScheduleOptions & { readonly repository: string | undefined },
  context: CommandContext,
): Promise<void> {
  const name = options.policy ?? (await chooseRepository(options.repository, context));
  const existing = await findPolicy(name, context);
  const given = options.repository ?? existing?.spec?.repository;
  const repository = await chooseRepository(given, context);
  const policy = await putPolicy({ ...options, name, repository }, existing, context);
  const next = `next snapshot: ${timeText(policy.next_creation_at_ms)}`;
  show(policy, () => [policyText(policy), next], context);
}

export async function unschedule(name: string, given: CommandContext): Promise<void> {
  const context = await confirmed(`Delete policy ${name}, and stop its backups?`, given);
  const call = changeCall("snapshot status", context);
  const policy = await context.client.change("DeleteSnapshotPolicy", { name }, call);
  show(policy, () => [`deleted policy ${name}; its snapshots stay`], context);
}

async function findPolicy(name: string, context: CommandContext): Promise<Policy | undefined> {
  const { policies } = await context.client.read("ListSnapshotPolicies", {}, callBudgetMs(context));
  return policies.find((policy) => policy.name === name);
}

function putPolicy(
  options: ScheduleOptions & { readonly name: string; readonly repository: string },
  existing: Policy | undefined,
  context: CommandContext,
): Promise<Policy> {
  const { name, repository, cron, timezone, maxAge, indices } = options;
  const before = existing?.spec ?? defaults;
  const creation = {
    ...before.creation,
    ...(cron !== undefined && { expression: cron }),
    ...(timezone !== undefined && { timezone }),
  };
  // Deletions that ran with the snapshots continue to do so.
  const stored = existing?.spec?.deletion;
  const isJoined = stored && isDeepStrictEqual(stored.schedule, existing.spec?.creation);
  const deletion = isJoined ? { ...stored, schedule: creation } : before.deletion;
  const spec = {
    ...before,
    repository,
    enabled: true,
    creation,
    ...(deletion && { deletion }),
    ...(maxAge !== undefined && { deletion: { ...deletion, max_age: maxAge } }),
    ...(indices.length > 0 && { content: { ...before.content, indices: [...indices] } }),
  };
  const condition = existing === undefined ? { create_only: true } : { if_seq_no: existing.seq_no };
  const call = changeCall("snapshot status", context);
  return context.client.change("PutSnapshotPolicy", { name, spec, ...condition }, call);
}
