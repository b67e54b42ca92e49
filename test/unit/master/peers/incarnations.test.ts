/** Incarnations and positions travel over real connections. */
import { afterEach, expect, it } from "vitest";

import type { Introduction } from "../../../../src/master/peers/types.js";
import {
  addressOf,
  closeMembers,
  clusterPeersOf,
  startMember,
} from "../../../support/net/peers/members.js";
import { eventually } from "../../../support/processes.js";

afterEach(() => closeMembers());

const lineage = { incarnationId: 2 ** 47, firstTerm: 1.8e15, logTerm: 1.8e15 + 1 };
const newer = { ...lineage, clusterUuid: "c", memberId: 9, nodeId: "m9", address: "m9:9300" };
const original = { incarnationId: 0, firstTerm: 0, logTerm: 3 };

it("after a forced quorum recovery, an old master receives the new master's address", async () => {
  const formation = await clusterPeersOf(2);
  const met: Introduction[] = [];
  const learned: Introduction[] = [];
  const old = await startMember(1, addressOf(formation, 0), {
    handlers: {
      describeData: () => ({ lineage: original }),
      onNewerIncarnation: (master) => learned.push(master),
    },
  });
  const meet = (sender: Introduction): Introduction => {
    met.push(sender);
    return newer;
  };
  const revived = await startMember(9, addressOf(formation, 1), { handlers: { meet } });
  revived.transport.join({ ...formation, members: [] });
  old.transport.join(formation);
  expect(await eventually("a rejection", () => learned[0])).toEqual(newer);
  expect(old.refused).toEqual(["2 superseded"]);
  expect(met).toMatchObject([{ ...original, memberId: 1, address: addressOf(formation, 0) }]);
});

it("a master sends its log position and identity when it first contacts a peer", async () => {
  const formation = await clusterPeersOf(2);
  const startPosition = { term: 5, vote: 4, logIndex: 30, logTerm: 3, commitLogIndex: 20 };
  const seen: unknown[] = [];
  const note = (fact: unknown): undefined => {
    seen.push(fact);
    return undefined;
  };
  const describeData = (): { startPosition: typeof startPosition } => ({ startPosition });
  const one = await startMember(1, addressOf(formation, 0), { handlers: { describeData } });
  const two = await startMember(2, addressOf(formation, 1), {
    handlers: { admit: note, meet: note, onNewerIncarnation: note },
  });
  const sender = { ...newer, ...original };
  await one.transport.probe(addressOf(formation, 1), 5000, { sender, newer });
  two.transport.join(formation);
  one.transport.join(formation);
  await eventually("a hello", () => seen[2]);
  expect(seen).toMatchObject([sender, newer, { startPosition }]);
});

it("after a restore from backup, a former member receives a removal notice", async () => {
  const formation = await clusterPeersOf(2);
  const address = addressOf(formation, 0);
  const old = await startMember(1, address);
  const describeData = (): { lineage: typeof lineage } => ({ lineage });
  const restored = await startMember(9, addressOf(formation, 1), { handlers: { describeData } });
  old.transport.join({ ...formation, members: formation.members.slice(0, 1) });
  restored.transport.join({ ...formation, members: [], removed: [1] });
  restored.transport.onFound({ memberId: 1, nodeId: "m1", address });
  expect(await eventually("a rejection", () => old.refused[0])).toBe("9 removed");
});
