/** The commands of docs/ship-logs.md. programs/rsyslog-stream.long.test.ts runs those for rsyslog. */
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";

import { runAdminInProcess } from "../support/cli/admin-in-process.js";
import { NodeCluster, send } from "../support/node/node-cluster.js";
import { type BlockOptions, outputPatternsOf, runBlock } from "../support/page-commands.js";
import { eventually } from "../support/processes.js";

const patienceMs = 120_000;
let cluster: NodeCluster;

beforeAll(async () => {
  cluster = await NodeCluster.start(1, 2);
}, patienceMs);

afterAll(() => cluster.close());

function replacing(replaced: Record<string, string>): BlockOptions {
  const variables = { QUIDDITCH_ADMIN_ENDPOINT: cluster.masters.grpcAddress(0) };
  return { replaced, variables, timeoutMs: patienceMs };
}

async function admin(line: string): Promise<void> {
  const endpoint = ["--endpoint", cluster.masters.grpcAddress(0)];
  const { code, stderr } = await runAdminInProcess(...endpoint, ...line.split(" "));
  expect(code, `${line}\n${stderr}`).toBe(0);
}

it(
  "a shipped line is in a stream with a policy, and a snapshot restores it",
  async () => {
    const folder = join(cluster.masters.directory, "repositories");
    const repository = replacing({ "/mnt/quidditch-snapshots": folder });
    const node = replacing({ "localhost:9200": cluster.node().url });
    const [sent = expect.fail(), checked = expect.fail()] = outputPatternsOf("docs/ship-logs.md");

    await runBlock("docs/ship-logs.md", "stream create", repository);
    expect((await runBlock("docs/ship-logs.md", "_bulk", node)).stdout).toMatch(sent);
    const showsResult = async (): Promise<true> => {
      const { stdout } = await runBlock("docs/ship-logs.md", "_search", node);
      expect(stdout, stdout).toMatch(checked);
      return true;
    };
    await eventually("the commands print the documented output", showsResult, patienceMs);

    // The policy would upload the line only after up to a minute.
    await admin("snapshot create --policy backups");
    await admin("snapshot restore .ds-logs-000001 --at latest --as restored");
    const { body } = await send(cluster.node(), "GET /restored/_count?q=message:payment");
    expect(body).toMatchObject({ count: 1 });
  },
  3 * patienceMs,
);
