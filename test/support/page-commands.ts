/**
 * Runs the fenced `sh` blocks of a documentation page. A block is identified by `part`, a text that
 * no other block of the page contains. The commands run verbatim, except for the replacements that
 * the caller lists, such as host names, ports and folders.
 *
 * test/gates/docs/commands.test.ts checks that a test runs each block. It searches the source for
 * calls of this file's functions, so their `page` and `part` arguments must be literals. Shell
 * scripts use run-block.mjs instead, for example to run a block in a container.
 */
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../..", import.meta.url));

export interface Block {
  /** Path in the repository, such as `docs/members.md`. */
  readonly page: string;
  /** Line number of the first command in the page. */
  readonly line: number;
  readonly text: string;
}

export interface BlockOptions {
  /** Maps texts in the commands to their replacements. A text that does not occur is an error. */
  readonly replaced?: Readonly<Record<string, string>>;
  /** Shell code that runs first, to define functions that imitate programs. */
  readonly before?: string;
  /** Environment variables in addition to PATH, which includes dist/. */
  readonly variables?: Readonly<Record<string, string>>;
  readonly directory?: string;
  /** Command prefix that starts the shell, such as `unshare` with flags. Must forward stdin. */
  readonly within?: readonly string[];
  readonly timeoutMs?: number;
}

export interface BlockOutput {
  readonly stdout: string;
  readonly stderr: string;
}

const timeoutMsDefault = 30_000;
const shell = ["bash", "-eu", "-o", "pipefail"];
const searchPath = [
  join(root, "dist"),
  dirname(process.execPath),
  "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
].join(":");

/** Runs the block that contains `part`. @throws Error with all output if a command fails. */
export async function runBlock(
  page: string,
  part: string,
  options: BlockOptions = {},
): Promise<BlockOutput> {
  return await runShell([blockOf(page, part)], options);
}

/** Runs all blocks of a page in one shell, in their order. @throws Error as {@link runBlock}. */
export async function runPage(page: string, options: BlockOptions = {}): Promise<BlockOutput> {
  return await runShell(blocksOf(page), options);
}

/** Returns the commands of the block that contains `part`, for a test that runs them itself. */
export function blockText(page: string, part: string): string {
  return blockOf(page, part).text;
}

export function blocksOf(page: string): readonly Block[] {
  const text = readFileSync(join(root, page), "utf8");
  // The groups capture the indentation of the opening fence, and the lines between the fences.
  return [...text.matchAll(/^( *)```sh\n(.*?)^ *```$/gms)].map((match) => {
    const [, indent = "", commands = ""] = match;
    const line = text.slice(0, match.index).split("\n").length + 1; // Skips the opening fence.
    return { page, line, text: commands.replaceAll(new RegExp(`^${indent}`, "gm"), "") };
  });
}

/** Returns the block that contains `part`. Throws unless there is exactly one. */
export function blockOf(page: string, part: string): Block {
  const found = blocksOf(page).filter(({ text }) => text.includes(part));
  const [block] = found;
  if (block !== undefined && found.length === 1) return block;
  throw new Error(`${page} has ${String(found.length)} blocks with ${JSON.stringify(part)}, not 1`);
}

async function runShell(blocks: readonly Block[], options: BlockOptions): Promise<BlockOutput> {
  const [firstBlock] = blocks;
  if (firstBlock === undefined) throw new Error("the page has no commands");
  const commands = replaceEach(blocks.map(({ text }) => text).join("\n"), options.replaced ?? {});
  const [program, ...args] = [...(options.within ?? []), ...shell];
  const child = spawn(program ?? "bash", args, {
    cwd: options.directory ?? root,
    env: { PATH: searchPath, ...options.variables },
    // Creates a process group, so that `killGroup` also ends the shell's child processes.
    detached: true,
  });
  let stdout = "";
  let stderr = "";
  child.stdout.on("data", (chunk: Buffer) => (stdout += chunk.toString()));
  child.stderr.on("data", (chunk: Buffer) => (stderr += chunk.toString()));
  // Ignores EPIPE from a shell that exited before it read all commands.
  child.stdin.on("error", () => undefined);
  // The braces make the shell read everything first. Otherwise, a command that reads standard input
  // would consume the following commands.
  child.stdin.end(`{\n${options.before ?? ""}\n${commands}\nexit\n} < /dev/null\n`);
  const killGroup = (): void => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, "SIGKILL");
    } catch {
      // The process group has already ended.
    }
  };
  const timer = setTimeout(killGroup, options.timeoutMs ?? timeoutMsDefault);
  try {
    const code = await new Promise<number | null>((resolve, reject) => {
      child.on("error", reject);
      // Background processes would keep the pipes open, so that `close` would never fire.
      child.on("exit", killGroup);
      child.on("close", resolve);
    });
    if (code === 0) return { stdout, stderr };
    const outcome = code === null ? "did not end in time" : `ended with ${String(code)}`;
    const location = `${firstBlock.page}:${String(firstBlock.line)}`;
    throw new Error(`the commands at ${location} ${outcome}\n${stdout}${stderr}`);
  } finally {
    clearTimeout(timer);
  }
}

function replaceEach(text: string, replacements: Readonly<Record<string, string>>): string {
  const missing = Object.keys(replacements).find((from) => !text.includes(from));
  if (missing !== undefined) throw new Error(`the commands do not say ${JSON.stringify(missing)}`);
  const pairs = Object.entries(replacements);
  return pairs.reduce((result, [from, to]) => result.replaceAll(from, to), text);
}

/**
 * Returns a pattern for each fenced `text` block of a page, which shows the output of a command.
 * Within a line, `...` matches any text. A line with only `...` matches any number of lines.
 */
export function outputPatternsOf(page: string): readonly RegExp[] {
  const text = readFileSync(join(root, page), "utf8");
  return [...text.matchAll(/^```text\n(.*?)\n```$/gms)].map(([, output = ""]) => {
    const lines = output.split("\n").map((line) => {
      const escaped = line.split("...").map((literal) => literal.replace(/[^\w ]/g, "\\$&"));
      return line === "..." ? "[^]*?" : escaped.join(".*"); // [^] also matches a newline.
    });
    return new RegExp(`^${lines.join("\n")}$`, "m");
  });
}
