/** The part that founds a cluster with an older feature version, and raises it later. */
import type { Random } from "../../../src/common/base/random.js";
import { featureVersionMax, featureVersions } from "../../../src/master/state/versions.js";
import { between, exponential } from "../seeded.js";
import type { SiteConfig } from "./config.js";
import { type ActivePart, drawStep, once, type Part, type Step } from "./part.js";
import type { SiteMaster } from "./site-master.js";
import type { Site } from "./site.js";

const budgetMs = 5000;

export const upgrades: Part = {
  name: "upgrades",
  required: ["feature version raised: raft", "feature version raised: kubernetes"],
  draw,
  open,
};

function startsOld(seed: number): boolean {
  return seed % 6 === 0;
}

function draw(random: Random, { stormMs }: SiteConfig): Omit<Step, "no">[] {
  const steps: Omit<Step, "no">[] = [];
  let atMs = between(random, 2000, stormMs / 2);
  for (const kind of ["upgradeMaster", "finishUpgrade"]) {
    for (let count = 0; count < 4; count += 1) {
      steps.push(drawStep(random, kind, atMs, 0));
      atMs += exponential(random, 1000);
    }
  }
  return steps;
}

function open(site: Site): ActivePart {
  /** Places whose process supports only the older version. */
  const outdated = new Set<number>();
  let isPending = startsOld(site.seed);
  if (isPending) site.featureVersion = featureVersions.moveRecord - 1;
  site.onEnded.push((place) => outdated.delete(place));
  const upgrade = (count: number): void => {
    if (isPending) {
      isPending = false;
      site.featureVersion = featureVersionMax;
      for (const { isUp, place } of site.masters) if (isUp) outdated.add(place);
    }
    for (const master of site.masters.filter(({ place }) => outdated.has(place)).slice(0, count)) {
      master.kill();
      master.start();
    }
  };
  const finishUpgrade = (master: SiteMaster | undefined): void => {
    const before = master?.member?.controlPlane.local().state.featureVersion;
    if (master === undefined || before === featureVersionMax) return;
    site.call(master, budgetMs, {
      send: (member, options) => member.upgrade.finishUpgrade(options),
      onDone: ({ featureVersion }) => {
        if (featureVersion !== before)
          site.coverage.count(`feature version raised: ${master.side}`);
      },
    });
  };
  return {
    effects: {
      upgradeMaster: once(() => {
        upgrade(1);
      }),
      finishUpgrade: once(({ who }) => {
        const masters = site.reachable(site.clients.side);
        finishUpgrade(masters[Math.abs(who) % Math.max(1, masters.length)]);
      }),
    },
    remedies: [
      { name: "upgrade finish", advice: /upgrade finish/, run: finishUpgrade },
      {
        name: "member remove",
        advice: /remove lost ones/,
        run: (master) => {
          removeLostMember(site, master);
        },
      },
    ],
    onCalm: () => {
      upgrade(Infinity);
    },
  };
}

/** Removes one member whose machine the operator has retired or reused. */
function removeLostMember(site: Site, master: SiteMaster): void {
  const lost = master.member?.admin.known()?.members.find(({ memberId, nodeId }) => {
    const machine = site.machines.find(({ name }) => name === nodeId);
    const runningId = machine?.transport?.options.memberId ?? memberId;
    return machine?.isUnused === true || runningId !== memberId;
  });
  if (lost === undefined) return;
  const operation = { kind: "remove", memberId: lost.memberId } as const;
  site.call(master, budgetMs, {
    send: ({ admin }, options) => admin.administer(operation, options),
  });
}
