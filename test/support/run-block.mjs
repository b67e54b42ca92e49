/**
 * Lets a shell script run a block of commands from a page of the documentation:
 *
 *     node test/support/run-block.mjs docs/install.md 'apt install' [FROM=TO]... [-- WORD...]
 *
 * Runs the block that contains the second argument, with each FROM replaced by TO. `WORD...` is a
 * command that starts the shell, such as `docker exec -i m1`. Needs the pinned Node version.
 */
import { runBlock } from "./page-commands.ts";

const [page = "", part = "", ...rest] = process.argv.slice(2);
const separatorAt = rest.includes("--") ? rest.indexOf("--") : rest.length;
const replaced = Object.fromEntries(
  rest.slice(0, separatorAt).map((text) => {
    const at = text.indexOf("=");
    return [text.slice(0, at), text.slice(at + 1)];
  }),
);
try {
  const options = { replaced, within: rest.slice(separatorAt + 1), timeoutMs: 900_000 };
  const { stdout, stderr } = await runBlock(page, part, options);
  process.stdout.write(stdout);
  process.stderr.write(stderr);
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}
