/**
 * Checks whether the demo cluster is green, and renders it as text: a full screen, one line for
 * each change, or example commands.
 */
import { demoIndex, type DemoPlan, demoShards, documentPortsOf } from "./plan.js";
import { exampleSearch } from "./document-client.js";
import { flagsOf, type HolderFiles } from "./children.js";
import { logIndex } from "./log-lines.js";

export interface CopyView {
  readonly role: "primary" | "replica";
  /** Empty if the copy was never assigned. */
  readonly nodeId: string;
  readonly state: "UNKNOWN" | "INITIALIZING" | "STARTED" | "RELOCATING" | "UNASSIGNED";
  readonly reason: string;
}

export interface ShardView {
  readonly indexName: string;
  readonly shard: number;
  readonly copies: readonly CopyView[];
}

/** A child process of the demo: a master or a data node. */
export interface ProcessView {
  readonly id: string;
  /** Address of the gRPC API. */
  readonly address: string;
  readonly pid: number | undefined;
  readonly running: boolean;
}

/** A data node according to the masters. */
export interface NodeView {
  readonly id: string;
  readonly status: string;
}

export interface ClusterView {
  readonly masters: readonly ProcessView[];
  readonly nodes: readonly ProcessView[];
  /** Empty without a leader. */
  readonly leaderId: string;
  readonly term: number;
  /** GREEN, YELLOW or RED, or empty while no master responds. */
  readonly status: string;
  readonly version: number;
  readonly registered: readonly NodeView[];
  readonly shards: readonly ShardView[];
}

export function isAllGreen(view: ClusterView, replicas: number): boolean {
  const copies = view.shards.flatMap((shard) => shard.copies);
  return (
    view.status === "GREEN" &&
    view.shards.length === demoShards &&
    copies.length === demoShards * (1 + replicas) &&
    copies.every((copy) => copy.state === "STARTED")
  );
}

export function whatIsMissing(view: ClusterView, replicas: number): string {
  if (view.status === "") return "no master answers";
  if (view.leaderId === "") return "there is no leader";
  const unregistered = view.nodes.filter(
    (node) => !view.registered.some((one) => one.id === node.id),
  );
  if (unregistered.length > 0)
    return `not registered: ${unregistered.map((node) => node.id).join(", ")}`;
  const started = view.shards
    .flatMap((shard) => shard.copies)
    .filter((copy) => copy.state === "STARTED").length;
  const expected = demoShards * (1 + replicas);
  return `the cluster is ${view.status}; ${started} of ${expected} shard copies are started`;
}

export function renderScreen(view: ClusterView): string[] {
  const status = view.status === "" ? "not answering yet" : view.status;
  return [
    `cluster ${status}, version ${view.version}`,
    "",
    ...view.masters.map((master) => masterLine(master, view)),
    ...view.nodes.map((node) => nodeLine(node, view)),
    "",
    ...shardTable(view),
  ];
}

function masterLine(master: ProcessView, view: ClusterView): string {
  const isLeader = master.running && master.id === view.leaderId;
  const role = isLeader ? `leader of term ${view.term}` : "follower";
  const what = view.leaderId === "" ? "electing" : role;
  return processLine("master", master, master.running ? what : "").trimEnd();
}

function nodeLine(node: ProcessView, view: ClusterView): string {
  const known = view.registered.find((one) => one.id === node.id);
  return processLine("node", node, known?.status.toLowerCase() ?? "not registered");
}

function processLine(kind: string, one: ProcessView, what: string): string {
  const state = one.running ? `pid ${one.pid ?? "?"}` : "not running";
  return `  ${kind.padEnd(7)}${one.id.padEnd(4)}${one.address.padEnd(17)}${state.padEnd(13)}${what}`;
}

function shardTable(view: ClusterView): string[] {
  const columns = [...view.nodes.map((node) => node.id), "unassigned"];
  const width = 18;
  const row = (first: string, cells: readonly string[]): string =>
    `  ${first.padEnd(10)}${cells.map((cell) => cell.padEnd(width)).join("")}`.trimEnd();
  const rows = view.shards.map((shard) =>
    row(
      `${shard.indexName}/${shard.shard}`,
      columns.map((column) => cellOf(shard, column)),
    ),
  );
  return [row("shard", columns), ...rows];
}

function cellOf(shard: ShardView, column: string): string {
  return shard.copies
    .filter((copy) => columnOf(copy) === column)
    .map((copy) => `${copy.role === "primary" ? "P" : "r"} ${copy.state.toLowerCase()}`)
    .join(", ");
}

function columnOf(copy: CopyView): string {
  return copy.state === "UNASSIGNED" ? "unassigned" : copy.nodeId;
}

export function renderChanges(before: ClusterView | undefined, after: ClusterView): string[] {
  const lines: string[] = [];
  if (after.leaderId !== "" && after.leaderId !== before?.leaderId) {
    lines.push(`${after.leaderId} leads in term ${after.term}`);
  }
  for (const node of after.registered) {
    const known = before?.registered.find((one) => one.id === node.id);
    if (known?.status !== node.status) lines.push(`node ${node.id} is ${node.status}`);
  }
  for (const shard of after.shards) {
    const known = before?.shards.find((one) => isSame(one, shard));
    const seen = new Set(known?.copies.map(copyText));
    const fresh = shard.copies.map(copyText).filter((text) => !seen.has(text));
    lines.push(...fresh.map((text) => `${shard.indexName}/${shard.shard} ${text}`));
  }
  if (after.status !== "" && after.status !== before?.status) {
    lines.push(`the cluster is ${after.status}`);
  }
  return lines;
}

function isSame(a: ShardView, b: ShardView): boolean {
  return a.indexName === b.indexName && a.shard === b.shard;
}

function copyText(copy: CopyView): string {
  if (copy.state !== "UNASSIGNED") return `${copy.role} on ${copy.nodeId} is ${copy.state}`;
  return `${copy.role} is UNASSIGNED${copy.reason === "" ? "" : ` (${copy.reason})`}`;
}

export function exampleCommands(
  plan: DemoPlan,
  host: string,
  kubeconfig?: string,
  tlsFiles?: HolderFiles,
): string[] {
  const [first] = plan.masters;
  if (first === undefined) return [];
  const flags = tlsFiles === undefined ? "" : ` ${flagsOf(tlsFiles).join(" ")}`;
  const curl = `curl -s${flags.replace("--ca ", "--cacert ")}`;
  const grpcurl = `grpcurl ${flags === "" ? "-plaintext" : flags.slice(1).replace("--ca ", "--cacert ")}`;
  const origin = `${flags === "" ? "http" : "https"}://${host}`;
  const http = `${origin}:${first.httpPort}`;
  const nodeUrls = documentPortsOf(plan).map((port) => `${origin}:${port}`);
  const endpoint = `--endpoint ${host}:${first.grpcPort}${flags}`;
  return [
    ...nodeUrls.slice(0, 1).map((url) => `The search page is at ${url}/_ui/#index=${logIndex}`),
    `The dashboard is at ${http}/; Ctrl-C stops everything. Or try:`,
    ...documentCommands(curl, nodeUrls),
    `  dist/quidditch-admin status ${endpoint}`,
    `  dist/quidditch-admin index create books --shards 2 ${endpoint}`,
    "  kill -9 PID   of the leader or of a data node; it restarts automatically",
    `  ${curl} '${http}/_cluster/health?pretty'`,
    `  ${curl} ${http}/metrics`,
    ...(kubeconfig === undefined
      ? []
      : [`  kubectl --kubeconfig ${kubeconfig} get qidx,qnode,qmaster`]),
    `  ${grpcurl} ${host}:${first.grpcPort} list`,
    ...(nodeUrls.length === 0 ? [] : [`documents: ${nodeUrls.join(", ")}`]),
    `masters (gRPC): ${listOf(plan.masters, host)}`,
    `data nodes (gRPC): ${listOf(plan.nodes, host)}`,
  ];
}

/** Uses the nodes in turn, because each of them serves all documents. */
function documentCommands(curl: string, urls: readonly string[]): string[] {
  if (urls.length === 0) return [];
  const index = (at: number): string => `${urls[at % urls.length] ?? ""}/${demoIndex}`;
  const header = "-H content-type:application/json";
  return [
    `  ${curl} ${index(0)}/_search ${header} \\`,
    `    -d '${JSON.stringify(exampleSearch)}'`,
    `  ${curl} ${index(1)}/_doc/6 ${header} \\`,
    `    -d '{"title":"The Island of Doctor Moreau","year":1896}'`,
    `  ${curl} '${index(2)}/_doc/6?pretty'`,
  ];
}

function listOf(ones: readonly { readonly grpcPort: number }[], host: string): string {
  return ones.map((one) => `${host}:${one.grpcPort}`).join(", ");
}
