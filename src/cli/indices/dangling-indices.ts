/** Implements `index adopt` and `index discard`, for copies that the cluster does not use. */
import { counted } from "../../common/base/counted.js";
import { FatalError, refusedExit } from "../../common/base/errors.js";
import { commandLine } from "../../common/base/text.js";
import type { AdoptAllIndicesResponse__Output as Adoption } from "../../common/generated/quidditch/master/AdoptAllIndicesResponse.js";
import type { DiscardedShard__Output } from "../../common/generated/quidditch/master/DiscardedShard.js";
import type { FoundIndex__Output } from "../../common/generated/quidditch/master/FoundIndex.js";
import type { IndexSettings } from "../../common/generated/quidditch/master/IndexSettings.js";
import {
  changeOrDryRunCall,
  type CommandContext,
  confirmed,
  say,
  show,
  warn,
  withDefaultTimeout,
} from "../context.js";
import { adoptionTimeoutMs } from "../limits.js";
import { orDash, renderTable, right } from "../output/table.js";
import { holdText } from "../cluster/held-deletions.js";

export interface Consent {
  readonly accept_data_loss: boolean;
  readonly dry_run: boolean;
}

/** The common fields of the requests to adopt and to discard dangling shards. */
export interface DanglingRequest extends Consent {
  readonly index_name: string;
}

export async function adoptIndex(
  request: DanglingRequest & { readonly settings: IndexSettings; readonly new_name?: string },
  given: CommandContext,
): Promise<void> {
  const { accept_data_loss: acceptDataLoss, dry_run: isDryRun, new_name: newName } = request;
  const indexName = newName ?? request.index_name;
  if (newName !== undefined) {
    const call = changeOrDryRunCall("", true, given);
    const preview = await given.client.change("AdoptIndex", { ...request, dry_run: true }, call);
    if (preview.index_name !== newName) throw olderMasterError("--as");
  }
  const question = `Create index ${indexName}, even if documents are lost?`;
  const context = acceptDataLoss && !isDryRun ? await confirmed(question, given) : given;
  const call = changeOrDryRunCall(commandLine`index show ${indexName}`, isDryRun, context);
  const response = await context.client.change("AdoptIndex", request, call);
  const verb = isDryRun ? "would create" : "created";
  const head = `${verb} index ${response.index_name || indexName} from dangling shards`;
  const rows = response.shards.map((one) => [String(one.shard_id), orDash(one.node_id)]);
  show(response, () => [head, ...renderTable(["SHARD", "NODE"], rows)], context);
  warn(response.warnings, context);
}

/** Such a master ignores the field, so the command would do something else. */
function olderMasterError(flag: string): FatalError {
  const text = `${flag} needs masters of release 0.7 or later. Nothing was changed. Upgrade the masters first`;
  return new FatalError(refusedExit, text);
}

const dryRunText = "Nothing was changed. To continue, repeat the command without --dry-run.";

const notRestoredText =
  "Only the lost masters had these, so create them again: templates, access tokens, cluster " +
  "settings, and drains and exclusions of nodes. Snapshots and rollovers stop until you have " +
  "created their repositories and policies again. A new policy also applies to old snapshots.";

export async function adoptAll(consent: Consent, given: CommandContext): Promise<void> {
  const timed = withDefaultTimeout(given, adoptionTimeoutMs);
  const plan = await adoptPages({ ...consent, dry_run: true }, timed);
  if (consent.dry_run) {
    show(plan, () => [...planLines(plan), dryRunText], timed);
    return;
  }
  for (const line of planLines(plan)) say(line, timed);
  const uncertainCount = withOutcome(plan, "OUTCOME_UNCERTAIN").length;
  if (uncertainCount > 0) {
    const text =
      `${counted(uncertainCount, "index", "indices")} may lack documents. Nothing was changed. Start the ` +
      "missing data nodes, and repeat the command. If they are lost, add --accept-data-loss";
    throw new FatalError(refusedExit, text);
  }
  const isIdle =
    withOutcome(plan, "OUTCOME_ADOPTED").length === 0 && plan.adopted_cluster_uuid === "";
  const context = isIdle ? timed : await confirmed("Continue?", timed);
  const result = isIdle ? plan : await adoptPages(consent, context);
  const count = counted(withOutcome(result, "OUTCOME_ADOPTED").length, "index", "indices");
  show(result, () => [`adopted ${count}. To follow the recovery: quidditch-admin status`], context);
  const known = new Set(warningsOf(plan));
  warn(
    warningsOf(result).filter((text) => !known.has(text)),
    context,
  );
}

async function adoptPages(consent: Consent, context: CommandContext): Promise<Adoption> {
  const read = (token: string): Promise<Adoption> => {
    const call = changeOrDryRunCall("index adopt --all --dry-run", consent.dry_run, context);
    return context.client.change("AdoptAllIndices", { ...consent, page_token: token }, call);
  };
  const first = await read("");
  const indices = [...first.indices];
  let last = first;
  while (last.next_page_token !== "") {
    last = await read(last.next_page_token);
    indices.push(...last.indices);
  }
  indices.sort((a, b) => (a.index_name < b.index_name ? -1 : 1));
  return { ...last, adopted_cluster_uuid: first.adopted_cluster_uuid, indices };
}

function withOutcome(
  { indices }: Adoption,
  outcome: FoundIndex__Output["outcome"],
): FoundIndex__Output[] {
  return indices.filter((index) => index.outcome === outcome);
}

function warningsOf({ warnings, indices }: Adoption): string[] {
  return [...warnings, ...indices.flatMap((index) => index.warnings)];
}

const planColumns = ["INDEX", right("SHARDS"), right("REPLICAS"), right("DOCUMENTS"), "ALIASES"];

function planLines(plan: Adoption): string[] {
  const { adopted_cluster_uuid: uuid, node_ids: nodeIds } = plan;
  const adopted = withOutcome(plan, "OUTCOME_ADOPTED");
  const rows = adopted.map((index) => [
    index.index_name,
    ...[index.shards_count, index.replicas_count, index.docs_count].map(String),
    orDash(index.aliases.join(", ")),
  ]);
  const others = plan.indices.filter((index) => !adopted.includes(index));
  const notes = [...plan.warnings, ...adopted.flatMap((index) => index.warnings)];
  return [
    `${counted(nodeIds.length, "data node has", "data nodes have")} reported: ${nodeIds.join(", ")}`,
    ...(uuid === ""
      ? []
      : [`These masters will take over their cluster, ${uuid}.`, notRestoredText, holdText]),
    ...section(
      "These indices will be adopted with their settings, mappings and aliases:",
      rows.length === 0 ? [] : renderTable(planColumns, rows),
    ),
    ...section("Warnings:", notes),
    ...section(
      "These indices will not be adopted:",
      others.flatMap((index) => index.warnings),
    ),
    ...(plan.indices.length === 0 ? ["They have no dangling index."] : []),
  ];
}

function section(title: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : ["", title, ...lines.map((line) => `  ${line}`)];
}

export async function discardShards(
  request: DanglingRequest & { readonly node_ids: string[]; readonly shard_id?: number },
  given: CommandContext,
): Promise<void> {
  const { index_name: index, accept_data_loss: acceptDataLoss, dry_run: isDryRun } = request;
  const context = acceptDataLoss && !isDryRun ? await discardConfirmed(request, given) : given;
  const call = changeOrDryRunCall("api get /_dangling", isDryRun, context);
  const response = await context.client.change("DiscardIndex", request, call);
  const verb = isDryRun ? "would delete" : "deleting";
  const head = `${verb} the dangling shards of ${index}`;
  show(response, () => [head, ...discardedLines(response.shards)], context);
}

async function discardConfirmed(
  request: Parameters<typeof discardShards>[0],
  context: CommandContext,
): Promise<CommandContext> {
  const { index_name: index, node_ids: nodeIds, shard_id: shard } = request;
  const asks = context.terminal.ask !== undefined && context.isConfirmed !== true;
  if (!asks && shard === undefined) return context;
  const call = changeOrDryRunCall("", true, context);
  const { shards } = await context.client.change(
    "DiscardIndex",
    { ...request, dry_run: true },
    call,
  );
  if (shards.some((one) => one.shard_id !== (shard ?? one.shard_id)))
    throw olderMasterError("--shard");
  const where = nodeIds.length === 0 ? "all nodes" : nodeIds.join(", ");
  const question = `Delete the dangling shards of ${index} on ${where}, with their documents?`;
  return confirmed([...discardedLines(shards), question].join("\n"), context);
}

function discardedLines(shards: readonly DiscardedShard__Output[]): string[] {
  const rows = shards.map((one) => [
    String(one.shard_id),
    one.node_id,
    one.lost_text === "" ? "nothing" : (one.lost_text ?? "-"),
  ]);
  return renderTable(["SHARD", "NODE", "LOST"], rows);
}
