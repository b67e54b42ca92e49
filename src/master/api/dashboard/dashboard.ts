/** Holds the caches of the dashboard, checks the parameters of its routes, and collects their data. */
import { Cache } from "../../../common/base/cache.js";
import { MasterError } from "../../../common/base/errors.js";
import type { Steps } from "../../../common/base/steps.js";
import type { ClusterState, IndexRecord } from "../../../common/model/model.js";
import { indexNotFound } from "../operations/convert.js";
import { choiceOf, type Query } from "../../../common/rest/parameters.js";
import type { HttpDeps } from "../rest/route.js";
import { Slicer } from "../slicer.js";
import { deletedIndexPage, settingPage } from "./changes.js";
import { DashboardStats } from "./dashboard-stats.js";
import { dataNodeRows, orderedNodes } from "./data-nodes.js";
import { explanationOf, fieldPage, indexDetails } from "./index-details.js";
import { LatencySamples } from "./latency.js";
import {
  cachedResponsesCountMax,
  filterTextLengthMax,
  gridShardsCount,
  leaderLoadPercentMax,
  reasonsExplainedMax,
  reasonsListedMax,
  responseTtlMs,
  rowsSkippedMax,
} from "./limits.js";
import { historyPage, indexPage, movePage, shardGrid, unassignedGroups } from "./lists.js";
import { nodeDetails } from "./node-details.js";
import { OverviewFeed } from "./overview.js";
import { PageFiles } from "../../../common/rest/page-files.js";
import { type ListSelection, pageOf, type Rows } from "./paging.js";
import { type DataNodeRow, timelineKinds, type UnassignedGroup } from "./responses.js";
import { streamPage } from "./streams.js";
import { timelinePage } from "./timeline.js";
import { type CopiesByNode, countCopies, zoneMap } from "./zone-map.js";
import { searchPageOf } from "./search-page.js";

export class Dashboard {
  readonly deps: HttpDeps;
  readonly files: PageFiles = new PageFiles("dashboard");
  readonly overview: OverviewFeed;
  readonly responses: Cache<string>;
  readonly #stats: DashboardStats;
  readonly #samples: LatencySamples;
  /** Counting scans all copies, so a large cluster repeats it less often. */
  readonly #copies: Cache<CopiesByNode>;

  constructor(deps: HttpDeps) {
    const { clock } = deps;
    this.deps = deps;
    this.#stats = new DashboardStats(deps);
    this.overview = new OverviewFeed(deps, this.#stats);
    this.#samples = new LatencySamples(deps);
    this.#samples.start();
    this.responses = new Cache(clock, { ttlMs: responseTtlMs, countMax: cachedResponsesCountMax });
    this.#copies = new Cache(clock, { ttlMs: 0, loadPercentMax: leaderLoadPercentMax });
  }

  close(): void {
    for (const part of [this.#stats, this.overview, this.#samples]) part.close();
  }

  async map(): Promise<object> {
    const reports = await this.#stats.nodeReports();
    const copies = await this.#copies.get("", () => this.#runSliced(countCopies(this.#state)));
    return this.#runSliced(zoneMap(this.#state, reports, copies));
  }

  async nodes(query: Query): Promise<Rows<DataNodeRow>> {
    const { from, find } = selectionOf(query);
    const order = choiceOf(query, "order", ["trouble", "disk", "shards", "name"]) ?? "trouble";
    const reports = await this.#stats.nodeReports();
    const all = await this.#runSliced(dataNodeRows(this.#state, reports));
    const rows = all.filter(({ nodeId, address, tier, zone }) =>
      `${nodeId} ${address} ${tier} ${zone}`.includes(find),
    );
    return pageOf(await this.#runSliced(orderedNodes(rows, order)), from, (row) => row);
  }

  async node(query: Query): Promise<object> {
    const selection = { from: selectionOf(query).from, nodeId: query["node"] ?? "" };
    const [reports, known, findings] = await Promise.all([
      this.#stats.nodeReports(),
      this.#stats.shardStats(),
      this.overview.findingsAbout("node", selection.nodeId),
    ]);
    return {
      ...(await this.#runSliced(nodeDetails(this.#state, selection, reports, known))),
      findings,
    };
  }

  async indices(query: Query): Promise<object> {
    const known = await this.#stats.shardStats();
    return this.#runSliced(indexPage(this.#state, selectionOf(query), known));
  }

  async index({ index: name = "" }: Query): Promise<object> {
    const [known, findings] = await Promise.all([
      this.#stats.shardStats(),
      this.overview.findingsAbout("index", name),
    ]);
    return {
      ...indexDetails(this.#index(name), known),
      findings,
      searchPage: searchPageOf(this.#state),
    };
  }

  async streams(query: Query): Promise<object> {
    const known = await this.#stats.shardStats();
    const page = await this.#runSliced(streamPage(this.#state, selectionOf(query), known));
    const names = page.rows.flatMap(({ leadingNames }) => leadingNames);
    const { plans, problem } = await this.#stats.plans(names);
    const rows = page.rows.map(({ leadingNames, ...row }) => ({
      ...row,
      plans: plans.filter(({ indexName }) => leadingNames.includes(indexName)),
    }));
    return { ...page, rows, problem, searchPage: searchPageOf(this.#state) };
  }

  lifecycle({ index: name = "" }: Query): Promise<object> {
    return this.#stats.plans([this.#index(name).name]);
  }

  fields(query: Query): Promise<object> {
    return this.#runSliced(fieldPage(this.#index(query["index"] ?? ""), selectionOf(query)));
  }

  async shards(query: Query): Promise<object> {
    const { from } = selectionOf(query);
    const isWorstFirst = query["order"] === "trouble";
    const known = await this.#stats.shardStats();
    const { index: selected = "" } = query;
    // Without a selected index, shows the one with the worst health.
    const worst = indexPage(this.#state, { from: 0, find: "" }, known);
    const name = selected === "" ? (await this.#runSliced(worst)).rows[0]?.name : selected;
    if (name === undefined)
      return { indexName: "", from, size: gridShardsCount, count: 0, rows: [] };
    return shardGrid(this.#index(name), { from, isWorstFirst }, known);
  }

  async explanation(query: Query): Promise<object> {
    const { name, shards } = this.#index(query["index"] ?? "");
    const number = numberOf(query, "shard", shards.length - 1) ?? 0;
    const shard = shards[number];
    if (shard === undefined) throw indexNotFound(name);
    return explanationOf(shard, await this.#stats.explain(name, number));
  }

  timeline(query: Query): Promise<object> {
    const selection = {
      ...selectionOf(query),
      kind: choiceOf(query, "kind", timelineKinds),
      nodeId: query["node"] ?? "",
      indexName: query["index"] ?? "",
      untilMs: numberOf(query, "until", Number.MAX_SAFE_INTEGER) ?? Infinity,
    };
    return this.#runSliced(timelinePage(this.#state, this.deps.journal?.all() ?? [], selection));
  }

  history(query: Query): Promise<object> {
    return this.#runSliced(historyPage(this.#state, selectionOf(query)));
  }

  settings(query: Query): object {
    return settingPage(this.#state, selectionOf(query));
  }

  deleted(query: Query): Promise<object> {
    return this.#runSliced(deletedIndexPage(this.#state, selectionOf(query)));
  }

  async unassigned(): Promise<Rows<UnassignedGroup>> {
    const groups = await this.#runSliced(unassignedGroups(this.#state));
    const { advisor } = this.deps;
    // Advice is expensive in a large cluster, so only the first groups get it.
    const explainedCount = advisor.isSlow ? 1 : reasonsExplainedMax;
    const hasLeader = this.deps.controlPlane.leader().nodeId !== "";
    const rows = groups.slice(0, reasonsListedMax).map(async (group, position) => {
      const [example] = group.examples;
      const isExplained = hasLeader && position < explainedCount && example !== undefined;
      const explained = isExplained ? await advisor.of(example) : undefined;
      if (explained === undefined) return { ...group, advice: null };
      const { advice: text, commands } = explained;
      return { ...group, advice: { text, commands } };
    });
    return { from: 0, size: reasonsListedMax, count: groups.length, rows: await Promise.all(rows) };
  }

  async moves(): Promise<object> {
    const report = await this.#stats.of(this.#stats.recoveries);
    return movePage(report?.value, this.#state);
  }

  latency(): object {
    const measuredBy = this.deps.memberAdmin?.known()?.seenBy ?? "";
    return { measuredBy, samples: this.#samples.shown() };
  }

  get #state(): ClusterState {
    return this.deps.controlPlane.local().state;
  }

  #index(name: string): IndexRecord {
    const index = this.#state.indices.get(name);
    if (index === undefined) throw indexNotFound(name);
    return index;
  }

  #runSliced<Result>(steps: Steps<Result>): Promise<Result> {
    return new Slicer(this.deps.clock).runAll(steps);
  }
}

/** @throws MasterError `invalid_argument` */
function selectionOf(query: Query): ListSelection {
  const { find = "" } = query;
  if (find.length > filterTextLengthMax) {
    const text = `[find] can have at most ${String(filterTextLengthMax)} characters`;
    throw new MasterError("invalid_argument", text);
  }
  return { from: numberOf(query, "from", rowsSkippedMax) ?? 0, find };
}

/** @throws MasterError `invalid_argument` unless the parameter is absent or from 0 to `max`. */
function numberOf(query: Query, name: string, max: number): number | undefined {
  const given = query[name];
  if (given === undefined) return undefined;
  if (/^\d+$/.test(given) && Number(given) <= max) return Number(given);
  const text = `invalid value [${given}] for [${name}]; use a number from 0 to ${String(max)}`;
  throw new MasterError("invalid_argument", text);
}
