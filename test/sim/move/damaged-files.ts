/**
 * Damages one small file of the master that has taken the cluster over. That master must not take
 * the cluster over again, although its configuration may still have --from-kubernetes.
 */
import { exitCode } from "../../../src/common/base/errors.js";
import { dataPaths } from "../../../src/master/storage/data-directory.js";
import { chance, streamOf } from "../seeded.js";
import type { ActivePart, Part } from "../site/part.js";
import { dataDir, type RaftMachine } from "../site/raft-machine.js";
import type { Recovery } from "../site/recovery.js";
import type { Site } from "../site/site.js";
import { growCluster } from "./operator.js";

const paths = dataPaths(dataDir);
const withoutFormationMs = 1500;
const budgetMs = 5000;

export const damagedFiles: Part = {
  name: "damaged files",
  required: ["first master rejoined after damage", "first master started without its formation"],
  draw: () => [],
  open,
};

function open(site: Site): ActivePart {
  const random = streamOf(site.seed, "damaged files");
  let damaged: RaftMachine | undefined;
  const finish = async (recovery: Recovery): Promise<void> => {
    const first = site.machines.find(
      (one) => one.lineage === one.standing()?.memberId && one.isUp && !site.isObsolete(one),
    );
    if (first?.lineage === undefined || !isSettledOnRaft(site) || site.findings.isFailed()) return;
    site.isDiskDamaged = true;
    first.fromKubernetes = chance(random, 0.7);
    if (chance(random, 0.4)) await flipBit(site, first, recovery);
    else {
      damaged = first;
      await removeFormation(site, first);
      damaged = undefined;
    }
    await recovery.untilWritten("one side accepts writes after the damage");
  };
  return {
    effects: {},
    expectsExit: (master, { code }) => master === damaged && code === exitCode.dataRefused,
    finish,
  };
}

function isSettledOnRaft({ clients, machines }: Site): boolean {
  return clients.side === "raft" && machines.every((one) => one.moveAdmin?.isMoving !== true);
}

async function flipBit(site: Site, first: RaftMachine, recovery: Recovery): Promise<void> {
  const votersOf = (): readonly number[] => {
    const membership = site.raftLeader()?.member?.running?.replica.directory.membership;
    return membership?.votersOutgoing.length === 0 ? membership.voters : [];
  };
  growCluster(site);
  await site.pass(4000);
  const voters = site.machines.filter((one) => votersOf().includes(one.standing()?.memberId ?? 0));
  // The other voters must be a quorum.
  if (voters.length < 3 || voters.length < votersOf().length || !voters.includes(first)) return;
  // A `member replace` that is under way removes this master for good.
  const members = site.raftLeader()?.member?.running?.replica.directory.members ?? [];
  if (members.some(({ replaces }) => replaces === first.standing()?.memberId)) return;
  first.kill();
  site.note(`a bit flips in the file boots of ${first.name}`);
  first.disk.damage(paths.boots, (bytes) =>
    bytes.map((byte, at) => (at === bytes.length - 2 ? byte ^ 1 : byte)),
  );
  first.start();
  await recovery.until(
    `${first.name} rejoins`,
    () => votersOf().includes(first.standing()?.memberId ?? 0),
    () => {
      addIfAdvised(site, first);
    },
  );
  site.coverage.count("first master rejoined after damage");
}

/** A `member replace` or `member remove` from before the damage can remove the old identity. */
function addIfAdvised(site: Site, { member, peerAddress }: RaftMachine): void {
  const leader = site.raftLeader();
  if (leader === undefined || member?.waitsBecause?.includes("member add") !== true) return;
  const operation = { kind: "add", peerAddress, suffrage: "voter" } as const;
  site.call(leader, budgetMs, {
    send: ({ admin }, options) => admin.administer(operation, options),
  });
}

/** The operator follows advice to set --from-kubernetes, and later finds the file again. */
async function removeFormation(site: Site, first: RaftMachine): Promise<void> {
  first.kill();
  site.note(`the file formation of ${first.name} is removed`);
  const bytes = first.disk.bytesOf(paths.formation);
  const identity = first.disk.bytesOf(paths.identity);
  first.disk.deleteFile(paths.formation);
  first.start();
  await site.pass(withoutFormationMs);
  if (first.exit?.message.includes("start it with --from-kubernetes") === true) {
    first.fromKubernetes = true;
    first.start();
    await site.pass(withoutFormationMs);
  }
  site.coverage.count("first master started without its formation");
  site.clients.read(first);
  await site.pass(withoutFormationMs);
  first.kill();
  const isSameMember = Buffer.compare(identity, first.disk.bytesOf(paths.identity)) === 0;
  if (isSameMember && first.disk.stat(paths.formation) === undefined) {
    first.disk.putFile(paths.formation, bytes);
  }
  first.start();
}
