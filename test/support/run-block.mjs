/**
 * Runs a block of commands from a page of the documentation. For scripts, such as one that prepares
 * a machine:
 *
 *     node test/support/run-block.mjs docs/install.md 'apt install' [FROM=TO]... [-- WORD...]
 *
 * Each `FROM=TO` replaces a text in the commands. The words are a command that starts the shell,
 * such as `docker exec -i m1`. Requires the Node version that the project pins.
 */
import { runBlock } from "./page-commands.ts";

const [page = "", part = "", ...rest] = process.argv.slice(2);
const end = rest.includes("--") ? rest.indexOf("--") : rest.length;
const replaced = Object.fromEntries(
  rest.slice(0, end).map((text) => {
    const at = text.indexOf("=");
    return [text.slice(0, at), text.slice(at + 1)];
  }),
);
try {
  const options = { replaced, within: rest.slice(end + 1), timeoutMs: 900_000 };
  const { stdout, stderr } = await runBlock(page, part, options);
  process.stdout.write(stdout);
  process.stderr.write(stderr);
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}
