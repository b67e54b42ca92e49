/** Runs each master or node in its own cgroup with a memory limit. Needs root. */
import { existsSync, mkdtempSync, readdirSync, rmdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import type { Lifetime } from "./lifetime.js";

const masterLauncher = fileURLToPath(new URL("../../dist/quidditch-master", import.meta.url));
const isVersion1 = existsSync("/sys/fs/cgroup/memory");
const root = isVersion1 ? "/sys/fs/cgroup/memory" : "/sys/fs/cgroup";

/** Returns a program that runs the launcher. Its first arguments must be `--node-id` and the ID. */
export function limitedProgram(
  lifetime: Lifetime,
  limitMib: number,
  launcher: string = masterLauncher,
): string {
  const directory = mkdtempSync(join(tmpdir(), "quidditch-cgroup-"));
  const prefix = `quidditch-bench-${String(process.pid)}-`;
  const script = `#!/bin/sh -e
group="${root}/${prefix}$2"
mkdir -p "$group"
echo ${String(limitMib * 2 ** 20)} > "$group/${isVersion1 ? "memory.limit_in_bytes" : "memory.max"}"
echo $$ > "$group/cgroup.procs"
unset QUIDDITCH_NODE_MEMORY
exec "${launcher}" "$@"
`;
  writeFileSync(join(directory, "master"), script, { mode: 0o755 });
  lifetime.add({
    close: () => {
      rmSync(directory, { recursive: true, force: true });
      for (const name of readdirSync(root))
        if (name.startsWith(prefix)) rmdirSync(join(root, name));
    },
  });
  return join(directory, "master");
}
