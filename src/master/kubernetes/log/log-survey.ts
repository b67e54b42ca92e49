/** Reads the objects from which log-fences.ts plans a new log, and writes the planned fences. */
import { MasterError } from "../../../common/base/errors.js";
import { decodeEnvelope } from "../../cluster/machine/log-entry.js";
import { takeoverLeader } from "../../cluster/machine/machine.js";
import { markerTextLengthMax, masterSilentMs } from "../limits.js";
import type { LeaseRecords } from "./lease-records.js";
import {
  isFenced,
  type LogSurvey,
  type Marker,
  type NewLogPlan,
  type SurveyedSlot,
} from "./log-fences.js";
import { checksumOf, decodeBatch, type LogRing } from "./log-ring.js";
import { namesNext, type ReservingLog } from "./log-reservations.js";
import type { MasterList } from "./master-list.js";
import type { Restored, Snapshots } from "./snapshots.js";

export interface LogStore {
  readonly ring: LogRing;
  readonly snapshots: Pick<Snapshots, "newest" | "save">;
  readonly masters: Pick<MasterList, "list" | "renew">;
  readonly leaseRecords: () => Promise<LeaseRecords>;
}

/** @throws MasterError `no_leader`. */
export async function surveyLog(store: LogStore): Promise<LogSurvey> {
  const { ring } = store;
  // The ring is read last. So a position that is recorded elsewhere but not there is really lost.
  const [listed, { position: leasePosition, batch: leaseBatch, raftMarks }, snapshot] =
    await Promise.all([store.masters.list(), store.leaseRecords(), store.snapshots.newest()]);
  const slots = new Map<number, SurveyedSlot>();
  for await (const { position, place, uid, next, resourceVersion, data } of ring.list()) {
    const checksum = data === "" ? undefined : checksumOf(data);
    slots.set(place, {
      position,
      uid,
      nextUid: next?.uid,
      resourceVersion,
      checksum,
      marker: markerOf(data),
    });
  }
  const masters = listed.map(({ nodeId, grpcAddress, position, silentMs }) => ({
    nodeId,
    grpcAddress,
    position,
    isRunning: silentMs < masterSilentMs,
  }));
  return { ringSize: ring.size, slots, snapshot, leasePosition, leaseBatch, raftMarks, masters };
}

/**
 * Writes `data` as the claim and as all fences. Returns the place of the snapshot, which the
 * caller may then save. Its checksum links the claim to that snapshot, and to no other position.
 *
 * @throws MasterError `version_conflict` if another process has written since the survey;
 *   `no_leader` if a write was rejected or its outcome is unknown. A new attempt needs a new survey.
 */
export async function writeFences(
  store: LogStore,
  plan: NewLogPlan,
  { data, cluster }: { readonly data: string } & Pick<ReservingLog, "cluster">,
): Promise<Omit<Restored, "state">> {
  const { ring } = store;
  const { claim, fences } = plan;
  const base = claim.position - 1;
  const checksum = checksumOf(data);
  const isReserving = namesNext(claim.position, ring.size, { base, cluster });
  const next = isReserving ? await ring.reserve(claim.position + 1) : undefined;
  for (const { position, over } of [claim, ...fences]) {
    const links = { previous: checksum, ...(position === claim.position && { next }) };
    const response = await ring.put(position, data, over, links);
    if (response.kind === "taken") throw logBusy();
    if (response.kind !== "written") {
      throw new MasterError("no_leader", `the log cannot be written: ${response.why}`);
    }
  }
  if (!isFenced(await surveyLog(store), plan)) throw logBusy();
  return { position: base, base, checksum };
}

export function logBusy(): MasterError {
  return new MasterError("version_conflict", "another master is writing to the log; try again");
}

function markerOf(data: string): Marker | undefined {
  const [entry] = (data.length > markerTextLengthMax ? undefined : decodeBatch(data)) ?? [];
  if (entry === undefined) return undefined;
  if (entry.length === 0) return { kind: "rewrite" };
  const envelope = decodeEnvelope(entry);
  if (typeof envelope === "string" || takeoverLeader(entry) === undefined) return undefined;
  return { kind: "move", moveId: envelope.tag.sequence };
}
