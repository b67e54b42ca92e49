/** Marks a data directory with its format and engine, and refuses that of any other program. */
import { join } from "node:path";

import { exitCode, FatalError } from "../../common/base/errors.js";
import { type NodeFiles, readJsonFile, writeJsonFile } from "./files.js";

const markFile = "data-node.json";
const format = 1;
/** Names that a new file system, or a start that was interrupted, leaves in a new directory. */
const harmlessNames: readonly string[] = ["lost+found", "lock", `${markFile}.tmp`];

/**
 * Writes nothing.
 *
 * @throws FatalError unless the directory is missing, empty, or marked for this engine.
 */
export async function checkDataDirectory(
  files: NodeFiles,
  path: string,
  engine: string,
  formatMax = 1,
): Promise<void> {
  // Creating the directory reports a path that cannot be used.
  const names = await files.list(path).catch((): readonly string[] => []);
  const [other] = names.filter((name) => !harmlessNames.includes(name));
  if (other === undefined) return;
  if (!names.includes(markFile)) {
    throw refusal(path, `it contains ${other} of another program; choose an empty directory`);
  }
  const mark = await readJsonFile(files, join(path, markFile)).catch(() => undefined);
  const found = (mark ?? {}) as { readonly format?: unknown; readonly engine?: unknown };
  if (typeof found.format !== "number" || typeof found.engine !== "string") {
    const content = JSON.stringify({ format, engine });
    throw refusal(path, `${markFile} is damaged; if this program wrote it, restore ${content}`);
  }
  if (found.format >= format && found.format <= formatMax && found.engine === engine) return;
  const text =
    `it has format ${found.format} and the engine ${found.engine}, but this program needs ` +
    `${formatMax} and ${engine}; start the program that wrote it, or choose an empty directory`;
  throw refusal(path, text);
}

/** Must precede all other files. */
export async function markDataDirectory(
  files: NodeFiles,
  path: string,
  engine: string,
): Promise<void> {
  const markPath = join(path, markFile);
  if ((await files.sizeBytes(markPath)) !== undefined) return;
  await writeJsonFile(files, markPath, { format, engine });
}

/** Returns the newest disk format that the stores in a checked directory can have. */
export async function markedFormat(files: NodeFiles, path: string): Promise<number> {
  // A killed process can leave a mark that is not durable yet.
  await files.syncDirectory(path);
  const mark = (await readJsonFile(files, join(path, markFile))) as
    { readonly format: number } | undefined;
  return mark?.format ?? format;
}

/** From then on, a program that knows only older formats refuses the directory. */
export function markFormat(
  files: NodeFiles,
  path: string,
  mark: { format: number; engine: string },
): Promise<void> {
  return writeJsonFile(files, join(path, markFile), mark);
}

function refusal(path: string, why: string): FatalError {
  return new FatalError(exitCode.dataRefused, `cannot use the data directory ${path}: ${why}`, {
    path,
  });
}
