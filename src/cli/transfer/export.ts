/**
 * Implements `index export`. The first line of the file has the number of documents, the settings
 * and the mapping. The number is written last, so an import notices each incomplete file.
 */
import { appendFile, rename, rm, stat, truncate, writeFile } from "node:fs/promises";

import { counted } from "../../common/base/counted.js";
import { exitCode, type ExitCode, FatalError, refusedExit } from "../../common/base/errors.js";
import { ProgressLines, type RunContext, showValue, warn } from "../context.js";
import { type ExistingIndex, readIndex, withoutInternalSettings } from "./definition.js";
import type { Hit } from "./hits.js";
import { type Cursor, firstCursor, PageReader } from "./page-reader.js";
import {
  fileError,
  loadProgress,
  progressText,
  resumable,
  resumeAdvice,
  saveProgress,
} from "./progress.js";
import { pathOf, RestClient, type TransferOptions } from "./rest-client.js";

interface Progress {
  readonly uuid: string;
  readonly startedAt: string;
  readonly expectedCount: number;
  readonly doneCount: number;
  /** Size of the partial file with these documents. */
  readonly bytes: number;
  readonly cursor: Cursor;
}

interface Export {
  readonly client: RestClient;
  readonly isQuidditch: boolean;
  readonly index: ExistingIndex;
  readonly partPath: string;
  readonly progressPath: string;
}

export async function exportIndex(
  options: TransferOptions,
  context: RunContext,
): Promise<ExitCode> {
  const { file } = options;
  if (file === "-" || (await stat(file).catch(() => undefined))?.isFile() === false) {
    throw new FatalError(exitCode.usage, `${file} is not a regular file; name a new file`);
  }
  const client = await RestClient.open(options, context);
  const isQuidditch = await client.isQuidditch();
  const index = await readIndex(client, options.index);
  if (index.name !== options.index) {
    warn([`${options.index} is an alias; the export has all documents of ${index.name}`], context);
  }
  const partPath = `${file}.part`;
  const job = { client, isQuidditch, index, partPath, progressPath: `${partPath}.progress` };
  context.terminal.interruptNote = resumeAdvice;
  try {
    const start = (await resume(job, context)) ?? (await begin(job, context));
    const documents = await appendDocuments(job, start, context);
    await writeFile(partPath, headerStart(documents), { flag: "r+", flush: true });
    await rename(partPath, file);
    await rm(job.progressPath, { force: true });
    const summary = `exported ${counted(documents, "document")} of ${index.name} to ${file}`;
    showValue({ index: index.name, file, documents }, () => [summary], context);
    return exitCode.clean;
  } catch (thrown) {
    throw fileError(thrown, `write ${partPath}`);
  }
}

/** Has the same length for each number. */
function headerStart(documentsCount: number | null): string {
  return `{"documents":${String(documentsCount).padEnd(String(Number.MAX_SAFE_INTEGER).length)},`;
}

async function resume(job: Export, { terminal }: RunContext): Promise<Progress | undefined> {
  const saved = await loadProgress<Progress>(job.progressPath);
  const { size } = await stat(job.partPath).catch(() => ({ size: 0 }));
  if (saved?.uuid !== job.index.uuid || size < saved.bytes) return undefined;
  await truncate(job.partPath, saved.bytes);
  terminal.err(`resuming the export of ${saved.startedAt}; to start again, delete ${job.partPath}`);
  return saved;
}

async function begin(job: Export, context: RunContext): Promise<Progress> {
  const { client, isQuidditch } = job;
  const { name, uuid, settings, mappings } = job.index;
  const definition = JSON.stringify({ settings: withoutInternalSettings(settings), mappings });
  const header = `${headerStart(null)}${definition.slice(1)}\n`;
  const cursor = await firstCursor(client, { name, isQuidditch }, context);
  const { count } = await client.call<{ count: number }>(`GET ${pathOf(name)}/_count`);
  await rm(job.progressPath, { force: true });
  await writeFile(job.partPath, header, { mode: 0o600 });
  const startedAt = new Date(context.clock.wallMs()).toISOString();
  const bytes = Buffer.byteLength(header);
  return { uuid, startedAt, expectedCount: count, doneCount: 0, bytes, cursor };
}

/** Returns the number of documents in the file. */
async function appendDocuments(job: Export, start: Progress, context: RunContext): Promise<number> {
  const { client, index } = job;
  const reader = new PageReader(client, index, start.cursor, context);
  const lines = new ProgressLines(context);
  let { doneCount, bytes } = start;
  try {
    for await (const hits of reader.pages()) {
      const page = Buffer.from(hits.map(bulkLines).join(""));
      await appendFile(job.partPath, page, { flush: true });
      doneCount += hits.length;
      bytes += page.length;
      await saveProgress(job.progressPath, { ...start, doneCount, bytes, cursor: reader.cursor });
      lines.report("export", `exporting: ${progressText(doneCount, start.expectedCount)}`);
    }
  } catch (thrown) {
    throw doneCount === 0 ? thrown : resumable(thrown);
  }
  const isReplaced = (await readIndex(client, index.name)).uuid !== index.uuid;
  if (isReplaced || (await stat(job.partPath)).size !== bytes) {
    await rm(job.progressPath, { force: true });
    const changed = isReplaced ? `replaced the index ${index.name}` : `changed ${job.partPath}`;
    throw new FatalError(refusedExit, `another program has ${changed}; repeat the export`);
  }
  return doneCount;
}

function bulkLines({ _id, _routing: routing, _source: source }: Hit): string {
  if (source !== undefined) return `${JSON.stringify({ index: { _id, routing } })}\n${source}\n`;
  const text = `the index does not store the _source of document [${_id}], so it cannot be exported`;
  throw new FatalError(refusedExit, text);
}
