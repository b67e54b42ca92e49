/**
 * Stubs that only record their arguments, for tests of documented commands. They replace programs
 * that are too slow, or need another machine or a cluster.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/**
 * The stub appends its name and arguments to the file `$CALLS`, separated by tabs. It reads its
 * input, so that the previous command of a pipeline does not die of SIGPIPE. It prints a resource
 * name, because some documented commands use the output of `kubectl get -o name`.
 */
const stubScript = `#!/bin/sh
cat > /dev/null
{ printf '%s' "\${0##*/}"; printf '\\t%s' "$@"; echo; } >> "$CALLS"
echo quidditchindex/books
`;

/** Runs `action` with `programs` replaced by stubs. Returns the argv of each call of a stub. */
export async function recordCalls(
  programs: readonly string[],
  action: (env: Readonly<Record<string, string>>) => Promise<unknown>,
): Promise<readonly (readonly string[])[]> {
  const folder = mkdtempSync(join(tmpdir(), "quidditch-stand-ins-"));
  try {
    for (const name of programs) writeFileSync(join(folder, name), stubScript, { mode: 0o755 });
    const callsFile = join(folder, "calls");
    await action({ PATH: `${folder}:/usr/bin:/bin`, CALLS: callsFile });
    const text = existsSync(callsFile) ? readFileSync(callsFile, "utf8").trimEnd() : "";
    return text.split("\n").map((line) => line.split("\t"));
  } finally {
    rmSync(folder, { recursive: true });
  }
}
