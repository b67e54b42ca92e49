/**
 * The faults and requests of one run. They are drawn from the seed before the run, and numbered.
 * Shrinking repeats a failing run without some of these numbers.
 */
import type { Random } from "../../src/common/base/random.js";
import { compareNumbers } from "../../src/common/base/sorted.js";
import { drawText, exponential, pick, streamOf } from "./seeded.js";
import type { SwarmConfig } from "./config.js";
import { memberKinds, type FaultKind, type OperationKind } from "./fault-kinds.js";

/** The settings from which a plan is drawn. `Kind` is the kind of its faults. */
export interface PlanConfig<Kind> extends Pick<
  SwarmConfig,
  | "stormMs"
  | "requestEveryMs"
  | "faultEveryMs"
  | "faultLastsMs"
  | "unusedCount"
  | "dataNodesCount"
  | "replacement"
> {
  readonly faults: readonly Kind[];
}

export interface Fault<Kind = FaultKind> {
  readonly no: number;
  readonly atMs: number;
  readonly lastsMs: number;
  readonly kind: Kind;
  /** Random number that selects the target, or -1 for the current leader. */
  readonly who: number;
  /** Random number for any other choice. */
  readonly amount: number;
}

export type RequestKind =
  | "create"
  | "delete"
  | "settings"
  | "guarded"
  | "get"
  | "local"
  | "watch"
  | "clusterSettings"
  | "document";

export interface Request {
  readonly no: number;
  readonly atMs: number;
  readonly kind: RequestKind;
  /** Random number that selects the master. */
  readonly via: number;
  /** Random number that selects the index. */
  readonly key: number;
  readonly amount: number;
  /** A value that no other request writes. */
  readonly value: string;
}

export interface Plan<Kind = FaultKind> {
  readonly faults: readonly Fault<Kind>[];
  readonly requests: readonly Request[];
}

/** Replacements are more frequent, because only they use a joint configuration. */
const memberChanges: readonly OperationKind[] = [...memberKinds, "replaceMember", "replaceMember"];
const memberChangeEveryMs = 4000;
const intentEveryMs = 5000;
const intentLastsMs = 6000;
const lateReplicasEveryMs = 4000;
const killInForwardEveryMs = 8000;

export function drawPlan<Kind extends string>(
  seed: number,
  config: PlanConfig<Kind>,
): Plan<Kind | OperationKind> {
  const faults = drawFaults(seed, config);
  const requests = drawRequests(seed, config, faults.length);
  const operations = drawOperations(seed, config, faults.length + requests.length);
  return { faults: [...faults, ...operations], requests };
}

/** The plan of the mode `raft`. A quarter of its runs also kill leaders in forwarded calls. */
export function drawRaftPlan(seed: number, config: SwarmConfig): Plan {
  const plan = drawPlan(seed, config);
  const random = streamOf(seed, "forward kills");
  if (random.below(4) !== 0) return plan;
  const first = numbersOf(plan).length + 1;
  const kills = drawSteadily(random, config, killInForwardEveryMs, ["killInForward"] as const);
  const faults = kills.map((kill, at) => ({ no: first + at, ...kill }));
  return { ...plan, faults: [...plan.faults, ...faults] };
}

/** Returns the plan without the faults and requests that have these numbers. */
export function without<Kind>(plan: Plan<Kind>, dropped: ReadonlySet<number>): Plan<Kind> {
  const stays = ({ no }: { readonly no: number }): boolean => !dropped.has(no);
  return { faults: plan.faults.filter(stays), requests: plan.requests.filter(stays) };
}

/** Numbers of everything in the plan, ascending. */
export function numbersOf(plan: Plan<string>): number[] {
  return [...plan.faults, ...plan.requests].map(({ no }) => no).sort(compareNumbers);
}

function drawFaults<Kind extends string>(seed: number, config: PlanConfig<Kind>): Fault<Kind>[] {
  const random = streamOf(seed, "faults");
  const faults: Fault<Kind>[] = [];
  if (config.faults.length === 0) return faults;
  // In most runs, the cluster forms before the first fault.
  for (let atMs = random.below(4) === 0 ? 0 : 3000; ;) {
    atMs += exponential(random, config.faultEveryMs);
    // This fault is more frequent, because only some of the calls that it hits can show a bug.
    const inCall = config.faults.find((one) => one === "powerInCall");
    const isInCall = inCall !== undefined && random.below(4) === 0;
    const kind = isInCall ? inCall : pick(random, config.faults);
    const lastsMs = exponential(random, config.faultLastsMs);
    const who = random.below(3) === 0 ? -1 : random.below(2 ** 30);
    const amount = random.uint32() / 2 ** 32;
    if (atMs >= config.stormMs) return faults;
    faults.push({ no: faults.length + 1, atMs, lastsMs, kind, who, amount });
  }
}

/**
 * Draws changes of the members, if there are unused places. Draws intents in half of the runs with
 * data nodes.
 */
function drawOperations(
  seed: number,
  config: PlanConfig<unknown>,
  before: number,
): Fault<OperationKind>[] {
  const members = streamOf(seed, "members");
  const intents = streamOf(seed, "intents");
  const hasIntents = config.dataNodesCount > 0 && intents.below(2) === 1;
  const replicas = streamOf(seed, "late replicas");
  const hasLateReplicas = config.dataNodesCount > 1 && replicas.below(2) === 1;
  // With two voters, a lost disk would be the end of the cluster.
  const isAllowed = (kind: OperationKind): boolean =>
    config.replacement === undefined || kind !== "removeMember";
  const changes = config.unusedCount === 0 ? [] : memberChanges.filter(isAllowed);
  const drawn = [
    ...drawSteadily(members, config, memberChangeEveryMs, changes),
    ...drawSteadily(intents, config, intentEveryMs, hasIntents ? ["nodeIntent"] : []),
    ...drawSteadily(replicas, config, lateReplicasEveryMs, hasLateReplicas ? ["lateReplicas"] : []),
  ];
  return drawn.map((one, at) => ({ no: before + at + 1, ...one }));
}

function drawSteadily<Kind extends FaultKind>(
  random: Random,
  config: PlanConfig<unknown>,
  everyMs: number,
  kinds: readonly Kind[],
): Omit<Fault<Kind>, "no">[] {
  const drawn: Omit<Fault<Kind>, "no">[] = [];
  if (kinds.length === 0) return drawn;
  for (let atMs = 3000; ;) {
    atMs += exponential(random, everyMs);
    const lastsMs = exponential(random, intentLastsMs);
    if (atMs >= config.stormMs) return drawn;
    const kind = pick(random, kinds);
    const who = random.below(2 ** 30);
    drawn.push({ atMs, lastsMs, kind, who, amount: random.uint32() / 2 ** 32 });
  }
}

const requestKinds: readonly RequestKind[] = [
  "create",
  "create",
  "create",
  "delete",
  "settings",
  "settings",
  "settings",
  "guarded",
  "get",
  "get",
  "get",
  "get",
  "local",
  "watch",
  "clusterSettings",
  "document",
  "document",
  "document",
  "document",
  "document",
];

function drawRequests(seed: number, config: PlanConfig<unknown>, before: number): Request[] {
  const random = streamOf(seed, "requests");
  const requests: Request[] = [];
  for (let atMs = 500; ;) {
    atMs += exponential(random, config.requestEveryMs);
    if (atMs >= config.stormMs) return requests;
    requests.push({
      no: before + requests.length + 1,
      atMs,
      kind: pick(random, requestKinds),
      via: random.below(2 ** 30),
      key: random.below(2 ** 30),
      amount: random.uint32() / 2 ** 32,
      value: drawText(random, 12),
    });
  }
}
