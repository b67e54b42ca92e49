/**
 * Implements `cluster revive`, for a cluster that has lost the data of most voters. It shows how
 * much of one member's log is usable, and prepares its data directory. At its next start, that
 * member restarts the cluster.
 */
import { constants } from "node:fs";
import { cp, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";

import { exitCode, FatalError, type ExitCode, refusedExit } from "../../common/base/errors.js";
import type { Logger } from "../../common/base/log.js";
import { shellWord } from "../../common/base/text.js";
import {
  readRestartState,
  type RestartState,
} from "../../master/cluster/raft-backend/recovery/revival.js";
import { backendOf } from "../../common/model/model.js";
import { createDisk, systemCode, type Disk } from "../../master/storage/disk.js";
import {
  isInterruptedRestore,
  interruptedRestoreText,
} from "../../master/storage/interrupted-restore.js";
import { dataPaths, readIdentity } from "../../master/storage/data-directory.js";
import { verifyWal, type WalVerdict } from "../../master/storage/inspect.js";
import type { OpenKeyValue } from "../../common/host/key-value.js";
import {
  finishIdentityReplacement,
  planRevival,
  readOfflineMemberData,
  type OfflineMemberData,
} from "../../master/storage/set-aside.js";
import { confirm, type RunContext } from "../context.js";
import { lockStopped, newMemberId, noFilesHint, otherOwner } from "./data-directory.js";
import type { Terminal } from "../output/terminal.js";
import { openLevel } from "../../common/host/level-key-value.js";
import { holdLines } from "./held-deletions.js";

export interface ReviveDeps {
  readonly disk: Disk;
  readonly openKeyValue: OpenKeyValue;
  readonly terminal: Terminal;
  readonly otherOwner: (dataDirectory: string) => string | undefined;
  /** Returns a new member ID: a random positive safe integer. */
  readonly newId: () => number;
  readonly nowMs: () => number;
}

interface ReviveOptions {
  readonly path: string;
  readonly acceptDataLoss: boolean;
  readonly lostNodeIds?: readonly string[] | undefined;
}

export function runRevive(
  options: ReviveOptions,
  { clock, terminal, isConfirmed }: RunContext,
): Promise<ExitCode> {
  return revive(
    { ...options, isConfirmed: isConfirmed ?? false },
    {
      disk: createDisk(),
      openKeyValue: openLevel,
      terminal,
      otherOwner,
      newId: newMemberId,
      nowMs: () => clock.wallMs(),
    },
  );
}

/** @throws FatalError with exit status 1 if the member runs, or 79 if its data is unusable. */
export async function revive(
  command: ReviveOptions & { readonly isConfirmed?: boolean },
  deps: ReviveDeps,
): Promise<ExitCode> {
  const { disk, terminal, newId, nowMs } = deps;
  const directory = resolve(command.path);
  const refuse = (text: string): ExitCode => {
    terminal.err(`quidditch-admin: ${text}`);
    return refusedExit;
  };
  if (disk.stat(directory) === undefined) {
    return refuse(
      `the directory ${directory} does not exist. Correct the path: it must be ` +
        "the data_dir of a stopped master",
    );
  }
  const owner = deps.otherOwner(directory);
  if (owner !== undefined) {
    // The directory belongs to another user. Even without --accept-data-loss, this command would
    // create lock files there that the master could not open later.
    const flag = command.acceptDataLoss ? " --accept-data-loss" : "";
    const text =
      `${directory} belongs to ${owner}, and the master cannot open files of another user. Nothing ` +
      `was changed. Run: runuser -u ${shellWord(owner)} -- quidditch-admin cluster revive `;
    return refuse(`${text}${shellWord(directory)}${flag}`);
  }
  if (disk.stat(dataPaths(directory).identity) === undefined) {
    return refuse(
      `${directory} is not the data directory of a member; correct the path, but note that ${noFilesHint}`,
    );
  }
  if (isInterruptedRestore(disk, directory)) return refuse(interruptedRestoreText(directory));
  const lock = await lockStopped(directory, deps.openKeyValue);
  try {
    finishIdentityReplacement(disk, directory);
    if (readIdentity(disk, directory)?.revives !== undefined) {
      terminal.out(`${directory} is already prepared. Start the member.`);
      return exitCode.clean;
    }
    const offlineData = readOfflineMemberData(disk, directory);
    for (const line of await describe(directory, offlineData, deps)) terminal.out(line);
    if (!command.acceptDataLoss) {
      terminal.out(
        "Nothing was changed. If no other member has a higher term or position, repeat this command " +
          "with --accept-data-loss.",
      );
      return exitCode.clean;
    }
    const question = `Revive this member, and lose the changes that only others have?`;
    await confirm(question, { terminal, isConfirmed: command.isConfirmed ?? false });
    const plan = {
      ...offlineData,
      newMemberId: newId(),
      nowMs: nowMs(),
      lostNodeIds: command.lostNodeIds,
    };
    const oldDataPath = planRevival(disk, directory, plan);
    terminal.out(`Moved the old data to ${oldDataPath}. Start this member, then the others.`);
    if (basename(dirname(directory)) === "set-aside") terminal.out(setAsideText);
    return exitCode.clean;
  } finally {
    await lock.release();
  }
}

const setAsideText =
  "A master never starts from data in set-aside/. First move this folder out of the data directory, " +
  "and set data_dir to its new path.";

const movedText =
  "the cluster has moved to Kubernetes, which has newer data. Revive this member only if the masters " +
  "there and their log are lost, because the data nodes will no longer obey them. It then cancels " +
  "the move. If release 0.5 began that move, also run " +
  "`quidditch-admin cluster move --cancel --accept-data-loss`";

/** Describes how much data can be recovered, by reading it as the member will at its next start. */
async function describe(
  directory: string,
  { identity, bootstrapRecord }: OfflineMemberData,
  { disk, openKeyValue, terminal }: ReviveDeps,
): Promise<string[]> {
  const { memberId, nodeId } = identity;
  const { clusterUuid } = bootstrapRecord;
  const paths = dataPaths(directory);
  const stores = { disk, openKeyValue, logger: warningsTo(terminal), soon: setImmediate };
  const recoverable = await withCopyOf(paths.state, (state) =>
    readRestartState({ ...paths, state }, { bootstrapRecord, formerId: memberId }, stores),
  );
  const expectedOwner = { identity: { memberId, clusterUuid }, witnesses: [] };
  const isRemoved = recoverable.state.directory.removed.includes(memberId);
  return [
    `member ${nodeId} (${String(memberId)}) of cluster ${clusterUuid}`,
    ...(isRemoved
      ? ["it was removed from the cluster: the remaining members have newer data"]
      : []),
    ...(backendOf(recoverable.state.cluster) === "kubernetes" ? [movedText] : []),
    ...recoverableLines(recoverable),
    ...damageLines(verifyWal(disk, paths.wal, expectedOwner)),
    ...holdLines(recoverable.state.cluster),
    "Stop all other members first: changes that they accept from now on will be lost.",
  ];
}

/**
 * Calls `read` with a temporary copy of the state store in the directory `state`, because opening a
 * store removes its damaged parts.
 */
async function withCopyOf<T>(state: string, read: (copy: string) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), "quidditch-revive-"));
  const copy = join(folder, "state");
  try {
    await cp(state, copy, { recursive: true, mode: constants.COPYFILE_FICLONE }).catch(
      (thrown: unknown) => {
        if (systemCode(thrown) === "ENOENT") return;
        const text =
          `cannot copy ${state} to ${folder}: ${String(thrown)}. Nothing was changed. Set TMPDIR to a ` +
          "directory with enough free space";
        throw new FatalError(exitCode.temporary, text, { state }, thrown);
      },
    );
    return await read(copy);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

function recoverableLines({ state, leftOut }: RestartState): string[] {
  const line = `can be recovered up to ${positionText(state)}; later changes on other members would be lost`;
  if (leftOut === undefined) return [line];
  return [
    line,
    `later entries in its log, up to ${positionText(leftOut)}, would be lost, too: entries before them are ` +
      "damaged or missing",
  ];
}

function positionText({
  term,
  logIndex,
}: Pick<RestartState["state"], "term" | "logIndex">): string {
  return `term ${String(term)}, position ${String(logIndex)}`;
}

function damageLines(log: WalVerdict | undefined): string[] {
  if (log === undefined) return ["its log is missing"];
  const [problem] = log.findings;
  if (problem === undefined || log.decision === "open" || log.decision === "torn") return [];
  const { file, offset, expected, actual } = problem;
  const location = `${file} at byte ${String(offset)}`;
  return [`its log is damaged: ${location}: expected ${expected}, found ${actual}`];
}

function warningsTo(terminal: Terminal): Logger {
  const logger: Logger = {
    error: () => undefined,
    info: () => undefined,
    debug: () => undefined,
    warn: ({ reason }) => {
      terminal.err(`not used: ${String(reason)}`);
    },
    child: () => logger,
  };
  return logger;
}
