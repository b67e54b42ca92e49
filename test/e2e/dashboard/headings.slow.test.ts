/**
 * The heading of the cluster in every interface: the command `status` with its exit code, the
 * dashboard in a browser, and the metric. They must agree in all combinations of states.
 */
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";

import type { Finding } from "../../../src/common/base/finding.js";
import { systemClock } from "../../../src/common/host/system-clock.js";
import { createHttpServer } from "../../../src/master/api/http/server.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import { indexCreate } from "../../support/state/commands.js";
import { runStatus } from "../../support/cli/run-status.js";
import { AllocationSetup } from "../../support/api/allocation-setup.js";
import { FakeMemberAdmin } from "../../support/api/fake-member-admin.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";
import { healthySelfCheck } from "../../support/api/healthy-self-check.js";
import { noBrowser, openDashboard, startBrowser } from "./browser.js";

let browser: Browser;

beforeAll(async () => {
  if (noBrowser === undefined) browser = await startBrowser();
});

afterAll(async () => {
  if (noBrowser === undefined) await browser.close();
});

interface Scenery {
  readonly harness: GrpcHarness;
  readonly scene: AllocationSetup;
  readonly masters: FakeMemberAdmin;
  /** Findings of the master about itself. */
  readonly own: Finding[];
}

type Change = (scenery: Scenery) => void;
type Heading = "ok" | "attention" | "act now";

interface State {
  readonly name: string;
  readonly change: Change;
  /** The minimum heading for this state. */
  readonly heading: Heading;
}

const nothing: State = { name: "", change: () => undefined, heading: "ok" };

const leaders: readonly State[] = [
  nothing,
  {
    name: "no leader",
    heading: "act now",
    change: ({ harness: { controlPlane }, masters }) => {
      masters.edit(101, { isLeader: false });
      const { leaderView } = controlPlane;
      controlPlane.setLeader({ ...leaderView, nodeId: "", grpcAddress: "", isSelf: false });
    },
  },
];

const copies: readonly State[] = [
  nothing,
  {
    name: "a replicated shard lost a copy",
    heading: "attention",
    change: ({ scene }) => {
      scene.loseNode("n2");
    },
  },
  {
    name: "a shard lost its only copy",
    heading: "act now",
    change: ({ scene }) => {
      scene.createStartedIndex("single", ["n3"]);
      scene.loseNode("n3");
    },
  },
  {
    name: "unassigned replicas",
    heading: "attention",
    change: ({ scene }) => {
      scene.commit(indexCreate("wide", { numberOfReplicas: 5 }));
      scene.assign("wide", 0, "n1");
      scene.start("wide", 0);
    },
  },
];

const certificate: Finding = {
  ...{ kind: "certificate_expires_soon", subjects: ["tls.crt"], severity: "warning" },
  ...{ text: "The certificate tls.crt expires in 2 days", consequences: [], advice: "" },
  commands: ["tls issue master m1"],
};

const others: readonly State[] = [
  nothing,
  {
    name: "expiring certificate",
    heading: "attention",
    change: ({ own }) => {
      own.push(certificate);
    },
  },
  {
    name: "overdue node restart",
    heading: "attention",
    change: ({ scene }) => {
      const words = { owner: "ann", reason: "", replacementId: "", expiresAtMs: 0 };
      scene.commit({ kind: "node.intent", intent: "restart", nodeId: "n1", ...words });
    },
  },
  {
    name: "dangling index; missing master",
    heading: "attention",
    change: ({ harness, scene, masters }) => {
      masters.edit(103, { memberId: 2 ** 48 + 1, lastContactMs: undefined });
      const dangling = [{ indexName: "old", indexUuid: "u", shard: 0 }];
      const { epoch } = harness.controlPlane.leader();
      scene.commit({ kind: "node.dangling", epoch, nodeId: "n1", dangling });
    },
  },
];

const ranks: readonly Heading[] = ["ok", "attention", "act now"];

/** Every pair of states from two different lists is in at least one row. */
const rows = copies.flatMap((copy, row) =>
  others.map((other, column) => {
    // The leader is lost last: only it changes the state.
    const states = [other, copy, leaders[(row + column) % leaders.length] ?? nothing];
    const rank = Math.max(...states.map(({ heading }) => ranks.indexOf(heading)));
    const names = states.map(({ name }) => name).filter((name) => name !== "");
    const name = names.length === 0 ? "none" : names.join("; ");
    return { name, states, heading: ranks[rank] ?? "ok" };
  }),
);

/** Vitest truncates `$name` in a title, but not `%s`. */
const titledRows = rows.map((row) => [row.name, row] as const);

async function arrange(states: readonly State[]): Promise<{ port: number; httpPort: number }> {
  const masters = new FakeMemberAdmin();
  // Only the harness runs a server.
  for (const memberId of [101, 102, 103]) masters.edit(memberId, { grpcAddress: "" });
  masters.edit(103, { lastContactMs: 900 });
  const own: Finding[] = [];
  const harness = new GrpcHarness({
    ...{ memberAdmin: masters, selfCheck: healthySelfCheck(), ownFindings: () => own },
    clock: systemClock,
  });
  const scene = new AllocationSetup(harness.controlPlane);
  scene.registerNodes("n1", "n2", "n3");
  scene.createStartedIndex("logs", ["n1", "n2"]);
  for (const { change } of states) change({ harness, scene, masters, own });
  await harness.start();
  const http = createHttpServer({ host: "127.0.0.1", port: 0 }, harness.deps);
  const httpPort = await http.bind();
  onTestFinished(async () => {
    await http.stop(0);
    await harness.stop();
  });
  return { port: harness.port, httpPort };
}

async function headingOfPage(page: Page): Promise<string> {
  const text = (await page.locator("#health h2").innerText()).replace(/^\S+\s/, "");
  const icon = await page.locator("link[rel=icon]").getAttribute("href");
  const colour = /icon-(\w+)-/.exec(icon ?? "")?.[1] ?? "";
  const title = await page.title();
  const condition = text.split(": ")[1] ?? "OK";
  expect(title.startsWith(`${condition} · `)).toBe(true);
  const colours: Readonly<Record<string, string>> = {
    green: "ok",
    yellow: "attention",
    red: "act now",
  };
  expect(colours[colour]).toBe(text.split(":")[0]?.toLowerCase());
  return text.split(":")[0]?.toLowerCase() ?? "";
}

async function headingOfMetric(httpPort: number): Promise<string> {
  const response = await fetch(`http://127.0.0.1:${String(httpPort)}/metrics`);
  const text = await response.text();
  const countOf = (severity: string): number =>
    Number(new RegExp(`quidditch_master_findings{severity="${severity}"} (\\d+)`).exec(text)?.[1]);
  if (countOf("critical") > 0) return "act now";
  return countOf("warning") > 0 ? "attention" : "ok";
}

it.for(titledRows)(
  "the CLI, metrics and dashboard report the same cluster health (problems: %s)",
  async ([, row], context) => {
    if (noBrowser !== undefined) context.skip(noBrowser);
    const { states, heading } = row;
    const { port, httpPort } = await arrange(states);
    const status = await runStatus(port);
    expect(status.text.split("\n")[0]).toBe(heading);
    expect(status.exit).toBe(heading === "act now" ? 10 : 0);
    // Nothing that needs action follows an `ok`.
    if (heading === "ok") expect(status.text).not.toContain("quidditch-admin");
    expect(await headingOfMetric(httpPort)).toBe(heading);
    const { page } = await openDashboard(browser, httpPort);
    await page.locator("#health h2").waitFor();
    expect(await headingOfPage(page)).toBe(heading);
    await page.close();
  },
);

it("a health alert that names a long setting fits a 320 px screen", async (context) => {
  if (noBrowser !== undefined) context.skip(noBrowser);
  const setting = "cluster.routing.allocation.total_shards_per_node";
  const full: State = {
    name: "a full node",
    heading: "act now",
    change: ({ harness, scene }) => {
      scene.commit({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
      scene.commit({ kind: "cluster.settings", changes: { [setting]: "1" } });
      scene.commit({ kind: "node.unregister", nodeId: "n3" }, indexCreate("books"));
      const { epoch } = harness.controlPlane.leader();
      const { version: expectedShardVersion } = scene.shard("books");
      const indexUuid = harness.controlPlane.state.indices.get("books")?.uuid ?? "";
      const item = { indexName: "books", indexUuid, shard: 0, expectedShardVersion };
      scene.commit({ kind: "shard.noPlace", epoch, items: [{ ...item, hasPlace: false }] });
    },
  };
  const { httpPort } = await arrange([full]);
  const { page } = await openDashboard(browser, httpPort, {
    viewport: { width: 320, height: 700 },
  });
  const headline = await page.locator("#health .headline").innerText();
  expect(headline).toMatch(/holds 1 shard, the maximum\. No copy of index books can be used/);
  expect(headline).not.toContain(setting);
  expect(await page.locator("#health .findings").innerText()).toContain(setting);
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(320);
  await page.close();
});

it("the copy button beside a long CLI command does not wrap at 320 px", async (context) => {
  if (noBrowser !== undefined) context.skip(noBrowser);
  const changes = { "cluster.routing.allocation.enable": "none" };
  const change: Change = ({ scene }) => {
    scene.commit({ kind: "cluster.settings", changes });
  };
  const { httpPort } = await arrange([{ name: "", change, heading: "attention" }]);
  const viewport = { width: 320, height: 700 };
  const { page } = await openDashboard(browser, httpPort, { viewport });
  const button = page.getByRole("button", { name: /settings unset/ });
  const box = await button.boundingBox();
  expect(box?.width).toBeGreaterThan(box?.height ?? Infinity);
  await page.close();
});
