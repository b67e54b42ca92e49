/**
 * A program that imitates all readers of a cluster: the dashboard's live views, elasticvue,
 * cerebro, Prometheus and its exporter, the lists of `quidditch-admin`, and a script that reads
 * everything repeatedly. It throws the answers away and counts them.
 */
import { Agent, request } from "node:http";
import { setTimeout as pause } from "node:timers/promises";

import { assertDefined } from "../../../src/common/base/assert.js";
import { MasterClient } from "../../../src/cli/connection/master-client.js";
import { systemClock } from "../../../src/common/host/system-clock.js";

/** Responses for one kind of user since the previous report. */
export interface Served {
  readonly answersCount: number;
  readonly bytes: number;
  readonly longestMs: number;
  /** Answers other than 200. */
  readonly refusals: readonly string[];
}

/** A tool sends the requests of one refresh together. A user pauses between refreshes. */
interface Tool {
  readonly usersCount: number;
  readonly pauseMs: number;
  readonly looks: readonly (readonly string[])[];
}

const json = { accept: "application/json" };
const indexColumns = "index,health,status,uuid,pri,rep,docs.count,store.size,sc,cd";
const nodeColumns = "id,ip,name,node.role,master,heap.percent,disk.total,disk.used_percent,cpu";
const shardColumns = "index,shard,prirep,state,node,docs,store,ip,node,unassigned.reason";

const tools: Readonly<Record<string, Tool>> = {
  "dashboard: lists": {
    usersCount: 5,
    pauseMs: 3_000,
    looks: [
      ["map", "moves"],
      ["nodes?order=trouble&from=0", "nodes?find=n1&order=disk&from=15"],
      ["node?node=n007&from=0", "timeline?node=n007&from=0"],
      ["indices?from=0", "indices?find=9&from=30"],
      [
        "index?index=index-7",
        "shards?index=index-7&order=trouble&from=0",
        "fields?index=index-7",
        "timeline?index=index-7&from=0",
      ],
      ["unassigned", "moves", "explanation?index=nowhere&shard=0"],
      ["timeline?from=0", "timeline?find=index-7&from=0"],
      ["settings", "deleted", "latency"],
    ].map((routes) => routes.map((route) => `/_dashboard/${route}`)),
  },
  elasticvue: {
    usersCount: 2,
    pauseMs: 1_000,
    looks: [
      ["/", "/_cluster/health", "/_cluster/stats"],
      ["/_cat/indices?h=index&health=yellow", "/_cat/indices?h=index&health=red"],
      [`/_cat/nodes?h=${nodeColumns}&full_id=true`, "/_nodes"],
      [`/_cat/indices/?h=${indexColumns}&bytes=b`],
      ["/_cat/indices?h=index", `/_cat/shards/?h=${shardColumns}`, "/_cat/nodes?h=name"],
    ],
  },
  cerebro: {
    usersCount: 1,
    pauseMs: 5_000,
    looks: [
      [
        ...["/_cluster/state/master_node,routing_table,blocks", "/_cluster/settings", "/_aliases"],
        ...["/_nodes/stats/jvm,fs,os,process?human=true", "/_cluster/health"],
        ...["/_stats/docs,store?ignore_unavailable=true", "/_nodes/_all/os,jvm?human=true"],
      ],
    ],
  },
  "exporter, Prometheus": {
    usersCount: 1,
    pauseMs: 5_000,
    looks: [
      [
        ...["/", "/_cluster/health", "/_nodes/stats", "/_cat/shards?format=json", "/_alias"],
        ...["/_all/_stats?ignore_unavailable=true", "/_all/_settings", "/_all/_mappings"],
        "/_cluster/settings?include_defaults=true",
      ],
      ["/metrics"],
    ],
  },
  script: {
    usersCount: 1,
    pauseMs: 0,
    looks: [
      ...[["/_cluster/state"], ["/_cat/shards?v"], ["/_cat/allocation?v"], ["/_cat/indices?v"]],
      ...[["/_cluster/health?level=shards"], ["/_cluster/allocation/explain"]],
    ],
  },
};

const beginGapMs = 150;
const agent = new Agent({ keepAlive: true });
let isRunning = false;
const running: Promise<void>[] = [];
const counts = new Map<string, { -readonly [K in keyof Served]: Served[K] }>();

function get(url: string): Promise<{ readonly status: number; readonly body: Buffer[] }> {
  return new Promise((resolve, reject) => {
    const sent = request(url, { agent, headers: json }, (response) => {
      const body: Buffer[] = [];
      response.on("data", (chunk: Buffer) => body.push(chunk));
      response.on("error", reject);
      response.on("end", () => {
        resolve({ status: response.statusCode ?? 0, body });
      });
    });
    sent.on("error", reject);
    sent.end();
  });
}

async function look(tool: string, url: string): Promise<Buffer[]> {
  const beganMs = performance.now();
  const { status, body } = await get(url).catch((thrown: unknown) => {
    return { status: 0, body: [Buffer.from(String(thrown))] };
  });
  const bytes = body.reduce((sum, { length }) => sum + length, 0);
  const refusals = status === 200 ? [] : [`${String(status)} ${url}: ${String(body[0])}`];
  note(tool, { answersCount: 1, bytes, longestMs: performance.now() - beganMs, refusals });
  return body;
}

function note(tool: string, { answersCount, bytes, longestMs, refusals }: Served): void {
  const known = counts.get(tool) ?? { answersCount: 0, bytes: 0, longestMs: 0, refusals: [] };
  counts.set(tool, {
    answersCount: known.answersCount + answersCount,
    bytes: known.bytes + bytes,
    longestMs: Math.max(known.longestMs, longestMs),
    refusals: [...known.refusals, ...refusals],
  });
}

/** Each user starts with another refresh, so that short rounds include all of them. */
async function use(
  name: string,
  { looks, pauseMs, usersCount }: Tool,
  url: string,
  user: number,
): Promise<void> {
  const first = Math.floor((user * looks.length) / usersCount);
  for (let turn = first; isRunning; turn += 1) {
    const paths = assertDefined(looks[turn % looks.length], "a tool looks at something");
    await Promise.all(paths.map((path) => look(name, `${url}${path}`)));
    await pause(pauseMs);
  }
}

/** The dashboard's live view: each request waits for a change from the previous response's tag. */
async function follow(url: string): Promise<void> {
  let tag = "";
  while (isRunning) {
    const path = `/_dashboard/overview?after=${encodeURIComponent(tag)}`;
    const body = await look("dashboard: live", `${url}${path}`);
    // A rejected request is counted, and has no tag.
    tag = /"tag":"([^"]*)"/.exec(Buffer.concat(body).toString())?.[1] ?? "";
  }
}

/** `status`, `node list`, `index list`, `shard recoveries`, `shard moves` and `shard explain`. */
async function administrate(address: string): Promise<void> {
  const client = new MasterClient([address], systemClock);
  const budgetMs = 10_000;
  const page = { page_size: 1_000 };
  const lists = [
    () => client.read("ListMembers", {}, budgetMs),
    () => client.read("ListDataNodes", page, budgetMs),
    () => client.read("ListIndices", page, budgetMs),
    () => client.read("ListRecoveries", {}, budgetMs),
    () => client.read("ListMoves", page, budgetMs),
    () => client.read("ExplainShard", { index_name: "index-7", nodes_max: 5 }, budgetMs),
    () => client.read("ExplainShard", { nodes_max: 5 }, budgetMs),
  ];
  for (let turn = 0; isRunning; turn += 1) {
    const beganMs = performance.now();
    const refusals = await assertDefined(lists[turn % lists.length], "there are lists")().then(
      () => [],
      (thrown: unknown) => [String(thrown)],
    );
    const longestMs = performance.now() - beganMs;
    note("quidditch-admin", { answersCount: 1, bytes: 0, longestMs, refusals });
    await pause(500);
  }
  client.close();
}

/** Starts the users one after the other, so that their requests are not synchronized. */
async function begin(httpUrl: string, grpcAddress: string): Promise<void> {
  isRunning = true;
  const users = [() => administrate(grpcAddress)];
  for (const [name, tool] of Object.entries(tools)) {
    for (let i = 0; i < tool.usersCount; i += 1) {
      users.push(() => use(name, tool, httpUrl, i));
      if (name === "dashboard: lists") users.push(() => follow(httpUrl));
    }
  }
  for (const user of users) {
    running.push(user());
    await pause(beginGapMs);
  }
  counts.clear();
}

async function end(): Promise<Readonly<Record<string, Served>>> {
  isRunning = false;
  await Promise.all(running.splice(0));
  return Object.fromEntries(counts);
}

const [, , httpUrl = "", grpcAddress = ""] = process.argv;
process.on("message", (order: "begin" | "end") => {
  const done = order === "begin" ? begin(httpUrl, grpcAddress) : end();
  done.then(
    (served) => process.send?.(served ?? "all have begun"),
    (thrown: unknown) => {
      throw thrown;
    },
  );
});
