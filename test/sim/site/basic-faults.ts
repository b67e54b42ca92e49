/**
 * The faults of the modes `raft` and `kubernetes`, as a part. The prefix of a kind selects its
 * target: `raft.` a Raft machine, `pod.` a pod or the API server, and `link.` the connection of a
 * Raft master to the API server.
 */
import type { Random } from "../../../src/common/base/random.js";
import { emptyMembership } from "../../../src/master/raft/membership.js";
import type { Membership } from "../../../src/master/raft/types.js";
import { type ClusterState, initialState } from "../../../src/common/model/model.js";
import { noFaults } from "../../support/kubernetes/model-client.js";
import { seenAs } from "../coverage.js";
import { faultKinds, memberKinds } from "../fault-kinds.js";
import { Faults } from "../faults.js";
import { apiFaultKinds } from "../kubernetes/config.js";
import { ApiFaults, type ApiMaster } from "../kubernetes/faults.js";
import { MemberChanges } from "../member-changes.js";
import { NodeIntents } from "../node-intents.js";
import { chance, exponential, pick } from "../seeded.js";
import type { SiteConfig } from "./config.js";
import { type ActivePart, drawStep, type Effect, once, type Part, type Step } from "./part.js";
import type { RaftMachine } from "./raft-machine.js";
import type { SiteMaster } from "./site-master.js";
import type { Site } from "./site.js";

const raftKinds = [...faultKinds, "suspend", ...memberKinds] as const;
const linkKinds = [
  "cutOff",
  "cutOffReset",
  "lossy",
  "late",
  "repeating",
  "slowWire",
  "deadWatch",
] as const;
const memberChangeEveryMs = 5000;

export const basicFaults: Part = {
  name: "common faults",
  required: [
    ...faultKinds.map((kind) => seenAs[kind]),
    ...apiFaultKinds.map((kind) => `fault: ${kind}`),
    ...["add", "remove", "replace"].map((kind) => `member operation done: ${kind}`),
    ...["request lost", "answer lost", "request late"].map((what) => `wire: ${what}`),
  ],
  draw,
  open,
};

function draw(random: Random, config: SiteConfig): Omit<Step, "no">[] {
  const kinds = [
    ...faultKinds.map((kind) => `raft.${kind}`),
    ...apiFaultKinds.map((kind) => `pod.${kind}`),
    ...linkKinds.map((kind) => `link.${kind}`),
    "raft.suspend",
  ].filter(() => chance(random, 0.4));
  const changes = config.unusedCount === 0 ? [] : memberKinds.map((kind) => `raft.${kind}`);
  const steps: Omit<Step, "no">[] = [];
  const add = (choices: readonly string[], everyMs: number): void => {
    let atMs = 2000 + exponential(random, everyMs);
    for (; choices.length > 0 && atMs < config.stormMs; atMs += exponential(random, everyMs)) {
      const lastsMs = exponential(random, config.faultLastsMs);
      steps.push(drawStep(random, pick(random, choices), atMs, lastsMs));
    }
  };
  add(kinds, config.faultEveryMs);
  add(changes, memberChangeEveryMs);
  return steps;
}

function open(site: Site): ActivePart {
  const { world, coverage, machines, pods, network, nodes, server, config } = site;
  const reference = {
    get membershipNow(): Membership {
      return site.raftLeader()?.member?.running?.replica.directory.membership ?? emptyMembership;
    },
    get state(): ClusterState {
      return site.clients.last?.master.member?.controlPlane.local().state ?? initialState();
    },
  };
  const members = new MemberChanges({ world, coverage, masters: machines, reference });
  const intents = new NodeIntents({
    masters: machines,
    nodesCount: nodes.count,
    reference,
    coverage,
  });
  const shared = { world, coverage, nodes, intents };
  const leader = (): number | undefined => site.raftLeader()?.place;
  const raft = new Faults({ ...shared, masters: machines, network, members, leader });
  const { latencyMinMs, latencyMeanMs } = config;
  const api = { ...shared, server, calm: { ...noFaults, latencyMinMs, latencyMeanMs } };
  const link = new ApiFaults({ ...api, masters: machines.map(asApiMaster), leader });
  const podLeader = (): number =>
    Math.max(
      0,
      pods.findIndex((one) => one === site.podLeader()),
    );
  const pod = new ApiFaults({ ...api, masters: pods, leader: podLeader });
  const effects: Record<string, Effect> = {};
  for (const kind of raftKinds) {
    effects[`raft.${kind}`] = once((step, cause) => {
      // A member whose data is damaged needs all the others as its quorum.
      if (site.isDiskDamaged && (kind === "removeMember" || kind === "replaceMember")) return;
      raft.inflict({ ...step, kind, who: targetOf(machines, step, cause) });
    });
  }
  for (const kind of linkKinds) {
    effects[`link.${kind}`] = once((step, cause) => {
      link.inflict({ ...step, kind, who: targetOf(machines, step, cause) });
    });
  }
  for (const kind of apiFaultKinds) {
    effects[`pod.${kind}`] = once((step, cause) => {
      pod.inflict({ ...step, kind, who: targetOf(pods, step, cause) });
    });
  }
  const onCalm = (): void => {
    for (const faults of [raft, link, pod]) faults.heal();
    network.heal();
    server.requestsToThrottleCount = 0;
    nodes.reviveAll();
    for (const machine of machines) {
      machine.mendDisk();
      machine.resume();
    }
  };
  return { effects, onCalm };
}

/** Returns the index of a running master, or -1 for the leader. Prefers the cause of the step. */
function targetOf(
  masters: readonly SiteMaster[],
  { who }: Step,
  cause: SiteMaster | undefined,
): number {
  if (cause !== undefined && masters.includes(cause) && who % 4 !== 0)
    return masters.indexOf(cause);
  const running = masters.filter(({ isUp }) => isUp);
  const master = who < 0 ? undefined : running[who % Math.max(1, running.length)];
  return master === undefined ? -1 : masters.indexOf(master);
}

function asApiMaster(machine: RaftMachine): ApiMaster {
  return {
    place: machine.place,
    clockFaults: machine.clockFaults,
    get client() {
      return machine.client;
    },
    get loop() {
      return machine.loop;
    },
    start: machine.start.bind(machine),
    stop: machine.stop.bind(machine),
    crash: machine.kill.bind(machine),
    transfer: machine.handOver.bind(machine),
  };
}
