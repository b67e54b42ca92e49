/** Reads the coming steps of indices, and attaches, changes, removes or resumes their policy. */
import { counted } from "../../common/base/counted.js";
import type { ExplainLifecycleRequest } from "../../common/generated/quidditch/master/ExplainLifecycleRequest.js";
import type { ExplainLifecycleResponse__Output } from "../../common/generated/quidditch/master/ExplainLifecycleResponse.js";
import type { UpdateIndexLifecycleResponse__Output } from "../../common/generated/quidditch/master/UpdateIndexLifecycleResponse.js";
import { rejection } from "../connection/call-failures.js";
import {
  callBudgetMs,
  changeCall,
  type CommandContext,
  readAllPages,
  show,
  warn,
} from "../context.js";

export type Plan = ExplainLifecycleResponse__Output;

export interface IndexUpdate {
  readonly action: keyof typeof results;
  readonly indices: string[];
  readonly policy: string;
  readonly state: string;
}

const results = {
  add: "attached the policy to",
  change_policy: "changed the policy of",
  remove: "removed the policy from",
  retry: "resumed",
} as const;

export async function readPlan(
  request: ExplainLifecycleRequest,
  context: CommandContext,
): Promise<Plan> {
  // Only the first page has the warnings and the new index.
  let first: Plan | undefined;
  const all = await readAllPages("indices", 0, async ({ page_token }) => {
    const budgetMs = callBudgetMs(context);
    const page = await context.client.read(
      "ExplainLifecycle",
      { ...request, page_token },
      budgetMs,
    );
    first ??= page;
    return page;
  });
  return { ...all, warnings: first?.warnings ?? [], new_index: first?.new_index ?? null };
}

export async function updateIndices(update: IndexUpdate, context: CommandContext): Promise<void> {
  const call = changeCall("lifecycle plan", context);
  const response = await context.client.change("UpdateIndexLifecycle", update, call);
  const { updated_indices: count, failures } = response;
  // A mistyped pattern must not look like a cancelled deletion.
  if (count + failures.length === 0) throw rejection(`no index matches ${update.indices.join()}`);
  const line = `${results[update.action]} ${counted(count, "index", "indices")}`;
  show(response, () => [line], context);
  warn(response.warnings, context);
  requireNoFailures(response);
}

export function requireNoFailures({ failures }: UpdateIndexLifecycleResponse__Output): void {
  if (failures.length === 0) return;
  const lines = failures.map(({ index_name: name, reason }) => `  ${name}: ${reason}`);
  const count = counted(failures.length, "index was", "indices were");
  throw rejection([`${count} not changed:`, ...lines].join("\n"));
}
