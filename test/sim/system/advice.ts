/** Runs the commands that `status` suggests, with the real quidditch-admin. */
import type { Finding } from "../../../src/common/base/finding.js";
import type { FindingsReport } from "../../../src/master/api/findings-report.js";
import { runSimulatedAdmin } from "../../support/cli/simulated-admin.js";
import type { HeldShard } from "../../support/devnode/simulated-node.js";
import { pick } from "../seeded.js";
import { isClusterReadOnly } from "./protections.js";
import { type Scene, shardsCountOf, type Step } from "./scene.js";

const lossFlag = "--accept-data-loss";

export const requiredOfAdvice: readonly string[] = [
  "index adopt",
  "index discard",
  "index settings",
  "node include",
  "node list",
  "node remove",
  "node rollout",
  "node undrain",
  "settings set",
  "settings unset",
  "shard explain",
  "shard retry",
].map((command) => `advice: ${command}`);

/** A command must succeed, or name the flag with which it does. */
export async function followAdvice(scene: Scene, { random }: Step, prefix = ""): Promise<void> {
  const { state, findings } = scene;
  if (!scene.hasLeader) return;
  const report = await scene.status(true);
  const lines = [
    ...report.findings.flatMap(commandsOf),
    ...report.pending.map((one) => one.cancel_command),
  ]
    // This mode has neither real members nor HTTP.
    .filter((line) => line !== "" && !/^(member|api) /.test(line) && line.startsWith(prefix))
    .filter((line) => !line.includes("NODE"));
  if (lines.length === 0 || !scene.isAt(state)) return;
  const line = withValues(pick(random, lines), scene);
  const { isKnown: wasKnown } = scene.machines;
  let { exit, output } = await run(scene, line);
  if (exit !== 0 && output.includes(lossFlag) && !line.includes(lossFlag)) {
    ({ exit, output } = await run(scene, `${line} ${lossFlag}`));
  }
  if (exit === 0) scene.coverage.count(`advice: ${line.split(" ", 2).join(" ")}`);
  else if (scene.isAt(state) && !isJustified(scene, { line, output }, wasKnown)) {
    findings.add("advice", `${line} exits with ${String(exit)}: ${output}`);
  }
}

interface Failure {
  readonly line: string;
  readonly output: string;
}

function isJustified(scene: Scene, failure: Failure, wasKnown: boolean): boolean {
  const { output } = failure;
  // After a recent fault, the findings may not know yet which nodes respond.
  const isEarly =
    /answer|respond|not reported/.test(output) && !(wasKnown && scene.machines.isKnown);
  // A node that has failed to create a copy is not asked again for some seconds.
  const isPaused = output.includes("allocation is retried later");
  const isBlocked = isClusterReadOnly(scene.state) && output.includes("to remove the block");
  const isTrue = [namesDownNode, namesOpeningNode, lacksShard, namesFailedCopy].some((check) =>
    check(scene, failure),
  );
  return isEarly || isPaused || isBlocked || isTrue;
}

/** With `--as`, a rejection has the new name, and the command has the UUID. */
function isNamed(
  { line }: Failure,
  name: string | undefined,
  { indexName, indexUuid }: Pick<HeldShard, "indexName" | "indexUuid">,
): boolean {
  const words = line.split(" ");
  return words.includes("--as") ? words.includes(indexUuid) : indexName === name;
}

/** True if an adoption was rejected because each reachable copy of a shard really has failed. */
function namesFailedCopy({ cluster, machines }: Scene, failure: Failure): boolean {
  const [, name, shard, nodeId] =
    /\[([\w-]+)\]\[(\d+)\] has failed on node \[(\w+)\]/.exec(failure.output) ?? [];
  const copiesOn = (id: string): HeldShard[] =>
    cluster
      .node(id)
      .heldShards()
      .filter((one) => isNamed(failure, name, one) && one.shard === Number(shard));
  if (nodeId === undefined || copiesOn(nodeId).length === 0) return false;
  const reachable = machines.ids.filter((id) => machines.awaySinceMs(id) === undefined);
  return reachable.flatMap(copiesOn).every((one) => one.failure !== "");
}

/** True if the rejection says to start a node that really is down. */
function namesDownNode({ machines }: Scene, { output }: Failure): boolean {
  const [, nodeId] = /node \[(\w+)\].* does not answer.*start it/.exec(output) ?? [];
  return nodeId !== undefined && !machines.isUp(nodeId);
}

/** True if the rejection names a node that is opening its copies, or was at its last report. */
function namesOpeningNode({ machines }: Scene, { output }: Failure): boolean {
  const [, nodeId] = /node \[(\w+)\] is still opening/.exec(output) ?? [];
  return nodeId !== undefined && (machines.isOpening(nodeId) || !machines.isKnown);
}

/** True if an adoption was rejected because of a shard that really is on no running node. */
function lacksShard({ state }: Scene, failure: Failure): boolean {
  const [, name, shard] =
    /\[([\w-]+)\]\[(\d+)\] is on no data node that responds/.exec(failure.output) ?? [];
  const held = state.nodes
    .sortedValues()
    .flatMap(({ status, dangling }) => (status === "healthy" ? dangling : []));
  return (
    name !== undefined &&
    !held.some((one) => isNamed(failure, name, one) && one.shard === Number(shard))
  );
}

function commandsOf({ commands, advice, consequences }: Finding): string[] {
  const quoted = [advice, ...consequences].join(" ").matchAll(/'quidditch-admin ([^']+)'/g);
  return [...commands, ...[...quoted].map(([, line = ""]) => line)];
}

function withValues(line: string, scene: Scene): string {
  const adopted = scene.dangling.find(({ indexUuid }) => line.split(" ").includes(indexUuid));
  return line
    .replace("--as NAME", `--as old${String(scene.state.version)}-${adopted?.indexName ?? ""}`)
    .replace(
      /(\S+) --shards N/,
      (_, name: string) => `${name} --shards ${String(shardsCountOf(name))}`,
    )
    .replace("=N", "=0");
}

async function run(scene: Scene, line: string): ReturnType<typeof runSimulatedAdmin> {
  const [, verb, name = ""] = line.split(" ");
  const losesData = verb === "adopt" || line.includes(lossFlag);
  if (losesData) scene.excuseIndex(name);
  const { clock, plane, controller } = scene.cluster;
  const findings = (): Promise<FindingsReport> => scene.status();
  const result = await runSimulatedAdmin({ clock, plane, controller, findings }, line);
  scene.note(`quidditch-admin ${line}: exit ${String(result.exit)}`);
  return result;
}
