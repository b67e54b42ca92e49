/** Implements `index import`: checks a file, creates the index, and writes the documents. */
import { hash } from "node:crypto";
import { rm } from "node:fs/promises";

import { counted } from "../../common/base/counted.js";
import {
  errorText,
  exitCode,
  type ExitCode,
  FatalError,
  refusedExit,
} from "../../common/base/errors.js";
import { ProgressLines, type RunContext, showValue, warn } from "../context.js";
import { batchesOf, writeBatch } from "./bulk-writer.js";
import { importedSettings, readIndex } from "./definition.js";
import { type CheckedFile, checkFile } from "./file-check.js";
import { listedRejectionsCountMax } from "./limits.js";
import { closePointInTime, openPointInTime } from "./point-in-time.js";
import { loadProgress, progressText, resumable, resumeAdvice, saveProgress } from "./progress.js";
import { pathOf, RestClient, type TransferOptions, unlessStatus } from "./rest-client.js";

interface Progress {
  readonly digest: string;
  /** Absent while the index is being created. */
  readonly uuid?: string;
  /** Includes the rejected documents. */
  readonly doneCount: number;
  readonly rejectedCount: number;
}

export async function importIndex(
  options: TransferOptions,
  context: RunContext,
): Promise<ExitCode> {
  const { index, file: path } = options;
  const client = await RestClient.open(options, context);
  const isQuidditch = await client.isQuidditch();
  const file = await checkFile(path, isQuidditch, context);
  if (file.header?.documentsCount === undefined) {
    warn([`${path} does not state its number of documents, so it could be incomplete`], context);
  }
  // A master would create the index, and then reject the documents.
  await unlessStatus([400, 403, 404], client.call(`GET ${pathOf(index)}/_count`));
  context.terminal.interruptNote = resumeAdvice;
  const job = new Import({ client, index, isQuidditch }, file, context);
  const { doneCount, rejectedCount: rejected } = await job.run();
  const documents = doneCount - rejected;
  const summary = `imported ${counted(documents, "document")} into ${index}`;
  showValue({ index, file: path, documents, rejected }, () => [summary], context);
  if (rejected === 0) return exitCode.clean;
  const text = `${index} lacks ${counted(rejected, "rejected document")}; see the warnings`;
  throw new FatalError(refusedExit, text);
}

interface Target {
  readonly client: RestClient;
  readonly index: string;
  readonly isQuidditch: boolean;
}

class Import {
  readonly #target: Target;
  readonly #file: CheckedFile;
  readonly #context: RunContext;
  readonly #progressPath: string;
  #progress: Progress;
  #canSave = true;

  constructor(target: Target, file: CheckedFile, context: RunContext) {
    this.#target = target;
    this.#file = file;
    this.#context = context;
    this.#progressPath = `${file.path}.${hash("sha256", target.index).slice(0, 8)}.progress`;
    this.#progress = { digest: file.digest, doneCount: 0, rejectedCount: 0 };
  }

  async run(): Promise<Progress> {
    const { client, index } = this.#target;
    const { earlyMappings, mappings } = this.#file;
    const existing = await unlessStatus([404], readIndex(client, index));
    await (existing === undefined ? this.#create() : this.#resume(existing.uuid));
    const putMapping = `PUT ${pathOf(index)}/_mapping`;
    const complete = JSON.stringify({ dynamic: "true", ...mappings });
    try {
      if (earlyMappings !== undefined && !(await this.#mapsOldDocuments())) {
        const lenient = complete.replace(/"dynamic":"strict\w*"/g, '"dynamic":"false"');
        await client.call(putMapping, lenient);
      }
      await this.#writeDocuments();
      if (earlyMappings !== undefined) await client.call(putMapping, complete);
      await unlessStatus([403], client.call(`POST ${pathOf(index)}/_refresh`));
    } catch (thrown) {
      throw this.#canSave ? resumable(thrown) : thrown;
    }
    const { uuid } = await readIndex(client, index);
    await this.#forget();
    // A write creates a missing index, so a deletion causes no other error.
    if (uuid === this.#progress.uuid) return this.#progress;
    const text = `${index} was deleted during the import; delete it again, and repeat the command`;
    throw new FatalError(refusedExit, text);
  }

  async #create(): Promise<void> {
    const { client, index } = this.#target;
    const mappings = this.#file.earlyMappings ?? this.#file.mappings;
    const { settings, omitted } = importedSettings(this.#file, mappings);
    if (omitted.length > 0) {
      warn([`omitted settings of the old cluster: ${omitted.join(", ")}`], this.#context);
    }
    const earlier = await loadProgress<Progress>(this.#progressPath);
    const wasRequested = earlier?.digest === this.#file.digest && earlier.uuid === undefined;
    await this.#save({});
    try {
      await client.send(`PUT ${pathOf(index)}`, { settings, mappings });
    } catch (thrown) {
      // The request of an interrupted run can take effect late.
      if (wasRequested && errorText(thrown).includes("resource_already_exists_exception")) {
        await this.#resume((await readIndex(client, index)).uuid);
        return;
      }
      if (thrown instanceof FatalError && thrown.exit === refusedExit) await this.#forget();
      throw thrown;
    }
    await this.#save({ uuid: (await readIndex(client, index)).uuid });
  }

  async #resume(uuid: string): Promise<void> {
    const { index } = this.#target;
    const saved = await loadProgress<Progress>(this.#progressPath);
    const advice = "import under another name, or delete the index first";
    const isOwn = saved?.uuid === undefined ? await this.#isEmpty() : saved.uuid === uuid;
    if (saved === undefined || !isOwn) {
      throw new FatalError(refusedExit, `the index ${index} already exists; ${advice}`);
    }
    if (saved.digest !== this.#file.digest) {
      const problem = `${this.#file.path} has changed since its import into ${index} began`;
      throw new FatalError(refusedExit, `${problem}; ${advice}`);
    }
    this.#context.terminal.err(`resuming the import after ${counted(saved.doneCount, "document")}`);
    await this.#save({ ...saved, uuid });
  }

  async #isEmpty(): Promise<boolean> {
    const { client, index } = this.#target;
    return (await client.call<{ count: number }>(`GET ${pathOf(index)}/_count`)).count === 0;
  }

  /** Only disk format 2 applies a mapping to older documents, and only it has points in time. */
  async #mapsOldDocuments(): Promise<boolean> {
    const { client, index, isQuidditch } = this.#target;
    const id = isQuidditch ? await openPointInTime(client, index) : undefined;
    await closePointInTime(client, id);
    return id !== undefined;
  }

  async #writeDocuments(): Promise<void> {
    const { client, index } = this.#target;
    const lines = new ProgressLines(this.#context);
    let { doneCount, rejectedCount } = this.#progress;
    for await (const batch of batchesOf(this.#file, doneCount)) {
      const rejections = await writeBatch(client, index, batch);
      const listedCount = Math.max(0, listedRejectionsCountMax - rejectedCount);
      warn(rejections.slice(0, listedCount), this.#context);
      doneCount += batch.lineNumbers.length;
      rejectedCount += rejections.length;
      await this.#save({ doneCount, rejectedCount });
      lines.report("import", `importing: ${progressText(doneCount, this.#file.documentsCount)}`);
    }
  }

  /** A failure does not stop the import, because backups are often on read-only disks. */
  async #save(changes: Partial<Progress>): Promise<void> {
    this.#progress = { ...this.#progress, ...changes };
    if (!this.#canSave) return;
    try {
      await saveProgress(this.#progressPath, this.#progress);
    } catch (thrown) {
      this.#canSave = false;
      this.#context.terminal.interruptNote = "delete the index, and repeat the command";
      warn([`this import cannot be resumed: ${errorText(thrown)}`], this.#context);
    }
  }

  async #forget(): Promise<void> {
    await rm(this.#progressPath).catch(() => undefined);
  }
}
