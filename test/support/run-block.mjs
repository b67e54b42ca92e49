/**
 * Lets a shell script run a block of commands from a page of the documentation:
 *
 *     node test/support/run-block.mjs PAGE TEXT [FROM=TO]... [-- WITHIN...]
 *
 * Runs the block of PAGE that contains TEXT, with each FROM replaced by TO. WITHIN is a command
 * that starts the shell, such as `docker exec -i m1`. Needs the Node.js version in package.json.
 */
import { runBlock } from "./page-commands.ts";

const [page = "", textInBlock = "", ...rest] = process.argv.slice(2);
const separatorAt = rest.includes("--") ? rest.indexOf("--") : rest.length;
const replaced = Object.fromEntries(
  rest.slice(0, separatorAt).map((pair) => {
    const equalsAt = pair.indexOf("=");
    return [pair.slice(0, equalsAt), pair.slice(equalsAt + 1)];
  }),
);
try {
  const options = { replaced, within: rest.slice(separatorAt + 1), timeoutMs: 900_000 };
  const { stdout, stderr } = await runBlock(page, textInBlock, options);
  process.stdout.write(stdout);
  process.stderr.write(stderr);
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}
