/** Measures for how long writes stop after `kill -9` of a node with a primary. */
import { assert, assertDefined } from "../../../src/common/base/assert.js";
import { callHttp } from "../ready/http-calls.js";
import { documentText } from "./corpus.js";
import { createIndex, patienceMs, type System, untilGreen, untilIdle, urlOf } from "./systems.js";

/** Enough documents to reach all shards. */
const body = Buffer.from(
  Array.from({ length: 30 }, (_, at) => `{"index":{"_id":"${at}"}}\n${documentText(at)}\n`).join(
    "",
  ),
);

/**
 * Returns the time from the signal until all shards have acknowledged a write. The killed node is
 * never OpenSearch's elected cluster manager, so neither system needs an election. Nodes that an
 * earlier call has killed are restarted first.
 */
export async function outageMs(system: System): Promise<number> {
  for (const { process } of system.nodes) if (!process.isRunning) process.start();
  await untilGreen(system);
  // A restarted node has primaries only in a new index.
  const index = `outage-${Date.now()}`;
  await createIndex(system, index);
  const list = async (path: string): Promise<Readonly<Record<string, string>>[]> =>
    JSON.parse(await callHttp("GET", `${urlOf(system)}/_cat/${path}?format=json`)) as [];
  const [manager] = await list("master");
  const primary = (await list(`shards/${index}`)).find(
    ({ prirep, node }) => prirep === "p" && node !== manager?.["node"],
  );
  const at = system.nodes.findIndex(({ process }) => process.name === primary?.["node"]);
  const victim = assertDefined(system.nodes[at], "a node has a primary").process;
  const isWritten = async (): Promise<boolean> => {
    const text = await callHttp("POST", `${urlOf(system, at + 1)}/${index}/_bulk`, body);
    return !(JSON.parse(text) as { errors: boolean }).errors;
  };
  assert(await isWritten(), "the new index accepts writes");
  await untilIdle(system);
  const startMs = performance.now();
  await victim.kill();
  while (!(await isWritten().catch(() => false))) {
    assert(performance.now() - startMs < patienceMs, "writes continue after the loss of a node");
  }
  return performance.now() - startMs;
}
