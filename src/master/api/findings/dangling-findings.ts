/**
 * Findings about dangling shards, which data nodes hold but the cluster neither uses nor deletes,
 * for example after an old backup was restored.
 */
import { type Finding, newFinding } from "../../../common/base/finding.js";
import { commandFor, commandLine } from "../../../common/base/text.js";
import { deletionText } from "../../state/commands/adoption.js";
import { indexNamesOfAlias } from "../../state/health.js";
import { type ClusterState, hasCapability } from "../../../common/model/model.js";
import { mayBeReplacement } from "../../state/nodes/awaited-takeover.js";
import type { ClusterFacts, DanglingShards, UnusedCopy } from "./facts.js";
import { counted, listed } from "../words.js";

const danglingNamesMax = 100;
const discardsCountMax = 3;
const discarding = "discard it, which deletes its documents";

export function* findDanglingShards(state: ClusterState): Generator<undefined, DanglingShards> {
  const unknown = new Map<string, Set<string>>();
  let unusedExample: UnusedCopy | undefined;
  let unusedCount = 0;
  for (const { nodeId, dangling } of state.nodes.values()) {
    for (const { indexName, indexUuid, shard } of dangling) {
      if (state.indices.get(indexName)?.uuid !== indexUuid) {
        unknown.set(indexName, (unknown.get(indexName) ?? new Set<string>()).add(indexUuid));
      } else {
        unusedCount += 1;
        unusedExample ??= { indexName, shard, nodeId };
      }
    }
    yield;
  }
  const indexNames = [...unknown.keys()].slice(0, danglingNamesMax).sort();
  const firstUuids = [...(unknown.get(indexNames[0] ?? "") ?? [])].sort();
  return { indexNames, firstUuids, indicesCount: unknown.size, unusedCount, unusedExample };
}

const unfinishedAdoption = newFinding("adoption_unfinished", {
  text: "These masters have taken over a cluster, but have not adopted all its indices yet",
  consequences: [
    "The data nodes do not follow these masters, and their indices can reject requests",
  ],
  advice: "If the command does not run any more, repeat it",
  commands: ["index adopt --all"],
});

export function danglingFindings({ dangling, state }: ClusterFacts): Finding[] {
  const { indexNames, indicesCount, unusedCount, unusedExample } = dangling;
  if (state.adopted?.isPending) return [unfinishedAdoption];
  const findings: Finding[] = [];
  const [firstName] = indexNames;
  if (firstName !== undefined) {
    const indices = counted(indicesCount, "index", "indices");
    const names = listed(indexNames, indicesCount - indexNames.length);
    findings.push(
      newFinding("dangling_indices", {
        subjects: indexNames,
        text: `Data nodes hold shards of ${indices} that the cluster does not know: ${names}`,
        consequences: ["Their documents cannot be searched"],
        ...remedyFor(firstName, dangling.firstUuids ?? [], state),
      }),
    );
  }
  if (unusedExample === undefined) return findings;
  const { indexName, shard, nodeId } = unusedExample;
  const copies = counted(unusedCount, "copy that is", "copies that are");
  findings.push(
    newFinding("unused_copies", {
      subjects: [indexName],
      text: `Data nodes hold ${copies} not in use, such as shard ${String(shard)} of index ${indexName} on ${nodeId}`,
      consequences: ["They can have documents that the copies in use lack"],
      commands: [commandLine`shard explain ${indexName} ${shard}`],
    }),
  );
  return findings;
}

/** Suggests only commands that the leader would accept for the dangling indices with this name. */
function remedyFor(
  name: string,
  uuids: readonly string[],
  state: ClusterState,
): Pick<Finding, "advice" | "commands"> {
  const known = uuids.filter((uuid) => uuid !== "");
  const isOnGoNode = known.length < uuids.length;
  const isNameInUse = state.indices.has(name) || indexNamesOfAlias(state, name).length > 0;
  const isAmbiguous = uuids.length > 1 || isNameInUse;
  const targets = isAmbiguous || isOnGoNode ? known : [name];
  const discards = targets.slice(0, discardsCountMax).map(discardCommand);
  const removal = isOnGoNode
    ? `stop each Go data node that has it, and move the folder ${name} out of its data directory`
    : discarding;
  const [deleted] = known.flatMap((uuid) => state.tombstones.get(uuid) ?? []);
  if (deleted !== undefined) {
    const { indexUuid: uuid } = deleted;
    const advice = `The index ${name} with the UUID ${uuid} ${deletionText(deleted)}. Otherwise, ${discarding}`;
    return { advice, commands: [discardCommand(isAmbiguous ? uuid : name)] };
  }
  const hasRecords = storesRecords(state, name);
  if (hasRecords && isAmbiguous) {
    const why = isNameInUse
      ? `Another index or an alias is named ${name} now`
      : `Several dangling indices are named ${name}`;
    const adoptions = known.slice(0, discardsCountMax).map(renamingCommand);
    const advice = `${why}. To use the documents again, adopt the index under another name. Otherwise, ${removal}`;
    return { advice, commands: [...adoptions, ...discards] };
  }
  if (hasRecords) {
    const advice = `To use its documents again, adopt the index. Otherwise, ${removal}`;
    const adoption = mayBeReplacement(state)
      ? "index adopt --all"
      : commandLine`index adopt ${name}`;
    return { advice, commands: [adoption, ...discards] };
  }
  if (isNameInUse) {
    const advice = `Another index or an alias is named ${name} now. To adopt the dangling index, first free the name. Otherwise, ${removal}`;
    return { advice, commands: discards };
  }
  if (known.length > 1) {
    const advice = `Several dangling indices are named ${name}. To adopt one of them, first discard the others`;
    return { advice, commands: ["api get /_dangling", ...discards] };
  }
  return {
    advice: `To use its documents again, adopt an index with the number of shards that it had. Otherwise, ${removal}`,
    commands: [commandLine`index adopt ${name} --shards N`, ...discards],
  };
}

function storesRecords({ nodes }: ClusterState, name: string): boolean {
  return [...nodes.values()].every(
    (node) =>
      hasCapability(node, "index_records") ||
      node.dangling.every(({ indexName }) => indexName !== name),
  );
}

function discardCommand(index: string): string {
  return commandFor("index discard", index, "--accept-data-loss");
}

function renamingCommand(uuid: string): string {
  return commandFor("index adopt", uuid, "--as NAME");
}
