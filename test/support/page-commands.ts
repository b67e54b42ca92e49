/**
 * Runs the commands that a page of the documentation prints, word for word: its fenced `sh` blocks.
 * A block is named by a text that no other block of the page has. Only what the caller lists is
 * replaced: host names, ports and folders that are other ones in a test.
 *
 * test/unit/docs/commands.test.ts fails for a block that nothing runs. It finds these calls by their
 * names and their first two arguments, which therefore have to be literals. Scripts that run blocks
 * elsewhere, as in a container, call run-block.mjs.
 */
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../..", import.meta.url));

/** A fenced `sh` block. */
export interface Block {
  /** As in `docs/members.md`. */
  readonly page: string;
  /** Of its first command. */
  readonly line: number;
  readonly text: string;
}

/** How the commands of a page run. */
export interface BlockRun {
  /** Texts of the page, and what stands in their place; each must occur. */
  readonly replaced?: Readonly<Record<string, string>>;
  /** Shell code that runs before, for functions that stand for programs; it replaces nothing. */
  readonly before?: string;
  /** Besides PATH, which has the programs of dist/. */
  readonly variables?: Readonly<Record<string, string>>;
  readonly directory?: string;
  /** Words before the shell, as `unshare` and its flags; the shell reads from standard input. */
  readonly within?: readonly string[];
  readonly timeoutMs?: number;
}

/** What the commands printed. */
export interface BlockOutput {
  readonly stdout: string;
  readonly stderr: string;
}

const timeoutMsDefault = 30_000;
const shell = ["bash", "-eu", "-o", "pipefail"];
const programs = [
  join(root, "dist"),
  dirname(process.execPath),
  "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
].join(":");

/** Runs one block. @throws Error with all output when a command of it fails. */
export async function runBlock(
  page: string,
  part: string,
  how: BlockRun = {},
): Promise<BlockOutput> {
  return await runShell([blockOf(page, part)], how);
}

/** Runs all blocks of a page in one shell, in their order. @throws Error as {@link runBlock}. */
export async function runPage(page: string, how: BlockRun = {}): Promise<BlockOutput> {
  return await runShell(blocksOf(page), how);
}

/** The text of one block, for a test that has to run it in its own way. */
export function blockText(page: string, part: string): string {
  return blockOf(page, part).text;
}

/** The blocks of a page. */
export function blocksOf(page: string): readonly Block[] {
  const text = readFileSync(join(root, page), "utf8");
  return [...text.matchAll(/^( *)```sh\n(.*?)^ *```$/gms)].map((match) => {
    const [, indent = "", commands = ""] = match;
    const line = text.slice(0, match.index).split("\n").length + 1;
    return { page, line, text: commands.replaceAll(new RegExp(`^${indent}`, "gm"), "") };
  });
}

/** The only block with a text. */
export function blockOf(page: string, part: string): Block {
  const found = blocksOf(page).filter(({ text }) => text.includes(part));
  const [block] = found;
  if (block !== undefined && found.length === 1) return block;
  throw new Error(`${page} has ${String(found.length)} blocks with ${JSON.stringify(part)}, not 1`);
}

async function runShell(blocks: readonly Block[], how: BlockRun): Promise<BlockOutput> {
  const [first] = blocks;
  if (first === undefined) throw new Error("the page has no commands");
  const commands = replacedIn(blocks.map(({ text }) => text).join("\n"), how.replaced ?? {});
  const [program, ...args] = [...(how.within ?? []), ...shell];
  const child = spawn(program ?? "bash", args, {
    cwd: how.directory ?? root,
    env: { PATH: programs, ...how.variables },
    // A group of its own, so that nothing which the commands started outlives them.
    detached: true,
  });
  let [stdout, stderr] = ["", ""];
  child.stdout.on("data", (chunk: Buffer) => (stdout += chunk.toString()));
  child.stderr.on("data", (chunk: Buffer) => (stderr += chunk.toString()));
  // A shell that failed early reads no more.
  child.stdin.on("error", () => undefined);
  // Read whole before anything runs: a command that reads standard input would take the next ones.
  child.stdin.end(`{\n${how.before ?? ""}\n${commands}\nexit\n} < /dev/null\n`);
  const endGroup = (): void => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, "SIGKILL");
    } catch {
      // Nothing of it is left.
    }
  };
  const timer = setTimeout(endGroup, how.timeoutMs ?? timeoutMsDefault);
  try {
    const code = await new Promise<number | null>((resolve, reject) => {
      child.on("error", reject);
      // What was left in the background holds the pipes open.
      child.on("exit", endGroup);
      child.on("close", resolve);
    });
    if (code === 0) return { stdout, stderr };
    const end = code === null ? "did not end in time" : `ended with ${String(code)}`;
    const place = `${first.page}:${String(first.line)}`;
    throw new Error(`the commands at ${place} ${end}\n${stdout}${stderr}`);
  } finally {
    clearTimeout(timer);
  }
}

function replacedIn(text: string, replaced: Readonly<Record<string, string>>): string {
  const missing = Object.keys(replaced).find((from) => !text.includes(from));
  if (missing !== undefined) throw new Error(`the commands do not say ${JSON.stringify(missing)}`);
  return Object.entries(replaced).reduce((now, [from, to]) => now.replaceAll(from, to), text);
}

/**
 * Returns a pattern for each fenced `text` block of a page, which shows the output of a command.
 * `...` stands for any text in a line. Alone in a line, it stands for any lines.
 */
export function outputsOf(page: string): readonly RegExp[] {
  const text = readFileSync(join(root, page), "utf8");
  return [...text.matchAll(/^```text\n(.*?)\n```$/gms)].map(([, output = ""]) => {
    const lines = output.split("\n").map((line) => {
      const parts = line.split("...").map((part) => part.replace(/[^\w ]/g, "\\$&"));
      return line === "..." ? "[^]*?" : parts.join(".*");
    });
    return new RegExp(`^${lines.join("\n")}$`, "m");
  });
}
