/** The conditions that hold in every state of the search. */
import { mayWrite } from "../../../src/master/cluster/machine/machine.js";
import { backendOf } from "../../../src/common/model/model.js";
import { read } from "./api.js";
import { isOpen, type Machine, otherUuid, ownUuid, type World } from "./model.js";

/** States from which a master on the Kubernetes API could acknowledge a write, now or as a leader. */
function writableOnApi(world: World): Machine[] {
  const readings = [read(world), ...world.pods.map(({ view }) => read(world, view))];
  return readings
    .filter(({ isDamaged }) => !isDamaged)
    .map(({ view }) => view.machine)
    .filter(
      (one) => backendOf(one.cluster) === "kubernetes" && mayWrite(one, "kubernetes", "epoch"),
    );
}

function writableOnRaft({ rafts }: World): Machine[] {
  return rafts.flatMap((raft) =>
    raft !== undefined && isOpen(raft.machine) ? [raft.machine] : [],
  );
}

export function violationIn(world: World): string | undefined {
  const onApi = writableOnApi(world);
  const onRaft = writableOnRaft(world);
  const isOnApi = onApi.some(({ cluster }) => cluster.clusterUuid === ownUuid);
  if (onRaft.length + Number(isOnApi) > 1) return "two sides accept writes";
  const lacksWrite = ({ cluster }: Machine): boolean =>
    cluster.writesCount < (world.acknowledged[cluster.clusterUuid] ?? 0);
  if ([...onApi, ...onRaft].some(lacksWrite)) return "an acknowledged write is lost";
  const { machine } = read(world).view;
  const isReplaced = machine.cluster.clusterUuid === ownUuid && !world.wasDeleted;
  if (isReplaced && otherUuid in world.acknowledged) return "a move has replaced another cluster";
  const everywhere = [machine, ...onApi, ...onRaft];
  return everywhere.some((one) => hasArrivedDespiteCancel(one, world))
    ? "a cancelled move has finished"
    : undefined;
}

function hasArrivedDespiteCancel({ cluster, leader }: Machine, world: World): boolean {
  const move = cluster.backendMove;
  const isOwn = cluster.clusterUuid === ownUuid && move !== undefined;
  return isOwn && backendOf(leader) === move.to && world.cancelledMoveIds.includes(move.id);
}

/**
 * True if a side accepts writes. The masters must be able to reach such a state from every state.
 * After a deletion, an operator may have to help, which the simulator checks.
 */
export function isSettled(world: World): boolean {
  const isLed = (one: Machine): boolean => one.cluster.clusterUuid === ownUuid && isOpen(one);
  return world.wasDeleted || writableOnRaft(world).length > 0 || writableOnApi(world).some(isLed);
}
