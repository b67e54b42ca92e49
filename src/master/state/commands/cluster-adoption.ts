/**
 * Commands with which masters without indices take over the data nodes of a cluster whose masters
 * were lost. The indices are adopted between the two commands.
 *
 * The takeover changes the state, not Raft. The state has the UUID that the masters show to nodes
 * and clients, and an offset for their epoch. So one log entry changes both in each backend, and
 * the fence of the nodes needs no exception.
 */
import { counted } from "../../../common/base/counted.js";
import { firstNumberOf } from "../../../common/base/unused-numbers.js";
import type { Draft } from "../draft.js";
import { natural, string } from "../../../common/model/codec.js";
import { limits } from "../../../common/model/limits.js";
import { done, rejected, rejection, type CommandResult } from "../outcome.js";
import { changeBlock } from "../settings/protections.js";
import { integerProblem, wordProblem } from "../validation.js";
import { introducedBy } from "../versions.js";
import type { CommandTable } from "./definition.js";

/** Continues with a version and an epoch above those of the lost masters, as a restore does. */
export interface ClusterAdopt {
  readonly kind: "cluster.adopt";
  readonly clusterUuid: string;
  /** Highest epoch or version that a data node has reported. */
  readonly highestKnown: number;
}

/** Shows the state to the data nodes. It has no effect unless a takeover is pending. */
export interface ClusterAdopted {
  readonly kind: "cluster.adopted";
}

/** Leaves enough safe integers for later restores. */
const highestKnownMax = 8e15;
const since = introducedBy("clusterAdoption", "taking over the data nodes of another cluster");

export const clusterAdoptionCommands: CommandTable<ClusterAdopt | ClusterAdopted> = {
  "cluster.adopt": {
    block: changeBlock,
    codec: { clusterUuid: string, highestKnown: natural },
    validate: ({ clusterUuid, highestKnown }) =>
      wordProblem("cluster uuid", clusterUuid, limits.uuidLengthMax) ??
      integerProblem("epoch of the data nodes", highestKnown, { min: 0, max: highestKnownMax }),
    apply: takeOver,
    since,
  },
  "cluster.adopted": {
    codec: {},
    apply: (draft) => {
      const { adopted } = draft.before;
      if (adopted?.isPending) draft.setCluster({ adopted: { ...adopted, isPending: undefined } });
      return done();
    },
    since,
  },
};

function takeOver(draft: Draft, { clusterUuid, highestKnown }: ClusterAdopt): CommandResult {
  const { before, context, version } = draft;
  if (before.indices.size > 0) {
    const text =
      `only masters without indices can take over the data nodes of cluster ${clusterUuid}, and ` +
      `these have ${counted(before.indices.size, "index", "indices")}; check that the nodes ` +
      "list the right masters. If they do, export and delete the indices of these masters first";
    return rejected(rejection("wrong_state", text, { clusterUuid }));
  }
  const highest = Math.max(highestKnown, version, context.epoch);
  const firstVersion = firstNumberOf({ highestKnown: highest, wallMs: context.nowMs, random: 0 });
  const epochOffset = firstVersion - context.epoch;
  draft.setCluster({ adopted: { clusterUuid, firstVersion, epochOffset, isPending: true } });
  draft.skipVersions(firstVersion - version);
  return done();
}
