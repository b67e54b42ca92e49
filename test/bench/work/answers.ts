/**
 * Counts the allocations of long HTTP responses to a repeated request, in a separate server that
 * runs like the daemon of api.ts.
 */
import { fork } from "node:child_process";
import { fileURLToPath } from "node:url";

import { countingFlags, nextMessage, probe } from "./api.js";
import type { WorkCounts } from "./budgets.js";

const program = fileURLToPath(new URL("./answers-server.ts", import.meta.url));
const loader = new URL("../../support/ts-imports.mjs", import.meta.url).href;
const paths = ["/_cluster/state", "/_cluster/health?level=shards", "/_cat/shards", "/_nodes/stats"];
const answersCount = 5;

/** Counts each path. */
export async function countAnswers(): Promise<WorkCounts> {
  const server = fork(program, [], { execArgv: [...countingFlags, "--import", loader] });
  try {
    const { port } = await nextMessage<{ readonly port: number }>(server);
    const ask = async (path: string): Promise<void> => {
      for (let i = 0; i < answersCount; i += 1) {
        const answer = await fetch(`http://127.0.0.1:${String(port)}${path}`);
        await answer.arrayBuffer();
        if (answer.status !== 200) throw new Error(`${path}: ${String(answer.status)}`);
      }
    };
    const counts: Record<string, number> = {};
    for (const path of paths) {
      await ask(path);
      const before = await probe(server);
      await ask(path);
      const after = await probe(server);
      if (after.collections !== before.collections) throw new Error(`${path}: a collection`);
      const bytes = after.allocatedBytes - before.allocatedBytes;
      counts[`GET ${path}: allocated bytes`] = bytes / answersCount;
    }
    return counts;
  } finally {
    server.kill("SIGKILL");
  }
}
