/** Implements `shard promote-remaining`, which replaces all primaries that lost nodes had. */
import { counted } from "../../common/base/counted.js";
import { FatalError, refusedExit } from "../../common/base/errors.js";
import { commandLine } from "../../common/base/text.js";
import type { ClusterStateResponse__Output as ClusterState } from "../../common/generated/quidditch/master/ClusterStateResponse.js";
import type { RerouteAnswer__Output as Answer } from "../../common/generated/quidditch/master/RerouteAnswer.js";
import {
  callBudgetMs,
  changeOrDryRunCall,
  type CommandContext,
  confirmed,
  show,
  warn,
} from "../context.js";
import { promotedPerCallCount } from "../limits.js";
import { orDash, renderTable, shardText, type WireShard } from "../output/table.js";

export interface PromotionOptions {
  readonly nodeIds: readonly string[];
  readonly isDryRun: boolean;
  readonly owner: string | undefined;
}

export async function promoteRemaining(
  options: PromotionOptions,
  given: CommandContext,
): Promise<void> {
  const request = {
    include_nodes: true,
    include_routing: true,
    include_copies: true,
    consistency: "CONSISTENCY_LINEARIZABLE",
  } as const;
  const state = await given.client.read("GetClusterState", request, callBudgetMs(given));
  warn(nameWarnings(options.nodeIds, state), given);
  const shards = lostShards(options.nodeIds, state);
  const plan = await promote(shards, { ...options, isDryRun: true }, given);
  const possible = plan.flatMap(({ is_accepted: isAccepted, shard }) =>
    isAccepted && shard ? [shard] : [],
  );
  if (options.isDryRun || shards.length === 0) {
    show({ answers: plan }, () => answerLines(plan, "would promote"), given);
    return;
  }
  const question = "Continue, and lose the documents that the promoted copies lack?";
  const context = await confirmed(
    [...answerLines(plan, "will promote"), question].join("\n"),
    given,
  );
  const answers = [
    ...(await promote(possible, options, context)),
    ...plan.filter((one) => !one.is_accepted),
  ];
  show({ answers }, () => answerLines(answers, "promoted"), context);
  const red = answers.flatMap(({ is_accepted: isAccepted, shard }) =>
    isAccepted ? [] : (shard ?? []),
  );
  const [first] = red;
  if (first === undefined) return;
  const text =
    `${counted(red.length, "shard stays", "shards stay")} red. If no node with a copy returns, ` +
    "continue with an empty shard on a running node, and lose all its documents:\n" +
    commandLine`  quidditch-admin shard allocate-empty-primary ${first.index_name} ${first.shard_id} NODE --accept-data-loss`;
  throw new FatalError(refusedExit, text);
}

/** An unknown name is no error, because the node can have joined after the backup. */
function nameWarnings(nodeIds: readonly string[], state: ClusterState): string[] {
  const holders = Object.values(state.routing_table?.indices ?? {})
    .flatMap(({ shards }) => Object.values(shards))
    .flatMap(({ copies }) => copies);
  const known = new Set([...state.nodes, ...holders].map((one) => one.node_id));
  return nodeIds
    .filter((nodeId) => !known.has(nodeId))
    .map(
      (nodeId) =>
        `the cluster knows no node ${nodeId}; check the name with 'quidditch-admin node list'`,
    );
}

/** After a restore, the state may not know the node of a lost primary. Such a shard counts, too. */
function lostShards(nodeIds: readonly string[], state: ClusterState): WireShard[] {
  return Object.entries(state.routing_table?.indices ?? {}).flatMap(([name, { shards }]) =>
    Object.values(shards).flatMap(({ shard_id, copies }) => {
      const primary = copies.find(
        (copy) => copy.is_primary && copy.state === "SHARD_STATE_UNASSIGNED",
      );
      const isUnknown = primary?.node_id === "" && primary.unassigned_reason === "copy_missing";
      return isUnknown || nodeIds.includes(primary?.node_id ?? "")
        ? [{ index_name: name, shard_id }]
        : [];
    }),
  );
}

async function promote(
  shards: readonly WireShard[],
  { nodeIds, isDryRun, owner }: PromotionOptions,
  context: CommandContext,
): Promise<Answer[]> {
  const answers: Answer[] = [];
  for (let from = 0; from < shards.length; from += promotedPerCallCount) {
    const request = {
      // Without a node, the leader chooses the newest copy.
      commands: shards.slice(from, from + promotedPerCallCount).map((shard) => ({
        allocate_stale_primary: { ...shard, accept_data_loss: true },
      })),
      dry_run: isDryRun,
      owner: owner ?? context.userName,
      reason: `lost for good: ${nodeIds.join(", ")}`.slice(0, 200),
    };
    const response = await context.client.change(
      "Reroute",
      request,
      changeOrDryRunCall("shard explain", isDryRun, context),
    );
    if (!isDryRun && !response.is_accepted) {
      const text = "a shard has changed meanwhile, so some were not promoted; repeat the command";
      throw new FatalError(refusedExit, text);
    }
    answers.push(...response.answers);
  }
  return answers;
}

function answerLines(answers: readonly Answer[], verb: string): string[] {
  if (answers.length === 0) return ["no shard waits for a primary on these nodes"];
  const rows = answers.map(({ shard, is_accepted: isAccepted, to_node: nodeId, text }) => [
    shard === null ? "-" : shardText(shard),
    isAccepted ? nodeId : "-",
    orDash(text),
  ]);
  const count = answers.filter((one) => one.is_accepted).length;
  return [
    `${verb} the newest remaining copy of ${counted(count, "shard")}`,
    ...renderTable(["SHARD", "NODE", "NOTE"], rows),
  ];
}
