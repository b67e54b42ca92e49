/**
 * Creates backups of the state that this member has applied. A backup is a snapshot file
 * (storage/snapshot/format.ts), which is encoded while it is sent. The state is immutable, so a
 * backup is consistent while writes continue.
 */
import { SnapshotEncoder } from "../../storage/snapshot/format.js";
import { assertDefined } from "../../../common/base/assert.js";
import { MasterError } from "../../../common/base/errors.js";
import type {
  BackupAdmin,
  BackupPiece,
  MemberAdmin,
  MembersView,
  RunningBackup,
} from "../member.js";
import { encodeMeta, itemLines, metaOf } from "../machine/machine-codec.js";
import { hashed, type MachineState } from "../machine/machine.js";
import type { CallOptions, ControlPlane } from "../control-plane.js";
import type { ClusterState } from "../../../common/model/model.js";
import { addFacts, type BackupMaster } from "./backup-reader.js";

export interface BackupSources {
  readonly controlPlane: Pick<ControlPlane, "read" | "nowMs">;
  readonly admin: Pick<MemberAdmin, "members" | "known">;
  readonly state: () => MachineState | undefined;
}

export class StateBackups implements BackupAdmin {
  readonly #sources: BackupSources;

  constructor(sources: BackupSources) {
    this.#sources = sources;
  }

  async backup(options: CallOptions): Promise<RunningBackup> {
    const { controlPlane, state: applied } = this.#sources;
    // Resolves once this member has applied the newest version.
    await controlPlane.read("linearizable", options);
    const masters = await this.#masters(options);
    const state = assertDefined(applied(), "a member that serves reads has a state");
    const { cluster } = state;
    const { clusterUuid, clusterName, version } = cluster;
    if (clusterUuid === "" || state.logIndex === 0) {
      throw new MasterError(
        "no_leader",
        "the cluster has not been formed yet: there is nothing to back up",
      );
    }
    const takenAtMs = Math.round(controlPlane.nowMs());
    await hashed(state);
    const meta = addFacts(encodeMeta(metaOf(state, clusterUuid)), { takenAtMs, masters });
    return {
      clusterUuid,
      clusterName,
      version,
      takenAtMs,
      itemsCount: countItems(cluster),
      pieces: piecesOf(state, meta),
    };
  }

  /**
   * Returns the addresses of the masters, which the backup records because a restore is not allowed
   * while one of these masters runs.
   */
  async #masters(options: CallOptions): Promise<BackupMaster[]> {
    const { admin } = this.#sources;
    const view: MembersView | undefined = await admin.members(options).catch((thrown: unknown) => {
      if (thrown instanceof MasterError) return admin.known();
      throw thrown;
    });
    return (view?.members ?? [])
      .filter(({ grpcAddress }) => grpcAddress !== "")
      .map(({ nodeId, grpcAddress }) => ({ nodeId, grpcAddress }));
  }
}

function* piecesOf(state: MachineState, meta: string): Generator<BackupPiece, undefined> {
  const { logIndex, term, cluster } = state;
  const encoder = new SnapshotEncoder();
  const header = { clusterUuid: cluster.clusterUuid, logIndex, term, meta: Buffer.from(meta) };
  yield { bytes: encoder.begin(header), itemsCount: 0 };
  for (const { text, itemsCount } of itemLines(cluster)) {
    let unreportedCount = itemsCount;
    for (const bytes of encoder.body(Buffer.from(text, "utf8"))) {
      yield { bytes, itemsCount: unreportedCount };
      unreportedCount = 0;
    }
  }
  yield { bytes: Buffer.concat(encoder.end()), itemsCount: 0 };
  return undefined;
}

/** Estimates the number of records without a loop over all shards. */
function countItems(cluster: ClusterState): number {
  const { nodes, absences, indices, tombstones, intents, tokens, templates, moves } = cluster;
  const { backups, settingsHistory, purges, losses } = cluster;
  // The metadata and the settings are one record each, as are the lists of backups, of past
  // settings, of purges and of losses unless they are empty.
  let count =
    2 + [backups, settingsHistory.records, purges, losses].filter((list) => list.length > 0).length;
  for (const map of [nodes, absences, indices, tombstones, intents, tokens, templates, moves]) {
    count += map.size;
  }
  for (const { shards } of indices.values()) count += shards.length;
  return count;
}
