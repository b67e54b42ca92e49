/** Implements `snapshot restore`. A dry run comes first, so that a wrong request closes no index. */
import { counted } from "../../common/base/counted.js";
import { errorText, FatalError, refusedExit } from "../../common/base/errors.js";
import { commandFor, commandLine } from "../../common/base/text.js";
import type { RestoredIndex__Output } from "../../common/generated/quidditch/master/RestoredIndex.js";
import type { RestoreSnapshotRequest } from "../../common/generated/quidditch/master/RestoreSnapshotRequest.js";
import type { RestoreSnapshotResponse__Output } from "../../common/generated/quidditch/master/RestoreSnapshotResponse.js";
import { type ChangeCall, rejection } from "../connection/call-failures.js";
import {
  callBudgetMs,
  changeCall,
  type CommandContext,
  confirmed,
  say,
  show,
  warn,
} from "../context.js";
import { summaryOf } from "../indices/indices.js";
import { renderTable, right, timeText } from "../output/table.js";
import { pollWaitMs } from "./limits.js";
import { chooseRepository } from "./repositories.js";
import type { RestoreOptions } from "./snapshot-arguments.js";
import { failureLines, namesText, restoreText } from "./snapshot-view.js";
import { repositoryBudgetMs, repositoryChange, waitFor } from "./waiting.js";

type Indices = readonly RestoredIndex__Output[];

const finalWarning =
  "the replacement is final, and all later writes are lost, because " +
  "cluster.indices.keep_deleted_for is 0. To keep them, use --as instead of --replace";

export async function restore(options: RestoreOptions, given: CommandContext): Promise<void> {
  const request = requestOf(options, await chooseRepository(options.repository, given));
  const check = { budgetMs: repositoryBudgetMs(given), checkCommand: undefined };
  const plan = await given.client.change("RestoreSnapshot", { ...request, dry_run: true }, check);
  const existing = plan.indices.filter((index) => index.existing_state !== "");
  if (plan.indices.length === 0 && !options.skipsIndices) {
    warn(plan.warnings, given);
    throw rejection(noIndexText(options));
  }
  requireTargets(plan.indices, existing, options);
  if (!options.skipsIndices) say(planLines(plan.indices, options).join("\n"), given);
  const isFinal = existing.some((index) => index.is_replacement_final === true);
  warn([...plan.warnings, ...(isFinal ? [finalWarning] : [])], given);
  if (options.isDryRun) {
    show(plan, () => ["dry run: nothing was changed"], given);
    return;
  }
  const verb = isFinal ? "Permanently replace" : "Replace";
  const question = `${verb} ${indicesText(existing)}? Requests fail until the restore has ended.`;
  const context = existing.length === 0 ? given : await confirmed(question, given);
  const undo = isFinal ? [] : await undoLines(existing, context);
  const writeIndices = await rollOverStreams(existing, context);
  const response = await closeAndRestore(excluding(request, writeIndices), existing, context);
  const newWarnings = response.warnings.filter((text) => !plan.warnings.includes(text));
  warn(newWarnings, context);
  for (const line of undo) say(line, context);
  if (options.skipsIndices) {
    show(response, () => ["restored the templates, policies and persistent settings"], context);
    return;
  }
  await waitForPrimaries(response.indices, context);
  show(response, () => [`restored ${indicesText(response.indices)}`], context);
  if (options.indices.length === 0) {
    say("To back up this cluster from now on: quidditch-admin snapshot protect LOCATION", context);
  }
}

function requestOf(options: RestoreOptions, repository: string): RestoreSnapshotRequest {
  const { indices, snapshot = "", moment = "", clusterUuid = "", newName } = options;
  const settings = Object.entries(options.settings);
  return {
    repository,
    snapshot,
    indices: options.skipsIndices ? ["-*"] : [...indices],
    partial: options.isPartial,
    point_in_time: moment,
    cluster_uuid: clusterUuid,
    include_global_state: indices.length === 0,
    index_settings: Object.fromEntries(settings.filter(([, value]) => value !== "")),
    ignore_index_settings: settings.filter(([, value]) => value === "").map(([key]) => key),
    // An alias of both indices would return each document twice.
    include_aliases: newName === undefined,
    ...(newName !== undefined && {
      rename_pattern: "^(.+)$",
      rename_replacement: newName.replace(/[$\\]/g, "\\$&").replaceAll("{index}", () => "$1"),
    }),
  };
}

function noIndexText({ indices }: RestoreOptions): string {
  const others = indices.length === 0 ? "\nTo restore only the rest, add: --without-indices" : "";
  return `no index matches. To list the snapshots: quidditch-admin snapshot list${others}`;
}

function requireTargets(all: Indices, existing: Indices, options: RestoreOptions): void {
  const [first] = existing;
  if (first === undefined || options.replaces) return;
  const freeName = `${all.length === 1 ? first.name : "{index}"}-restored`;
  const beside =
    options.indices.length === 0
      ? "To restore only other indices, name them instead of --all\nTo restore only templates, policies and settings, add: --without-indices"
      : commandLine`To keep both, use: --as ${freeName}`;
  throw rejection(
    `the cluster already has ${indicesText(existing)}\n${beside}\n` +
      "To replace the current documents, add: --replace",
  );
}

/** Uses the UUID, because the name means another deleted index after a second restore. */
async function undoLines([first, second]: Indices, context: CommandContext): Promise<string[]> {
  if (first === undefined) return [];
  const list = "To list the replaced indices that you can undelete: quidditch-admin index deleted";
  if (second !== undefined) return [list];
  const { index_uuid: uuid } = await summaryOf(first.name, context);
  const request = { index_uuids: [uuid] };
  const progress = await context.client.read("GetRestore", request, callBudgetMs(context));
  // After a failed restore, the documents are in the index that the first attempt has replaced.
  if (progress.successful_shards < progress.total_shards) return [list];
  const newName = `${first.name}-replaced`;
  const flags = commandLine`--as ${newName} --without-aliases`;
  return [
    "To get the replaced index back before it is purged:",
    `  quidditch-admin ${commandFor("index undelete", uuid, flags)}`,
    commandLine`  quidditch-admin index open ${newName}`,
  ];
}

function indicesText(indices: Indices): string {
  const names = indices.map(({ name }) => name);
  return `${names.length === 1 ? "index" : "the indices"} ${namesText(names)}`;
}

function planLines(indices: Indices, { moment = "snapshot" }: RestoreOptions): string[] {
  const rows = indices.map((index) => [
    index.source_name,
    index.existing_state === "" ? index.name : `${index.name} (replaced)`,
    moment,
    String(index.shards),
    index.snapshot,
    timeText(index.snapshot_ended_at_ms),
  ]);
  return renderTable(["INDEX", "AS", "AT", right("SHARDS"), "SNAPSHOT", "TAKEN"], rows);
}

/** A write index cannot be closed. Returns the names of the new write indices. */
async function rollOverStreams(existing: Indices, context: CommandContext): Promise<string[]> {
  const created: string[] = [];
  for (const name of existing.map((index) => index.writing_stream).filter(Boolean)) {
    const call = changeCall(commandFor("stream show", name), context);
    const { new_index: next } = await context.client.change("RollOverDataStream", { name }, call);
    say(`stream ${name} now writes to ${next}`, context);
    created.push(next);
  }
  return created;
}

/** A policy can take a snapshot of a new index at once, and the restore would then select it. */
function excluding(
  request: RestoreSnapshotRequest,
  names: readonly string[],
): RestoreSnapshotRequest {
  const [first] = names;
  if (first === undefined) return request;
  const given = request.indices ?? [];
  const selected = ["", "_all"].includes(given.join()) ? ["*"] : given;
  // An exclusion must follow a pattern. The dry run has already rejected missing names.
  const indices = [...selected, `*${first}`, `-*${first}`, ...names.map((name) => `-${name}`)];
  return { ...request, indices, ignore_unavailable: true };
}

/** Opens the indices again if the restore does not start. */
async function closeAndRestore(
  request: RestoreSnapshotRequest,
  existing: Indices,
  context: CommandContext,
): Promise<RestoreSnapshotResponse__Output> {
  const { client, terminal } = context;
  const call = (): ChangeCall => {
    const options = repositoryChange("index list", context);
    if (existing.length > 0) terminal.interruptNote += `\n${openAdvice("INDEX")}`;
    return options;
  };
  const closed: string[] = [];
  try {
    for (const { name } of existing.filter((index) => index.existing_state === "open")) {
      closed.push(name);
      await client.change("CloseIndex", { index_name: name }, call());
    }
    return await client.change("RestoreSnapshot", request, call());
  } catch (thrown) {
    // The timeout may have passed, and must not leave an index closed.
    for (const name of closed) await reopen(name, { ...context, endMs: undefined });
    throw thrown;
  }
}

async function reopen(name: string, context: CommandContext): Promise<void> {
  try {
    const call = changeCall("index list", context);
    await context.client.change("OpenIndex", { index_name: name }, call);
  } catch (thrown) {
    warn([`cannot open ${name} again: ${errorText(thrown)}\n${openAdvice(name)}`], context);
  }
}

function openAdvice(name: string): string {
  return commandLine`If the index is still closed: quidditch-admin index open ${name}`;
}

async function waitForPrimaries(indices: Indices, context: CommandContext): Promise<void> {
  const request = { index_uuids: indices.map(({ uuid }) => uuid), wait_ms: pollWaitMs };
  const { failed_shards: failedCount, failures } = await waitFor(
    {
      name: "the restore",
      checkCommand: "snapshot status",
      read: (budgetMs) => context.client.read("GetRestore", request, budgetMs),
      progressOf: (progress) => (progress.is_finished ? undefined : restoreText(progress)),
    },
    context,
  );
  if (failedCount === 0) return;
  const lines = [
    `${counted(failedCount, "shard")} could not be restored:`,
    ...failureLines(failures),
    "To try again after you have corrected the cause: quidditch-admin shard retry",
    "To use another time or snapshot, repeat the command with --replace",
  ];
  throw new FatalError(refusedExit, lines.join("\n"));
}
