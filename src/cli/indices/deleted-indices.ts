/** Implements `index deleted`, `index undelete` and `index purge`. */
import { counted } from "../../common/base/counted.js";
import type { DeletedIndex__Output } from "../../common/generated/quidditch/master/DeletedIndex.js";
import {
  callBudgetMs,
  changeCall,
  type CommandContext,
  confirmed,
  show,
  warn,
} from "../context.js";
import { renderTable, right, timeText } from "../output/table.js";
import { isTemporary } from "../connection/call-failures.js";

export async function listDeleted(context: CommandContext): Promise<void> {
  const response = await context.client.read("ListDeletedIndices", {}, callBudgetMs(context));
  show(response, () => tableOf(response.indices), context);
}

export async function undeleteIndex(
  {
    index,
    withoutAliases,
    newName,
  }: {
    readonly index: string;
    readonly withoutAliases: boolean;
    readonly newName: string | undefined;
  },
  context: CommandContext,
): Promise<void> {
  const request = {
    index,
    without_aliases: withoutAliases,
    ...(newName !== undefined && { new_name: newName }),
  };
  const call = changeCall("index list", context);
  const response = await context.client.change("UndeleteIndex", request, call);
  const { index_name: name = index, deleted_at_ms: deletedAtMs = 0 } = response.index ?? {};
  show(response, () => [`restored index ${name}, deleted at ${timeText(deletedAtMs)}`], context);
  warn(response.warnings, context);
  if (newName === undefined || name === newName) return;
  warn(["the master runs a release before 0.7, and has ignored --as"], context);
}

/** Must be called before a deletion. A role that may delete need not be able to read settings. */
export async function warnIfDeletionIsFinal(context: CommandContext): Promise<void> {
  const key = "cluster.indices.keep_deleted_for";
  const reading = context.client.read(
    "GetClusterSettings",
    { prefixes: [key] },
    callBudgetMs(context),
  );
  const { settings } = await reading.catch((thrown: unknown) => {
    if (isTemporary(thrown)) throw thrown;
    return { settings: [] };
  });
  if (settings.some((one) => one.key === key && /^0+[a-z]*$/i.test(one.value)))
    warn(
      [`the deletion is final, because ${key} is 0. Only a snapshot can bring the documents back`],
      context,
    );
}

export async function purgeIndex(index: string, given: CommandContext): Promise<void> {
  const question = `Permanently delete the documents of the deleted index ${index}?`;
  const context = await confirmed(question, given, "nothing was purged");
  const call = changeCall("index deleted", context);
  const response = await context.client.change("PurgeIndex", { index }, call);
  show(response, () => [`purged index ${response.index?.index_name ?? index}`], context);
}

/** Masters of older releases send no counts. Before `upgrade finish`, lost copies are not known. */
function restoreText(index: DeletedIndex__Output): string {
  const { unavailable_shards_count: unavailableCount, lost_shards_count: lostCount } = index;
  if (unavailableCount === undefined) return "-";
  if (lostCount !== undefined && lostCount > 0)
    return `incomplete: ${counted(lostCount, "shard")} lost`;
  const { unrestored_shards_count: unrestoredCount = 0 } = index;
  if (unrestoredCount > 0)
    return `incomplete: ${counted(unrestoredCount, "shard")} not restored from the snapshot`;
  if (unavailableCount > 0)
    return `incomplete: nodes down for ${counted(unavailableCount, "shard")}`;
  return lostCount === undefined ? "nodes up" : "complete";
}

function tableOf(indices: readonly DeletedIndex__Output[]): string[] {
  if (indices.length === 0) return ["no deleted index can be restored"];
  const columns = ["INDEX", "UUID", right("SHARDS"), "CREATED", "DELETED", "KEPT UNTIL", "RESTORE"];
  const rows = indices.map((index) => [
    index.index_name,
    index.index_uuid,
    String(index.shards_count),
    ...[index.created_at_ms, index.deleted_at_ms, index.kept_until_ms].map(timeText),
    restoreText(index),
  ]);
  return renderTable(columns, rows);
}
