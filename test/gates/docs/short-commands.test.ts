/** Short commands load few modules, because scripts and operators run them often. */
import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, it } from "vitest";

const root = fileURLToPath(new URL("../../..", import.meta.url));
const imports = ["ts-imports", "loaded-modules"].flatMap((name) => [
  "--import",
  `./test/support/${name}.mjs`,
]);

async function loadedBy(program: string, args: readonly string[]): Promise<readonly string[]> {
  const run = promisify(execFile)(process.execPath, [...imports, program, ...args], { cwd: root });
  const { stderr } = await run;
  return JSON.parse(stderr.trimEnd().split("\n").at(-1) ?? "") as string[];
}

it.each([
  ["src/cli/main.ts", "--help", 50],
  // It reads its configuration first, with the help of yaml.
  ["src/master/main.ts", "--version", 50],
])("'%s %s' loads fewer than %i of the project's modules", async (program, words, countMax) => {
  const loaded = await loadedBy(program, words.split(" "));
  const packages = loaded.filter((url) => url.includes("/node_modules/"));
  expect(packages.filter((url) => !url.includes("/node_modules/yaml/"))).toEqual([]);
  expect(loaded).toContainEqual(expect.stringContaining(program));
  expect(loaded.length - packages.length).toBeLessThan(countMax);
});
