/** The part that moves the cluster in both directions. */
import { exitCode } from "../../../src/common/base/errors.js";
import type { Backend } from "../../../src/common/model/model.js";
import { featureVersionMax, isEnabled } from "../../../src/master/state/versions.js";
import { chance, streamOf } from "../seeded.js";
import {
  type ActivePart,
  type Effect,
  once,
  type Part,
  type Step,
  type Undo,
} from "../site/part.js";
import type { Recovery } from "../site/recovery.js";
import type { SiteMaster } from "../site/site-master.js";
import type { Site } from "../site/site.js";
import { drawEpisodes } from "./episodes.js";
import { growCluster, isWaiting, Operator, otherSide } from "./operator.js";

const pollMs = 500;

export const moves: Part = {
  name: "moves",
  required: [
    ...["raft", "kubernetes"].flatMap((side) => [
      `cluster moved to ${side}`,
      `cancel confirmed: ${side}`,
      `cancel rejected: ${side}`,
      `move rejected: ${side}`,
      `closed by release 0.5: ${side}`,
    ]),
    "cancel unknown: raft",
    "log: move-taken-back",
    "log: taken-over",
    "second takeover rejected",
    "requested move finished without a command",
    "moved after the faults",
  ],
  draw: drawEpisodes,
  open,
};

function open(site: Site): ActivePart {
  const operator = Operator.of(site);
  const machineOf = (master: SiteMaster): Site["machines"][number] | undefined =>
    site.machines.find((one) => one === master);
  return {
    effects: effectsOf(site, operator),
    expectsExit: (master, { code, message }) => {
      const machine = machineOf(master);
      const isSecond = machine !== undefined && isWaiting(machine) && message.includes("--join");
      if (isSecond) site.coverage.count("second takeover rejected");
      // A closed master of the previous release can reach the cluster of a later takeover.
      const isOld = (machine?.options.featureVersion ?? featureVersionMax) < featureVersionMax;
      const isOutdated =
        machine !== undefined &&
        isOld &&
        site.isObsolete(machine) &&
        message.includes("feature versions");
      return (isSecond || isOutdated) && code === exitCode.dataRefused;
    },
    remedies: [
      {
        name: "cluster move --cancel",
        advice: /cluster move --cancel(?! --accept)/,
        run: (master) => {
          if (site.belongsToCluster(master)) operator.cancel(master);
        },
      },
    ],
    onCalm: () => {
      operator.prepare("kubernetes");
    },
    finish: (recovery) => finish(site, operator, recovery),
  };
}

function effectsOf(site: Site, operator: Operator): Record<string, Effect> {
  // The old protocol is unsafe if two moves overlap.
  let mayMoveLikeOldRelease = true;
  const anyMaster = ({ who }: Step): SiteMaster | undefined => {
    const masters = site.reachable();
    return masters[Math.abs(who) % Math.max(1, masters.length)];
  };
  return {
    prepare: once(() => {
      operator.prepare(otherSide(site.clients.side));
    }),
    move: (step) => {
      const master = operator.contactOf(site.clients.side);
      const state = master?.member?.controlPlane.local().state;
      const isOld = state !== undefined && !isEnabled(state, "moveRecord");
      if (master === undefined || !isOld || !mayMoveLikeOldRelease)
        return poll(site, operator, step);
      mayMoveLikeOldRelease = false;
      operator.moveLikeOldRelease(master);
      return undefined;
    },
    moveAnywhere: once((step) => {
      const master = anyMaster(step);
      if (master === undefined) return;
      operator.move(master, step.amount < 0.85 ? otherSide(master.side) : master.side);
    }),
    cancel: once(({ who }) => {
      const master = operator.contactOf(site.clients.side, who);
      if (master !== undefined) operator.cancel(master);
    }),
    cancelAnywhere: once((step) => {
      const master = anyMaster(step);
      if (master !== undefined) operator.cancel(master);
    }),
    deployPods: once(() => {
      operator.prepare("kubernetes");
    }),
    startTakeover: once(operator.startTakeover.bind(operator)),
    grow: once(() => {
      growCluster(site);
    }),
    retireMachines: once(operator.retireMachines.bind(operator)),
    // The flag must have no effect on a member.
    addFlag: once(({ who }) => {
      const members = site.machines.filter(({ isUp, lineage }) => isUp && lineage !== undefined);
      const machine = members[Math.abs(who) % Math.max(1, members.length)];
      if (machine === undefined) return;
      machine.kill();
      machine.fromKubernetes = true;
      machine.start();
    }),
  };
}

/** Repeats the request like the command line program, until the step ends. */
function poll(site: Site, operator: Operator, { who, amount }: Step): Undo {
  const from = site.clients.side;
  let isPolling = true;
  let knownId: number | undefined;
  const onEnd = (repeats: boolean, moveId?: number): void => {
    // Older clients poll without the ID.
    if (amount < 0.5) knownId ??= moveId;
    if (!repeats) return;
    site.world.after(pollMs, () => {
      if (isPolling) send();
    });
  };
  const send = (): void => {
    const master = operator.contactOf(from, who);
    if (master === undefined) onEnd(true);
    else operator.move(master, otherSide(from), onEnd, knownId);
  };
  send();
  return () => {
    isPolling = false;
  };
}

/** An accepted move must finish, and a new move must work. */
async function finish(site: Site, operator: Operator, recovery: Recovery): Promise<void> {
  // A damaged log is a valid reason to give up a move.
  if (operator.checker.isMoveDue && !site.isApiDamaged) {
    await recovery.untilWritten("the requested move finishes", ({ side }) => side === "kubernetes");
    site.coverage.count("requested move finished without a command");
  }
  if (!chance(streamOf(site.seed, "last move"), 0.4)) return;
  // A later copy could hide that the stored log lacks writes.
  if (site.clients.side === "kubernetes") await recovery.restartAll();
  await moveTo(otherSide(site.clients.side), site, recovery);
  site.coverage.count("moved after the faults");
}

/** Starts the masters of that side, and repeats the request until they accept writes. */
export async function moveTo(to: Backend, site: Site, recovery: Recovery): Promise<void> {
  const operator = Operator.of(site);
  const from = otherSide(to);
  let isOpen = false;
  const attempt = (): void => {
    const master = operator.contactOf(from);
    if (master === undefined || isOpen) return;
    operator.prepare(to);
    isOpen = true;
    operator.move(master, to, () => {
      isOpen = false;
    });
  };
  await recovery.untilWritten(`a new move to ${to} finishes`, ({ side }) => side === to, attempt);
}
