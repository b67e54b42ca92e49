/**
 * Rejects requests that would enlarge the cluster state beyond the memory of a master. All masters
 * hold the same state, so the smallest one that responds sets the limit. The check runs before the
 * proposal, because applying an entry must not depend on the memory of a member.
 *
 * It estimates the size of the state. The used memory would include garbage, and fall only long
 * after a deletion.
 */
import { MasterError, rejectionError } from "../../common/base/errors.js";
import { type Finding, newFinding } from "../../common/base/finding.js";
import { type Command, dryRun } from "../state/commands.js";
import type { IndexPurge } from "../state/commands/deleted-indices.js";
import type { ClusterState } from "../../common/model/model.js";
import { addsIndex, growthBytes, isRoutine } from "../state/encoding/state-growth.js";
import { purgedBytes, stateBytes } from "../state/encoding/state-size.js";
import { isEnabled } from "../state/versions.js";
import type { Capacity, ServerDeps } from "./deps.js";
import { memoryPurgesCountMax, memoryWarningPercent, routineMemoryPercent } from "./limits.js";
import type { NewIndex } from "../state/commands/indices.js";

type Deps = Pick<ServerDeps, "controlPlane" | "capacities">;

const remedy = "delete indices or templates, or give all masters more memory";

export class MemoryGuard {
  readonly #deps: Deps;
  /** Growth of the admitted commands that are not applied yet. */
  #pendingBytes = 0;
  /** Their new indices. The estimate for one is low if a deleted index has the same mapping. */
  readonly #pendingIndices = new Set<NewIndex>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /**
   * Proposes the command if it fits. Like a full disk, a full memory purges deleted indices early.
   *
   * @throws MasterError `limit_exceeded`
   */
  async admit<T>(command: Command, propose: (command: Command) => Promise<T>): Promise<T> {
    const { controlPlane, capacities } = this.#deps;
    const { state } = controlPlane.local();
    const addedBytes = capacities === undefined ? 0 : growthBytes(state, command);
    if (capacities === undefined || addedBytes === 0) return propose(command);
    this.#pendingBytes += addedBytes;
    if (addsIndex(command)) this.#pendingIndices.add(command);
    try {
      const known = await capacities(stateBytes(state) + this.#pendingBytes);
      const percent = isRoutine(command, addedBytes) ? routineMemoryPercent : 100;
      const purge = this.#purgeFor(known, percent);
      if (purge !== undefined) {
        // A field stays searchable outside the mapping, so it does not justify a purge.
        if (command.kind === "index.guess")
          throw new MasterError("limit_exceeded", `the cluster state cannot grow; ${remedy}`);
        // A purge cannot be undone, so a command that fails anyway must not cause one.
        this.#requireSuccess(command);
        await propose(purge);
        this.#requirePurged(purge);
      }
      return await propose(command);
    } finally {
      this.#pendingBytes -= addedBytes;
      if (addsIndex(command)) this.#pendingIndices.delete(command);
    }
  }

  /** @throws MasterError with the reason for which the cluster would reject the command. */
  #requireSuccess(command: Command): void {
    const { controlPlane } = this.#deps;
    const { state, leader } = controlPlane.local();
    const nowMs = Math.max(0, Math.round(controlPlane.nowMs()));
    const { result } = dryRun(state, command, { nowMs, epoch: leader.epoch, uuid: "-".repeat(22) });
    if (!result.ok) throw rejectionError(result);
  }

  /** @throws MasterError if the cluster has rejected the purge, for example during a move. */
  #requirePurged({ uuids }: IndexPurge): void {
    const { tombstones } = this.#deps.controlPlane.local().state;
    if (uuids.every((uuid) => tombstones.get(uuid)?.kept === undefined)) return;
    const text =
      "the cluster state cannot grow, because a purge of deleted indices failed; try again";
    throw new MasterError("limit_exceeded", text);
  }

  /** Returns undefined if the pending commands fit without a purge. */
  #purgeFor(capacities: readonly Capacity[], percent: number): IndexPurge | undefined {
    const { state } = this.#deps.controlPlane.local();
    const missingAt = (bytes: number): number =>
      stateBytes(state) + this.#pendingBytes - (bytes * percent) / 100;
    const [least] = capacities
      .filter(({ bytes }) => missingAt(bytes) > 0)
      .map(({ nodeId, bytes, lastingBytes = bytes }) => ({ nodeId, bytes: lastingBytes }))
      .sort((a, b) => a.bytes - b.bytes);
    if (least === undefined) return undefined;
    const missingBytes = missingAt(least.bytes);
    // A purge cannot be undone, so a peak of the heap must not cause one.
    if (missingBytes <= 0) {
      const text =
        `the cluster state cannot grow, because the heap of master [${least.nodeId}] is nearly ` +
        "full; try again in a minute, or give all masters more memory";
      throw new MasterError("limit_exceeded", text);
    }
    const uuids = oldestDeleted(state, missingBytes, this.#pendingIndices);
    if (uuids === undefined) {
      const text =
        `the cluster state cannot grow: it has about ${mebibytes(stateBytes(state))}, and master ` +
        `[${least.nodeId}] has memory for ${mebibytes(least.bytes)}; ${remedy}`;
      throw new MasterError("limit_exceeded", text, { limit: least.bytes });
    }
    const why = { reason: `master ${least.nodeId} needs the memory`, isEarly: true };
    const details = isEnabled(state, "absences") && { reasons: uuids.map(() => why) };
    return { kind: "index.purge", uuids, ...details };
  }
}

/** Returns undefined if all deleted indices together do not free enough. */
function oldestDeleted(
  state: ClusterState,
  missingBytes: number,
  upcoming: Iterable<NewIndex>,
): string[] | undefined {
  const restorable = [...state.tombstones.values()]
    .filter(({ kept }) => kept !== undefined)
    .sort((a, b) => a.deletedAtMs - b.deletedAtMs);
  let freedBytes = 0;
  let count = 0;
  for (const bytes of purgedBytes(state, restorable, upcoming)) {
    freedBytes += bytes;
    count = Math.min(count + 1, memoryPurgesCountMax);
    if (freedBytes >= missingBytes) return restorable.slice(0, count).map((one) => one.indexUuid);
  }
  return undefined;
}

/** The finding of a master about its own memory. */
export function memoryFindings(state: ClusterState, capacityBytes: number): Finding[] {
  const bytes = stateBytes(state);
  if (100 * bytes < memoryWarningPercent * capacityBytes) return [];
  return [
    newFinding("master_memory_low", {
      text: `The cluster state has about ${mebibytes(bytes)}, and its memory holds ${mebibytes(capacityBytes)}`,
      consequences: ["At the limit, deleted indices are purged early, and then growth is rejected"],
      advice: "Delete indices or templates, or give all masters more memory",
      commands: ["index list", "index deleted"],
    }),
  ];
}

function mebibytes(bytes: number): string {
  return `${String(Math.round(bytes / 2 ** 20))} MiB`;
}
