import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";

import {
  contentOf,
  makePlan,
  parsePlan,
  placeDemo,
  portsOf,
  type FolderContent,
  type Ports,
} from "../../../../src/tools/demo/plan.js";

/** Ports of which some are taken; free ones are handed out from 40000 on. */
function portsWith(taken: readonly number[]): Ports {
  let next = 40_000;
  return {
    isFree: (port) => Promise.resolve(!taken.includes(port)),
    anyFree: () => Promise.resolve(next++),
  };
}

const counts = { mode: "raft", masters: 3, nodes: 3 } as const;
const wanted = { ...counts, once: false, tls: false, restartMs: 10_000, directory: "/d/demo" };

describe("the ports of a demo", () => {
  it("are the documented defaults if those are free", async () => {
    const plan = await makePlan(counts, portsWith([]));
    expect(plan.masters).toEqual([
      { id: "m1", raftPort: 9300, grpcPort: 9301, httpPort: 9400 },
      { id: "m2", raftPort: 9310, grpcPort: 9311, httpPort: 9410 },
      { id: "m3", raftPort: 9320, grpcPort: 9321, httpPort: 9420 },
    ]);
    expect(plan.nodes).toEqual([
      { id: "n1", grpcPort: 9303, httpPort: 9200 },
      { id: "n2", grpcPort: 9313, httpPort: 9201 },
      { id: "n3", grpcPort: 9323, httpPort: 9202 },
    ]);
  });

  it("are replaced by free ports where the defaults are in use", async () => {
    const plan = await makePlan(counts, portsWith([9301, 9323, 9202]));
    expect(plan.masters[0]).toEqual({ id: "m1", raftPort: 9300, grpcPort: 40_000, httpPort: 9400 });
    expect(plan.nodes[2]).toEqual({ id: "n3", grpcPort: 40_001, httpPort: 40_002 });
    expect(new Set(portsOf(plan)).size).toBe(15);
  });

  it("are all different even with 7 masters and 9 data nodes", async () => {
    const plan = await makePlan({ ...counts, masters: 7, nodes: 9 }, portsWith([]));
    expect(new Set(portsOf(plan)).size).toBe(7 * 3 + 9 * 2);
  });
});

describe("the folder of a demo", () => {
  const place = (
    folders: Readonly<Record<string, FolderContent>>,
    taken: readonly number[] = [],
  ): ReturnType<typeof placeDemo> =>
    placeDemo(wanted, portsWith(taken), (directory) =>
      Promise.resolve(folders[directory] ?? { kind: "nothing" }),
    );

  it("is the requested directory if that is unused", async () => {
    expect(await place({})).toMatchObject({ directory: "/d/demo", reused: false });
  });

  it("is reused if an earlier demo there had the same mode and numbers of masters and nodes", async () => {
    const plan = await makePlan(counts, portsWith([9300]));
    const placed = await place({ "/d/demo": { kind: "plan", plan } });
    expect(placed).toEqual({ directory: "/d/demo", plan, reused: true });
  });

  it("is not reused if it holds unrelated files, a differently configured demo, or a demo whose ports are busy", async () => {
    const plan = await makePlan(counts, portsWith([]));
    const smaller = await makePlan({ ...counts, masters: 1 }, portsWith([]));
    const other = await makePlan({ ...counts, mode: "kubernetes" }, portsWith([]));
    const fresh = { directory: "/d/demo-2", reused: false };
    expect(await place({ "/d/demo": { kind: "plan", plan: smaller } })).toMatchObject(fresh);
    expect(await place({ "/d/demo": { kind: "plan", plan: other } })).toMatchObject(fresh);
    expect(await place({ "/d/demo": { kind: "foreign" } })).toMatchObject(fresh);
    expect(await place({ "/d/demo": { kind: "plan", plan } }, [9311])).toMatchObject(fresh);
    expect(await place({ "/d/demo": { kind: "plan", plan } }, [9201])).toMatchObject(fresh);
  });

  it("counts as occupied if it holds unrelated files", async () => {
    const directory = mkdtempSync(join(tmpdir(), "quidditch-demo-"));
    onTestFinished(() => {
      rmSync(directory, { recursive: true });
    });
    const file = join(directory, "README.md");
    for (const path of [directory, file])
      expect(await contentOf(path)).toEqual({ kind: "nothing" });
    writeFileSync(file, "");
    for (const path of [directory, file])
      expect(await contentOf(path)).toEqual({ kind: "foreign" });
  });

  it("cannot be chosen if every candidate folder holds unrelated files", async () => {
    const foreign = (): Promise<FolderContent> => Promise.resolve({ kind: "foreign" });
    expect(await placeDemo(wanted, portsWith([]), foreign)).toBeUndefined();
  });
});

describe("the saved configuration of a demo cluster", () => {
  it("is parsed back unchanged", async () => {
    const plan = await makePlan(counts, portsWith([]));
    expect(parsePlan(JSON.parse(JSON.stringify(plan)))).toEqual(plan);
  });

  it.each<[string, unknown]>([
    ["is null", null],
    ["is an array", []],
    ["has no list of nodes", { masters: [] }],
    ["has a master without ports", { masters: [{ id: "m1" }], nodes: [] }],
    ["has a port above 65535", { masters: [], nodes: [{ id: "n1", grpcPort: 70_000 }] }],
    [
      "has a port that is a string",
      { masters: [], nodes: [{ id: "n1", grpcPort: 7, httpPort: "9200" }] },
    ],
    ["has a numeric node ID", { masters: [], nodes: [{ id: 1, grpcPort: 7 }] }],
  ])("is rejected if it %s", (_, value) => {
    expect(parsePlan(value)).toBeUndefined();
  });
});
