/** Implements `events`, which watches the cluster state and prints each change. */
import { exitCode, FatalError } from "../../common/base/errors.js";
import type { ClusterStateEvent__Output } from "../../common/generated/quidditch/master/ClusterStateEvent.js";
import { messages } from "../../common/net/protocol/load.js";
import { pause } from "../../common/host/pause.js";
import { messageLine, type CommandContext } from "../context.js";
import { callTimeoutDefaultMs, eventsListedDefault, eventsRetryMs } from "../limits.js";
import type { MasterClient } from "../connection/master-client.js";
import { counted } from "../../common/base/counted.js";
import type { ClusterStateChange__Output } from "../../common/generated/quidditch/master/ClusterStateChange.js";
import type { NodeInfo__Output } from "../../common/generated/quidditch/master/NodeInfo.js";
import type { ShardChange__Output } from "../../common/generated/quidditch/master/ShardChange.js";
import { enumText } from "../output/table.js";

interface EventsOptions {
  /**
   * Cluster version after which events are shown. Undefined shows the last `eventsListedDefault`
   * versions.
   */
  readonly since: number | undefined;
  readonly follow: boolean;
}

/** If a master stops responding, continues with the next one. */
export async function showEvents(
  { since, follow }: EventsOptions,
  context: CommandContext,
): Promise<void> {
  const { connection, client, clock, terminal } = context;
  const budgetMs = connection.timeoutMs ?? (follow ? Infinity : callTimeoutDefaultMs);
  const endMs = clock.monotonicMs() + budgetMs;
  const leftMs = (): number => endMs - clock.monotonicMs();
  const callMs = Math.min(budgetMs, callTimeoutDefaultMs);
  const newest = await client.read("GetClusterState", {}, callMs);
  const untilVersion = follow ? Infinity : newest.version;
  const cluster = newest.cluster_uuid;
  // Starts at 1 or later, because for version 0 the master sends the whole state instead of events.
  const startVersion = Math.max(1, since ?? newest.version - eventsListedDefault);
  const range = { wanted: startVersion, newestVersion: newest.version, cluster };
  const first = await firstAvailable(range, client, leftMs);
  if (first > startVersion) {
    terminal.err(`events up to version ${String(first)} are no longer available`);
  }
  if (first > newest.version) {
    terminal.err(`no changes: the cluster is at version ${String(newest.version)}`);
  }
  /** The newest version whose events have all been printed. */
  let printedVersion = first;
  const onEvent = (event: ClusterStateEvent__Output): boolean => {
    printEvent(event, printedVersion, context);
    if (event.last_of_version === true) printedVersion = Math.max(printedVersion, event.version);
    return printedVersion < untilVersion;
  };
  while (printedVersion < untilVersion && leftMs() > 0) {
    const from = { from_version: printedVersion, cluster_uuid: cluster };
    const problem = await client.watchState(from, leftMs(), onEvent);
    if (problem === undefined) continue;
    if (problem.isFinal) throw problem.error;
    client.rotate();
    await pause(clock, eventsRetryMs);
  }
  if (printedVersion >= untilVersion || follow) return;
  throw new FatalError(
    exitCode.temporary,
    "the masters did not send all events in time; try again",
  );
}

/**
 * Finds the oldest version after which a master can send events, by binary search between the
 * requested and the newest version. After a restart, a master has only recent events, and responds
 * to a request for older ones with a snapshot of the whole state.
 */
async function firstAvailable(
  range: { readonly wanted: number; readonly newestVersion: number; readonly cluster: string },
  client: MasterClient,
  leftMs: () => number,
): Promise<number> {
  const { wanted, newestVersion, cluster } = range;
  if (wanted >= newestVersion) return wanted;
  let unavailable = wanted - 1;
  let available = newestVersion;
  let tried = wanted;
  while (tried < available && leftMs() > 0) {
    const types: string[] = [];
    const from = { from_version: tried, cluster_uuid: cluster };
    const problem = await client.watchState(from, leftMs(), ({ type }) => {
      types.push(type);
      return false;
    });
    // After an error, `showEvents` starts at the requested version and handles any further error.
    if (problem !== undefined) return wanted;
    if (types[0] === "EVENT_TYPE_SNAPSHOT") unavailable = tried;
    else available = tried;
    tried = Math.max(unavailable + 1, Math.floor((unavailable + available) / 2));
  }
  return available;
}

function printEvent(
  { version, type, payload, last_of_version: isLast }: ClusterStateEvent__Output,
  printedVersion: number,
  { terminal, json }: CommandContext,
): void {
  if (type === "EVENT_TYPE_SNAPSHOT") {
    if (isLast === true && version > printedVersion) {
      terminal.err(`events before version ${String(version)} are no longer available`);
    }
    return;
  }
  const change = messages.ClusterStateChange.deserialize(payload);
  if (!json) {
    for (const line of eventLines(type, change)) terminal.out(`${String(version)}  ${line}`);
  } else if (type !== "EVENT_TYPE_BOOKMARK" || change.differences.length > 0) {
    terminal.out(messageLine({ version, type: enumText(type, "EVENT_TYPE_"), change }));
  }
}

function eventLines(
  type: ClusterStateEvent__Output["type"],
  change: ClusterStateChange__Output,
): string[] {
  // Masters send ready-made lines in `differences` only for some changes, such as those of settings
  // and templates.
  if (change.differences.length > 0) return change.differences;
  switch (type) {
    case "EVENT_TYPE_INDEX_CREATED":
      return change.indices.map(({ index_name: name, settings }) => {
        const shards = counted(settings?.number_of_shards ?? 0, "shard");
        const replicas = counted(settings?.number_of_replicas ?? 0, "replica");
        return `index ${name} created with ${shards} and ${replicas}`;
      });
    case "EVENT_TYPE_INDEX_DELETED":
      return change.deleted_indices.map((name) => `index ${name} deleted`);
    case "EVENT_TYPE_INDEX_UPDATED":
      return change.indices.map(({ index_name: name }) => `index ${name} changed`);
    case "EVENT_TYPE_NODE_JOINED":
      return change.nodes.map((node) => `node ${node.node_id} joined at ${addressOf(node)}`);
    case "EVENT_TYPE_NODE_LEFT":
      return change.left_nodes.map((nodeId) => `node ${nodeId} left`);
    case "EVENT_TYPE_NODE_UPDATED":
      return change.nodes.map(({ node_id: nodeId, status }) => {
        return `node ${nodeId} is ${enumText(status, "NODE_STATUS_")}`;
      });
    case "EVENT_TYPE_SHARD_ALLOCATED":
    case "EVENT_TYPE_SHARD_RELOCATED":
    case "EVENT_TYPE_SHARD_UPDATED":
      return change.shards.map(shardLine);
    case "EVENT_TYPE_SETTINGS_UPDATED":
      return ["settings of the cluster changed"];
    default:
      return [];
  }
}

function shardLine({ index_name: name, routing }: ShardChange__Output): string {
  const copies = (routing?.copies ?? []).map(({ node_id: node, state, is_primary: isPrimary }) => {
    const where = node === "" ? "" : ` on ${node}`;
    return `${isPrimary ? "primary" : "replica"} ${enumText(state, "SHARD_STATE_")}${where}`;
  });
  return `shard [${name}][${String(routing?.shard_id ?? 0)}]: ${copies.join(", ")}`;
}

function addressOf({ bind_addr: host, grpc_port: port }: NodeInfo__Output): string {
  return `${host}:${String(port)}`;
}
