/** Implements `lifecycle plan`, and the commands that store, show, stop and delete policies. */
import { exitCode, FatalError } from "../../common/base/errors.js";
import { faultText, findJsonFault } from "../../common/base/json-fault.js";
import { commandFor } from "../../common/base/text.js";
import type { LifecyclePolicyInfo__Output } from "../../common/generated/quidditch/master/LifecyclePolicyInfo.js";
import { readText } from "../../common/security/tls/tls-files.js";
import type { SettingsOptions } from "../command-line/setting-arguments.js";
import {
  callBudgetMs,
  changeCall,
  type CommandContext,
  confirmed,
  say,
  show,
  warn,
} from "../context.js";
import { changeSettings } from "../indices/settings.js";
import { orDash, renderTable, right, timeText } from "../output/table.js";
import { policyLevelsMax } from "./limits.js";
import { readPlan } from "./managed-indices.js";
import { planLines } from "./plan-view.js";

interface PlanOptions {
  readonly indices: string[];
  readonly policy: string | undefined;
  readonly file: string | undefined;
}

export async function plan(options: PlanOptions, context: CommandContext): Promise<void> {
  const { indices, file, policy = "" } = options;
  const json = file === undefined ? "" : await readPolicyFile(file);
  const response = await readPlan({ indices, policy, policy_json: json }, context);
  const unused = policy === "" ? "no index has a policy" : `no index has the policy ${policy}`;
  const none = indices.length === 0 ? unused : `no index matches ${indices.join()}`;
  show(response, () => (response.total === 0 ? [none] : planLines(response)), context);
  warn(response.warnings, context);
}

export async function putPolicy(
  options: { readonly policy: string; readonly file: string; readonly isDryRun: boolean },
  context: CommandContext,
): Promise<void> {
  const { policy: name, file } = options;
  if (options.isDryRun) {
    await plan({ ...options, indices: [] }, context);
    say("dry run: nothing was changed", context);
    return;
  }
  const request = { name, policy_json: await readPolicyFile(file) };
  const call = changeCall(commandFor("lifecycle show", name), context);
  const response = await context.client.change("PutLifecyclePolicy", request, call);
  show(response, () => [`${response.is_new ? "created" : "replaced"} policy ${name}`], context);
  warn(response.warnings, context);
}

async function readPolicyFile(path: string): Promise<string> {
  const text = await readText(path, { isSecret: false, namedBy: "the policy" });
  const fault = findJsonFault(text, policyLevelsMax);
  if (fault === undefined) return text;
  throw new FatalError(exitCode.config, `${path} is not valid JSON: ${faultText(fault)}`);
}

export async function listPolicies(context: CommandContext): Promise<void> {
  const policies = await readPolicies([], context);
  const columns = ["POLICY", right("INDICES"), "PATTERNS", "CHANGED", "DESCRIPTION"];
  const rows = policies.map((policy) => [
    policy.name,
    String(policy.managed_indices),
    orDash(policy.index_patterns.join()),
    timeText(policy.updated_at_ms),
    orDash(policy.description.replace(/\p{Cc}+/gu, " ")),
  ]);
  const none = "no lifecycle policies. To create one: quidditch-admin lifecycle put POLICY FILE";
  show({ policies }, () => (rows.length === 0 ? [none] : renderTable(columns, rows)), context);
}

export async function showPolicy(name: string, context: CommandContext): Promise<void> {
  for (const { policy_json: json } of await readPolicies([name], context)) {
    context.terminal.out(JSON.stringify(JSON.parse(json), undefined, 2));
  }
}

export async function deletePolicy(name: string, given: CommandContext): Promise<void> {
  const context = await confirmed(`Delete lifecycle policy ${name}?`, given);
  const call = changeCall("lifecycle list", context);
  const policy = await context.client.change("DeleteLifecyclePolicy", { name }, call);
  show(policy, () => [`deleted policy ${name}`], context);
}

export async function switchPolicies(
  options: SettingsOptions,
  context: CommandContext,
): Promise<void> {
  await changeSettings(options, context);
  const isStopped = options.changes.some(({ value }) => value === "false");
  const stopped = "stopped all policies. To resume them: quidditch-admin lifecycle start";
  say(isStopped ? stopped : "started all policies", context);
}

export async function readPolicies(
  names: string[],
  context: CommandContext,
): Promise<LifecyclePolicyInfo__Output[]> {
  const budgetMs = callBudgetMs(context);
  return (await context.client.read("ListLifecyclePolicies", { names }, budgetMs)).policies;
}
