/**
 * Implements `stream create` and `stream update`. Both preview the request before their first
 * change.
 */
import { commandFor, commandLine } from "../../common/base/text.js";
import { rejection } from "../connection/call-failures.js";
import {
  callBudgetMs,
  changeCall,
  changeOrDryRunCall,
  type CommandContext,
  show,
  warn,
} from "../context.js";
import { type Plan, readPlan, requireNoFailures } from "./managed-indices.js";
import { planLines } from "./plan-view.js";
import { readPolicies } from "./policies.js";
import type { CreateOptions, UpdateOptions } from "./stream-arguments.js";
import {
  defaultRules,
  policyJsonOf,
  rulesOf,
  rulesText,
  type StreamRules,
} from "./stream-policy.js";
import { readStream } from "./streams.js";

/** The policy with the name of a stream. */
interface StreamPolicy {
  readonly name: string;
  readonly rules: StreamRules;
  /** Version of the stored policy, if there is one. */
  readonly version: number | undefined;
}

const dryRunLine = "dry run: nothing was changed";

export async function createStream(options: CreateOptions, context: CommandContext): Promise<void> {
  const { name, changes, settings, timestampField = "", isDryRun } = options;
  const request = { name, template: { settings, timestamp_field: timestampField } };
  const check = changeOrDryRunCall("stream list", true, context);
  const { client } = context;
  let created = await client.change("CreateDataStream", { ...request, dry_run: true }, check);
  const policy = Object.keys(changes).length > 0 ? await newPolicy(options, context) : undefined;
  const preview = { new_index_of_stream: name, limit: 1, ...(policy && previewOf(policy)) };
  const plan = await client.read("ExplainLifecycle", preview, callBudgetMs(context));
  if (!isDryRun) {
    // The policy comes first, so that the entry that creates the index attaches it.
    if (policy !== undefined) await storePolicy(policy, context);
    created = await client.change("CreateDataStream", request, changeCall("stream list", context));
  }
  const lines = [
    `${isDryRun ? "would create" : "created"} stream ${name} with the index ${created.index_name}`,
    policy === undefined ? matchingPolicyText(name, created.policy) : policyText(policy),
    ...planLines({ ...plan, indices: [] }),
    ...(isDryRun ? [dryRunLine] : []),
  ];
  show({ name, ...created, new_index: plan.new_index }, () => lines, context);
  warn([...new Set([...plan.warnings, ...created.warnings])], context);
  if (created.is_template_new) warn(tierWarnings(options), context);
  if (policy !== undefined && !isDryRun && created.policy !== name) {
    warn([`the stream got the policy ${created.policy}, whose priority is higher`], context);
  }
}

/** The tier `hot` is not the default, because nodes without a tier could not take the indices. */
function tierWarnings({ name, changes, settings }: CreateOptions): string[] {
  const isPlaced = Object.keys(settings).some((key) => key.includes("routing.allocation."));
  if (changes.warmAge === undefined || isPlaced) return [];
  return [
    "new indices can also start on warm nodes. To prevent that, add this setting to the index " +
      `template ${name}: index.routing.allocation.include._tier_preference=hot`,
  ];
}

function matchingPolicyText(stream: string, policy: string): string {
  if (policy !== "") return `the stored policy ${policy} applies`;
  const command = commandFor("stream update", stream, "--rollover 1d --keep 30d");
  return `no policy applies, so the index grows without limit. To add one:\n  quidditch-admin ${command}`;
}

/** Replaces the policy of a deleted stream, or of an interrupted run. */
async function newPolicy(options: UpdateOptions, context: CommandContext): Promise<StreamPolicy> {
  const stored = await readStreamPolicy(options.name, context);
  if (stored.isUsed) {
    throw rejection(`other indices use the policy ${options.name}; choose another name`);
  }
  return withChanges({ ...stored, rules: defaultRules }, options.changes);
}

export async function updateStream(options: UpdateOptions, context: CommandContext): Promise<void> {
  const { name, changes, isDryRun } = options;
  const stream = await readStream(name, context);
  if (![name, ""].includes(stream.policy)) {
    throw rejection(`stream ${name} has the policy ${stream.policy}. ${editHint(stream.policy)}`);
  }
  const policy = withChanges(await readStreamPolicy(name, context), changes);
  // If the policy exists, an index without it may have been detached in order to keep it. A warning
  // of the masters lists such indices.
  const isFirstPolicy = stream.policy === "" && policy.version === undefined;
  const added = isFirstPolicy ? await unmanagedIndices(name, context) : [];
  const plan = await previewUpdate(policy, added, context);
  if (!isDryRun) {
    await storePolicy(policy, context);
    if (added.length > 0) await attach(name, added, context);
  }
  const lines = isDryRun
    ? [...planLines(plan), dryRunLine]
    : [
        ...planLines({ ...plan, indices: [] }),
        `For the existing indices: quidditch-admin ${commandFor("lifecycle plan", name)}`,
      ];
  show(plan, () => [policyText(policy), ...lines], context);
  warn(plan.warnings, context);
}

async function unmanagedIndices(stream: string, context: CommandContext): Promise<string[]> {
  const { indices } = await readPlan({ indices: [stream] }, context);
  return indices.filter(({ policy }) => policy === "").map((index) => index.index_name);
}

/** Covers the present indices of the policy, and those that will get it. */
async function previewUpdate(
  policy: StreamPolicy,
  added: string[],
  context: CommandContext,
): Promise<Plan> {
  const request = previewOf(policy);
  const plan = await readPlan({ ...request, new_index_of_stream: policy.name }, context);
  if (added.length === 0) return plan;
  const indices = [...plan.indices.map((index) => index.index_name), ...added];
  return { ...(await readPlan({ ...request, indices }, context)), new_index: plan.new_index };
}

async function attach(policy: string, indices: string[], context: CommandContext): Promise<void> {
  const request = { action: "add", policy, indices };
  const call = changeCall("lifecycle plan", context);
  requireNoFailures(await context.client.change("UpdateIndexLifecycle", request, call));
}

async function readStreamPolicy(
  name: string,
  context: CommandContext,
): Promise<StreamPolicy & { readonly isUsed: boolean }> {
  // Unlike a name, a pattern is not rejected if the policy is missing.
  const stored = (await readPolicies([`${name}*`], context)).find((one) => one.name === name);
  if (stored === undefined) return { name, rules: defaultRules, version: undefined, isUsed: false };
  const rules = rulesOf(name, stored.policy_json);
  if (rules === undefined) {
    throw rejection(`policy ${name} has rules that these flags cannot express. ${editHint(name)}`);
  }
  return { name, rules, version: stored.version, isUsed: stored.managed_indices > 0 };
}

function editHint(policy: string): string {
  return [
    "To change it, edit its JSON:",
    commandLine`  quidditch-admin lifecycle show ${policy} >policy.json`,
    commandLine`  quidditch-admin lifecycle put ${policy} policy.json`,
  ].join("\n");
}

function withChanges(policy: StreamPolicy, changes: Partial<StreamRules>): StreamPolicy {
  const rules = { ...policy.rules, ...changes };
  if (rules.repository !== undefined && rules.deleteAge === undefined) {
    throw rejection("an index is archived when it expires; add --keep TIME, or --archive none");
  }
  return { ...policy, rules };
}

function previewOf({ name, rules }: StreamPolicy): { policy: string; policy_json: string } {
  return { policy: name, policy_json: policyJsonOf(name, rules) };
}

function policyText({ name, rules }: StreamPolicy): string {
  return `policy ${name}: ${rulesText(rules)}`;
}

async function storePolicy(policy: StreamPolicy, context: CommandContext): Promise<void> {
  const { name, rules, version } = policy;
  const condition = version === undefined ? { create_only: true } : { if_version: version };
  const request = { name, policy_json: policyJsonOf(name, rules), ...condition };
  await context.client.change("PutLifecyclePolicy", request, changeCall("lifecycle list", context));
}
