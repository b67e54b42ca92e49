/**
 * A Go master is replaced as docs/go-master.md says, while its data nodes run on: every document is
 * still found. See test/support/import/old-cluster.ts for the real and the simulated parts. Against
 * the real programs: GO_NODES=FOLDER npm test -- test/e2e/import.slow.test.ts; with RECORD_GO_MASTER=1
 * it also records the Go master's responses again.
 */
import { execFile } from "node:child_process";
import { renameSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterEach, expect, it } from "vitest";

import { startCoordinationNode } from "../support/import/coordination.js";
import { documentCounts, startOldCluster } from "../support/import/old-cluster.js";
import { MasterClient } from "../support/master-client.js";
import { runBlock } from "../support/page-commands.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { adminProgram, eventually } from "../support/processes.js";

const { GO_NODES: goNodes } = globalThis.process.env;
const patienceMs = 60_000;

const ends: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end();
});

interface Report {
  readonly indices: readonly {
    readonly index_name: string;
    readonly outcome: string;
    readonly problem: string;
  }[];
  readonly waiting: readonly string[];
}

it(
  "all documents remain searchable after importing a cluster from the legacy Go master",
  { timeout: 600_000 },
  async () => {
    const cluster = await ProcessCluster.create(goNodes === undefined ? 1 : 3);
    ends.push(() => cluster.close());
    cluster.startAll();
    const old = await startOldCluster(cluster.directory, goNodes);
    ends.push(() => old.close());
    const ours = new MasterClient(cluster.grpcAddress(0));
    ends.push(() => {
      ours.close();
    });
    const leads = async (): Promise<true | undefined> =>
      (await ours.state()).cluster_uuid !== "" || undefined;
    await eventually("our masters lead", leads, patienceMs);
    const from = { "go-master:9301": old.master };
    const admin = `command quidditch-admin "$@" --endpoint ${ours.address}`;
    const before = `quidditch-admin() { ${admin}; }`;
    const importNow = async (): Promise<Report> => {
      const args = ["import", "--from", old.master, "--endpoint", ours.address, "--json"];
      const { stdout } = await promisify(execFile)(adminProgram, args).catch(
        (failed: unknown) => failed as { stdout: string },
      );
      return JSON.parse(stdout) as Report;
    };
    const outcomes = ({ indices }: Report): Record<string, string> =>
      Object.fromEntries(indices.map((index) => [index.index_name, index.outcome]));

    // One data node is down, so shards without another copy wait for it.
    const table = (await old.state()).routing_table?.indices ?? {};
    const away = table["Old"]?.shards[0]?.allocation?.node_id ?? "";
    await old.kill(away);
    const planned = runBlock("docs/go-master.md", "--dry-run", {
      replaced: from,
      before,
      timeoutMs: patienceMs,
    });
    await expect(planned).rejects.toThrow(/cannot import 2 of 5 indices[^]*must be lowercase/);
    expect((await ours.state()).indices).toEqual([]);
    const first = await importNow();
    expect(outcomes(first)).toEqual({
      Old: "refused",
      again: "taken",
      books: "taken",
      copies: "refused",
      films: "taken",
    });
    expect(first.indices.find((one) => one.index_name === "copies")?.problem).toContain(
      `these nodes: ${away}`,
    );

    // The node returns with one index renamed, and another index was created meanwhile.
    renameSync(join(old.folderOf(away), "Old"), join(old.folderOf(away), "old"));
    old.start(away);
    await old.createLateIndex();
    // The node serves some calls earlier than others, so the command is repeated, as it advises.
    const isDone = async (): Promise<Report | undefined> => {
      const report = await importNow();
      const refused = report.indices.filter((one) => one.outcome === "refused");
      return refused.length === 1 && report.waiting.length === 0 ? report : undefined;
    };
    const second = outcomes(await eventually("all but one are taken over", isDone, patienceMs));
    expect(Object.keys(second).sort()).toEqual([
      "Old",
      "again",
      "books",
      "copies",
      "films",
      "late",
    ]);
    expect(second).toMatchObject({ Old: "refused", again: "here", books: "here", films: "here" });
    const adopt = { before, timeoutMs: patienceMs, replaced: { books: "old" } };
    await eventually("the renamed index is here", () =>
      runBlock("docs/go-master.md", "index adopt", adopt),
    );

    // All importable data is present, so the output only names the next step.
    const two = `quidditch-admin() { ${admin} --index books --index films; }`;
    const done = { replaced: from, before: two, timeoutMs: patienceMs };
    const { stdout, stderr } = await runBlock("docs/go-master.md", "--from go-master:9301\n", done);
    expect(stdout).toMatch(/^books +3 +\S+ +exists$/m);
    expect(stderr).toContain(
      "imported 0 indices (2 already existed). Now connect the coordination nodes",
    );

    const { port } = await keep(startCoordinationNode(cluster.directory, goNodes, ours.address));
    await old.stopMaster();
    const counted = async (name: string): Promise<number> => {
      const replaced = { "coordination-1:9200": `127.0.0.1:${String(port)}`, books: name };
      const { stdout } = await runBlock("docs/go-master.md", "match_all", {
        replaced,
        timeoutMs: patienceMs,
      });
      const { hits } = JSON.parse(stdout) as { hits: { total: { value: number } } };
      return hits.total.value;
    };
    for (const [name, count] of Object.entries({ ...documentCounts, old: 1, late: 1 })) {
      const isWhole = async (): Promise<true | undefined> =>
        (await counted(name)) === count || undefined;
      await eventually(`all documents of ${name} are found`, isWhole, patienceMs);
    }
  },
);

async function keep<T extends { close(): Promise<void> }>(started: Promise<T>): Promise<T> {
  const one = await started;
  ends.push(() => one.close());
  return one;
}
