/** Implements `snapshot list`, `snapshot create`, `snapshot test` and `snapshot delete`. */
import { counted } from "../../common/base/counted.js";
import { FatalError, refusedExit } from "../../common/base/errors.js";
import { globOf } from "../../common/base/glob.js";
import { commandFor, commandLine } from "../../common/base/text.js";
import type { CreateSnapshotRequest } from "../../common/generated/quidditch/master/CreateSnapshotRequest.js";
import { groupByStream } from "../../common/model/stream.js";
import { isRefusal, rejection } from "../connection/call-failures.js";
import { callBudgetMs, type CommandContext, confirmed, show, warn } from "../context.js";
import { span, timeText } from "../output/table.js";
import { pollWaitMs } from "./limits.js";
import {
  chooseRepository,
  noRepositoryText,
  readRepositories,
  readSnapshots,
} from "./repositories.js";
import { contentText, failureLines, namesText, snapshotTable } from "./snapshot-view.js";
import { repositoryBudgetMs, repositoryChange, waitFor } from "./waiting.js";
import { onlyCopyWarnings } from "./only-copies.js";
import type { SnapshotInfo__Output } from "../../common/generated/quidditch/master/SnapshotInfo.js";

interface Selection {
  readonly repository: string | undefined;
  readonly names: string[];
}

export async function listSnapshots(
  { repository = "", names, indices }: Selection & { readonly indices: readonly string[] },
  context: CommandContext,
): Promise<void> {
  const hasRepository = (await readRepositories(context)).length > 0;
  const all = await readSnapshots({ repository, names }, context);
  const snapshots = all.filter(({ indices: stored }) =>
    indices.every((index) => [...stored, ...groupByStream(stored).keys()].some(globOf(index))),
  );
  const hint = indices.length > 0 ? "\nA newer index can still be restored with --at" : "";
  const none = hasRepository ? `no snapshots found${hint}` : noRepositoryText;
  show({ snapshots }, () => (snapshots.length === 0 ? [none] : snapshotTable(snapshots)), context);
}

export async function createSnapshot(
  options: {
    readonly name: string | undefined;
    readonly repository: string | undefined;
    readonly policy: string | undefined;
    readonly indices: string[];
  },
  context: CommandContext,
): Promise<void> {
  const { policy, indices } = options;
  if (policy !== undefined) return takeSnapshot({ policy }, context);
  const repository = await chooseRepository(options.repository, context);
  const name = options.name ?? `manual-${timeText(context.clock.wallMs()).toLowerCase()}`;
  return takeSnapshot({ repository, name, content: { indices } }, context);
}

export async function takeSnapshot(
  request: CreateSnapshotRequest,
  context: CommandContext,
): Promise<void> {
  const call = repositoryChange("snapshot list", context);
  const { repository, uuid } = await context.client.change("CreateSnapshot", request, call);
  await waitForSnapshot(repository, uuid, context);
}

/** @throws FatalError unless the snapshot has all shards. */
export async function waitForSnapshot(
  repository: string,
  nameOrUuid: string,
  context: CommandContext,
): Promise<void> {
  const request = {
    repository,
    names: [nameOrUuid],
    ignore_unavailable: true,
    wait_ms: pollWaitMs,
  };
  const { snapshots } = await waitFor(
    {
      name: "the snapshot",
      checkCommand: "snapshot list",
      read: (budgetMs) => context.client.read("ListSnapshots", request, budgetMs),
      progressOf: ({ snapshots: [one] }) =>
        one?.state === "IN_PROGRESS" ? `taking snapshot ${contentText(one)}` : undefined,
    },
    context,
  );
  const [snapshot] = snapshots;
  if (snapshot === undefined) {
    const text = "the snapshot was cancelled, or could not be stored. To see problems:";
    throw new FatalError(refusedExit, `${text} quidditch-admin status`);
  }
  const { name, state, reason, failures } = snapshot;
  const lines = state === "FAILED" ? [] : [`created snapshot ${contentText(snapshot)}`];
  show(snapshot, () => lines, context);
  if (snapshot.indices.length === 0) warn(["the snapshot contains no index"], context);
  if (state === "SUCCESS") return;
  const result = state === "FAILED" ? `has failed: ${reason}` : "is incomplete:";
  const advice = "Correct the cause, and take another snapshot";
  const text = [`snapshot ${name} ${result}`, ...failureLines(failures), advice].join("\n");
  throw new FatalError(refusedExit, text);
}

interface TestOptions {
  readonly repository: string | undefined;
  readonly policy: string | undefined;
  readonly snapshot: string;
}

async function chooseTested(
  { repository, policy, snapshot }: TestOptions,
  context: CommandContext,
): Promise<{ readonly repository: string; readonly snapshot: string }> {
  if (policy === undefined) {
    return { repository: await chooseRepository(repository, context), snapshot };
  }
  const { policies } = await context.client.read(
    "ListSnapshotPolicies",
    { names: [policy] },
    callBudgetMs(context),
  );
  const { spec, last_success: run } = policies.find(({ name }) => name === policy) ?? {};
  if (spec && run) return { repository: spec.repository, snapshot: run.snapshot };
  const command = commandLine`quidditch-admin snapshot create --policy ${policy}`;
  throw rejection(`policy ${policy} has no successful snapshot. To take one: ${command}`);
}

export async function testSnapshot(options: TestOptions, context: CommandContext): Promise<void> {
  const { client } = context;
  const start = await chooseTested(options, context);
  const { repository } = start;
  const started = await client.read("TestSnapshot", start, repositoryBudgetMs(context));
  const { snapshot, snapshot_uuid: uuid } = started;
  const poll = { repository, snapshot_uuid: uuid, wait_ms: pollWaitMs };
  const test = await waitFor(
    {
      name: "the test",
      checkCommand: commandFor("snapshot test", snapshot, commandLine`--repository ${repository}`),
      read: (budgetMs) =>
        client.read("GetSnapshotTest", poll, budgetMs).catch((thrown: unknown) => {
          if (!isRefusal(thrown)) throw thrown;
          // A new leader does not know the test.
          return client.read("TestSnapshot", { repository, snapshot: uuid }, budgetMs);
        }),
      progressOf: ({ state, tested_shards: doneCount, total_shards: totalCount }) =>
        state === "IN_PROGRESS"
          ? `testing ${snapshot}: ${doneCount} of ${counted(totalCount, "shard")}`
          : undefined,
    },
    context,
  );
  const duration = span(test.ended_at_ms - test.started_at_ms);
  const passed = `${snapshot} can be restored: tested ${counted(test.total_shards, "shard")}`;
  show(test, () => (test.state === "SUCCESS" ? [`${passed} in ${duration}`] : []), context);
  if (test.state === "SUCCESS") return;
  const [flag, value] =
    options.policy === undefined ? ["--repository", repository] : ["--policy", options.policy];
  throw new FatalError(
    refusedExit,
    `the restore test of ${snapshot} has failed: ${test.reason}\n` +
      "The next snapshot uploads damaged shards again. To take it now:\n" +
      commandLine`  quidditch-admin snapshot create ${flag} ${value}`,
  );
}

/** A running snapshot must be cancellable while its repository hangs. */
async function warnOfOnlyCopies(
  { repository, names }: { readonly repository: string; readonly names: readonly string[] },
  context: CommandContext,
): Promise<void> {
  const running = await readSnapshots({ repository, names: ["_current"] }, context);
  if (names.every((name) => running.some((one) => one.name === name || one.uuid === name))) return;
  const patterns = names.map((name) => globOf(name === "_all" ? "*" : name));
  const isDeleted = ({ name, uuid, is_foreign: isForeign }: SnapshotInfo__Output): boolean =>
    !isForeign && (names.includes(uuid) || patterns.some((matches) => matches(name)));
  const all = await readSnapshots({ repository, with_absent_indices: true }, context);
  warn(onlyCopyWarnings(all, isDeleted), context);
}

export async function deleteSnapshots(options: Selection, given: CommandContext): Promise<void> {
  const repository = await chooseRepository(options.repository, given);
  const request = { repository, names: options.names };
  await warnOfOnlyCopies(request, given);
  const question = `Permanently delete ${namesText(options.names)} from ${repository}?`;
  const context = await confirmed(question, given, "nothing was deleted");
  const call = repositoryChange("snapshot list", context);
  const { names } = await context.client.change("DeleteSnapshots", request, call);
  if (names.length === 0) {
    throw rejection(`no snapshot of this cluster matches ${namesText(options.names)}`);
  }
  show({ names }, () => names.map((name) => `deleted snapshot ${name}`), context);
}
