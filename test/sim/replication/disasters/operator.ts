/** An operator who cannot see the disks, and runs any command that the product suggests. */
import { ShardAdvisor } from "../../../../src/master/api/findings/shard-advice.js";
import { primaryOf } from "../../../../src/common/model/model.js";
import { serviceOf } from "../../../support/cli/simulated-admin.js";
import { findingsMonitorOf } from "../../../support/devnode/simulated-findings.js";
import { copyOfStore } from "../../../support/node-library/memory-engine.js";
import { drawText, pick } from "../../seeded.js";
import { announcedIn, excuseForced, type Forced } from "./consent.js";
import { onlyIn, type Write } from "./ledger.js";
import type { DiskCopy } from "./disks.js";
import { admin, type Stage } from "./stage.js";

const lossFlag = "--accept-data-loss";

interface Suggestion {
  readonly line: string;
  /** The sentence before it. */
  readonly text: string;
  /** The shard that `shard explain` has described. */
  readonly shard?: number;
}

/** Runs one command of `status`, and then one that its output suggests. */
export async function followAdvice(stage: Stage): Promise<void> {
  await stage.writer.paused(async () => {
    let suggestions = await suggestionsOfStatus(stage);
    for (let depth = 0; depth < 3 && suggestions.length > 0; depth += 1) {
      suggestions = suggestionsIn(await follow(stage, pick(stage.random, suggestions)));
    }
    // A replaced primary acknowledges writes until it learns of its successor.
    await stage.scene.wait(2000);
  });
}

async function suggestionsOfStatus({ scene }: Stage): Promise<Suggestion[]> {
  const { cluster } = scene;
  const service = serviceOf(cluster);
  const caller = { peerAddress: "admin:1", signal: new AbortController().signal };
  const advisor = new ShardAdvisor({
    clock: cluster.clock,
    controlPlane: cluster.plane,
    explainShard: (request) => service("ExplainShard", request, caller) as Promise<never>,
  });
  const { findings } = await findingsMonitorOf(cluster, { advisor }).report(true);
  for (const { kind, text, commands } of findings) {
    scene.coverage.count(`finding: ${kind}`);
    scene.note(`  status: ${text}: ${commands.join("; ")}`);
  }
  return findings
    .flatMap(({ commands, advice: text }) => commands.map((line) => ({ line, text })))
    .filter(isAboutDocuments);
}

function suggestionsIn(output: string): Suggestion[] {
  const lines = output.split("\n");
  const shard = Number(/^shard \[.*?\]\[(\d+)\]/.exec(output)?.[1]);
  return lines
    .flatMap((line, at) => {
      const command = /^\s*quidditch-admin (.*)/.exec(line)?.[1];
      return command === undefined ? [] : [{ line: command, text: lines[at - 1] ?? "", shard }];
    })
    .filter(isAboutDocuments);
}

function isAboutDocuments({ line }: Suggestion): boolean {
  return /^(index (adopt|discard)|shard (?!moves))/.test(line);
}

/** Returns the output. */
async function follow(stage: Stage, suggestion: Suggestion): Promise<string> {
  const { scene, disks, random } = stage;
  const line = suggestion.line
    .replace("--as NAME", `--as old-${drawText(random, 4).toLowerCase()}`)
    .replace(" NODE ", ` ${pick(random, scene.nodes).nodeId} `)
    .replace(/(promote-remaining .*) --dry-run/, `$1 ${lossFlag}`);
  const { appliedCommands } = scene.cluster.plane;
  const appliedCount = appliedCommands.length;
  const excuse = announcedLoss(stage, suggestion);
  const before = disks.reachableCopies.map((copy) => ({ ...copy, store: copyOfStore(copy.store) }));
  let { exit, output } = await admin(stage, line);
  if (exit !== 0 && output.includes(lossFlag) && !line.includes(lossFlag)) {
    ({ exit, output } = await admin(stage, `${line} ${lossFlag}`));
  }
  if (exit === 0) excuse(output);
  const forced = appliedCommands
    .slice(appliedCount)
    .flatMap((command) => (command.kind === "shard.assign" ? command.assignments : []))
    .filter((one): one is Forced => one.action === "stalePrimary" || one.action === "emptyPrimary");
  if (line.includes("--replace-active")) return output;
  for (const assignment of forced) excuseForced(stage, assignment, { before, output });
  return output;
}

/** Returns a function that excuses the losses that both the suggestion and the command name. */
function announcedLoss(
  stage: Stage,
  { line, text, shard = -1 }: Suggestion,
): (output: string) => void {
  const { scene, ledger } = stage;
  const [, verb, ...rest] = line.split(" ").filter((word) => !word.startsWith("--"));
  if (verb === "discard" && text.includes("discard it, which deletes its documents")) {
    const dangling = scene.state.nodes.sortedValues().flatMap((node) => node.dangling);
    const uuids = dangling
      .filter(({ indexName, indexUuid }) => [indexName, indexUuid].includes(rest[0] ?? ""))
      .map(({ indexUuid }) => indexUuid);
    return () => {
      for (const uuid of uuids) ledger.excuse(ledger.of(uuid), "index discarded");
    };
  }
  const isReplacement = line.includes("--replace-active");
  if (verb !== "discard" && !isReplacement) return () => undefined;
  const [name = "", first = "", second = ""] = rest;
  const nodeId = isReplacement ? second : first;
  const { own, ofPrimary } = differenceOf(stage, { name, shard, nodeId });
  return (output) => {
    const named = announcedIn(output, announcedIn(text, isReplacement ? ofPrimary : own));
    ledger.excuse(named, isReplacement ? "primary replaced" : "copy discarded");
  };
}

interface CopyName {
  readonly name: string;
  readonly shard: number;
  readonly nodeId: string;
}

/** Returns the writes that only a dangling copy has, and those that only its primary has. */
function differenceOf(
  { scene, disks, ledger }: Stage,
  { name, shard, nodeId }: CopyName,
): Readonly<Record<"own" | "ofPrimary", readonly Write[]>> {
  const index = scene.state.indices.get(name);
  const record = index?.shards[shard];
  const copyOn = (id: string | undefined): DiskCopy | undefined =>
    disks.reachableCopies.find(
      (copy) => copy.node.nodeId === id && copy.indexUuid === index?.uuid && copy.shard === shard,
    );
  const [dangling, primary] = [copyOn(nodeId), copyOn(record && primaryOf(record)?.nodeId)];
  const writes = ledger.of(index?.uuid ?? "", shard);
  return { own: onlyIn(dangling, primary, writes), ofPrimary: onlyIn(primary, dangling, writes) };
}
