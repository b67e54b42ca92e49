/** Implements `backup create`, `backup verify` and `state export`. */
import { hostname, tmpdir } from "node:os";
import { resolve } from "node:path";

import {
  exitCode,
  type ExitCode,
  FatalError,
  hasErrorCode,
  refusedExit,
} from "../../common/base/errors.js";
import { readFailure } from "../../common/base/files.js";
import { BackupFile } from "../../master/cluster/backup/backup-file.js";
import { createDisk, type Disk } from "../../master/storage/disk.js";
import {
  createBackup,
  type BackupDeps,
  type CreateOptions,
  readVerifiedHead,
} from "./backup-create.js";
import {
  callBudgetMs,
  type CommandContext,
  type RunContext,
  toJson,
  shortBudgetMs,
  showValue,
  withDefaultTimeout,
} from "../context.js";
import { backupTimeoutDefaultMs } from "../limits.js";
import type { MasterClient } from "../connection/master-client.js";
import type { Terminal } from "../output/terminal.js";
import { counted } from "../../common/base/counted.js";
import { type BackupHead, openBackup } from "../../master/cluster/backup/backup-reader.js";
import { sizeText, timeText } from "../output/table.js";
import type { Item } from "../../master/state/encoding/items.js";
import { existsSync } from "node:fs";

function backupDeps({ terminal }: CommandContext): BackupDeps {
  const isRunning = (processId: number): boolean => existsSync(`/proc/${String(processId)}`);
  return {
    disk: createDisk(),
    self: { hostName: hostname(), processId: process.pid, isRunning },
    atExit: (cleanUp) => process.once("exit", cleanUp),
    showProgress: terminal.showProgress,
  };
}

/**
 * Saves a backup, then reports it to the masters, so that they can record it as the last backup.
 */
export async function createReportedBackup(
  options: CreateOptions,
  given: CommandContext,
  deps: BackupDeps = backupDeps(given),
): Promise<void> {
  const { client, terminal } = given;
  terminal.interruptNote = "no backup was saved";
  const context = await findMaster(given);
  const pieces = (): ReturnType<MasterClient["readBackup"]> =>
    client.readBackup(callBudgetMs(context));
  const version = await createBackup(options, pieces, context, deps);
  terminal.interruptNote = "the backup is complete";
  const reason = await client.reportBackup(version, shortBudgetMs(context));
  // The backup is valid even if the cluster did not record it.
  if (reason === undefined) return;
  terminal.err(`warning: the cluster did not record this backup: ${reason}`);
}

async function findMaster(given: CommandContext): Promise<CommandContext> {
  const context = withDefaultTimeout(given, backupTimeoutDefaultMs);
  await context.client.findMaster(shortBudgetMs(context));
  return context;
}

/**
 * Prints the state of the running cluster. The state is first saved to a temporary file, so that
 * nothing is printed if the connection breaks halfway.
 */
export async function exportState(given: CommandContext): Promise<void> {
  const { client, terminal } = given;
  const { disk, self, atExit } = backupDeps(given);
  const context = await findMaster(given);
  await withFileErrors(tmpdir(), async () => {
    const file = BackupFile.begin(disk, tmpdir(), self);
    const discard = (): void => {
      file.discard();
    };
    atExit(discard);
    try {
      for await (const { data } of client.readBackup(callBudgetMs(context))) await file.write(data);
      await file.complete();
      await printState(file.path, disk, terminal);
    } finally {
      discard();
    }
  });
}

export async function exportFile(path: string, { terminal }: RunContext): Promise<ExitCode> {
  const file = resolve(path);
  await withFileErrors(file, () => printState(file, createDisk(), terminal));
  return exitCode.clean;
}

/** Converts file system errors and damaged backups to a FatalError with a readable message. */
export async function withFileErrors<T>(path: string, read: () => Promise<T>): Promise<T> {
  try {
    return await read();
  } catch (thrown) {
    if (hasErrorCode(thrown, "corrupt")) {
      throw new FatalError(exitCode.dataRefused, thrown.message, {}, thrown);
    }
    const reason = readFailure(thrown, "run this command as its owner");
    if (reason === undefined) throw thrown;
    throw new FatalError(refusedExit, `${resolve(path)}: ${reason}`, {}, thrown);
  }
}

/** Name of the counter for each prefix of record keys: `index/NAME` counts under `indices`. */
const kinds = {
  index: "indices",
  shard: "shards",
  node: "nodes",
  template: "templates",
  token: "tokens",
} as const;
type Counts = Record<(typeof kinds)[keyof typeof kinds], number>;

/** Returns the exit code 79 if the backup is damaged. */
export function verifyBackup(
  path: string,
  context: Pick<RunContext, "json" | "terminal">,
  disk: Disk = createDisk(),
): Promise<ExitCode> {
  const file = resolve(path);
  return withFileErrors(file, () => verifyFile(file, context, disk));
}

async function verifyFile(
  file: string,
  { json, terminal }: Pick<RunContext, "json" | "terminal">,
  disk: Disk,
): Promise<ExitCode> {
  const counts: Counts = { indices: 0, shards: 0, nodes: 0, templates: 0, tokens: 0 };
  let clusterName = "";
  try {
    const { head, pages } = await openBackup(disk, file);
    for await (const page of pages) {
      for (const [key, value] of page) {
        const kind = kinds[key.slice(0, Math.max(0, key.indexOf("/"))) as keyof typeof kinds];
        if (kind in counts) counts[kind] += 1;
        if (key === "meta") clusterName = clusterNameIn(value);
      }
    }
    const bytes = disk.stat(file)?.bytes ?? 0;
    const facts = { file, isSound: true, bytes, clusterName, ...counts };
    showValue({ ...facts, ...headFacts(head) }, () => linesOf(facts, head), { json, terminal });
    return exitCode.clean;
  } catch (thrown) {
    if (!hasErrorCode(thrown, "corrupt")) throw thrown;
    const { message: problem, details } = thrown;
    if (json) terminal.out(toJson({ file, isSound: false, problem, offset: details["offset"] }));
    else terminal.err(`quidditch-admin: ${problem}`);
    return exitCode.dataRefused;
  }
}

function headFacts({ clusterUuid, version, takenAtMs, meta }: BackupHead): object {
  const takenAt = new Date(takenAtMs).toISOString();
  return { clusterUuid, version, takenAt, stateHash: meta.hash };
}

function linesOf(
  {
    file,
    bytes,
    clusterName,
    ...counts
  }: { file: string; bytes: number; clusterName: string } & Counts,
  { clusterUuid, version, takenAtMs }: BackupHead,
): string[] {
  const amounts = Object.entries(kinds).map(([one, kind]) => counted(counts[kind], one, kind));
  const rows = [
    ["cluster", `${clusterName} (${clusterUuid})`],
    ["version", String(version)],
    ["created", timeText(takenAtMs)],
    ["contents", amounts.join(", ")],
    ["size", sizeText(bytes)],
  ];
  return [
    `${file} is intact`,
    ...rows.map(([name = "", text = ""]) => `  ${name.padEnd(10)}${text}`),
  ];
}

function clusterNameIn(meta: string): string {
  const { clusterName } = JSON.parse(meta) as { readonly clusterName?: unknown };
  return typeof clusterName === "string" ? clusterName : "";
}

/**
 * Prints one line for each record, without holding the whole backup in memory. A first pass
 * verifies the backup, so that a damaged one prints nothing.
 */
export async function printState(file: string, disk: Disk, terminal: Terminal): Promise<void> {
  await readVerifiedHead(file, disk);
  const { head, pages } = await openBackup(disk, file);
  const takenAt = new Date(head.takenAtMs).toISOString();
  terminal.out(`{"version":${String(head.version)},"taken_at":"${takenAt}","records":{`);
  let last: string | undefined;
  for await (const page of pages) {
    for (const item of page) {
      if (last !== undefined) terminal.out(`${last},`);
      last = recordText(item);
    }
  }
  terminal.out(`${last ?? ""}\n}}`);
}

function recordText([key, value]: Item): string {
  return `${JSON.stringify(key)}:${key.startsWith("token/") ? withoutHashes(value) : value}`;
}

function withoutHashes(value: string): string {
  return JSON.stringify(
    JSON.parse(value, (name, one: unknown) => (name === "hash" ? undefined : one)),
  );
}
