/** The Kubernetes API of the search: reading the log, and the arrival of requests. */
import {
  isFenced,
  type LogSurvey,
  type Marker,
  type NewLogPlan,
} from "../../../src/master/kubernetes/log/log-fences.js";
import { backendOf } from "../../../src/common/model/model.js";
import {
  acknowledging,
  applied,
  emptyMachine,
  type Entry,
  type Flight,
  limited,
  progress,
  type Request,
  ringSize,
  type Slot,
  type Step,
  type View,
  type World,
} from "./model.js";

export interface Reading {
  readonly view: View;
  readonly isDamaged: boolean;
}

const emptyView: View = { position: 0, base: 0, checksum: undefined, machine: emptyMachine };

export function slotAt({ slots }: World, position: number): Slot | undefined {
  return slots[position % ringSize];
}

/** Reads from `start`, or as a new master, to the end of the log or to the first damage. */
export function read(world: World, start: View = world.snapshot ?? emptyView): Reading {
  const { snapshot, leasePosition } = world;
  for (let view = start; ;) {
    const next = view.position + 1;
    const slot = slotAt(world, next);
    if (slot?.position === next && isLinked(view, slot)) {
      view = after(view, slot);
    } else if (snapshot !== undefined && snapshot.position > view.position) {
      view = snapshot;
    } else {
      const isMissing = slot === undefined && next - ringSize > view.base;
      const isDamaged = isMissing || (slot?.position ?? 0) >= next || leasePosition > view.position;
      return { view, isDamaged };
    }
  }
}

function isLinked({ checksum }: View, { previous }: Slot): boolean {
  return checksum === undefined || previous === undefined || checksum === previous;
}

function after(view: View, { position, id, entry }: Slot): View {
  return { position, base: view.base, checksum: id, machine: applied(view.machine, entry) };
}

export function surveyOf(world: World): LogSurvey {
  const slots = world.slots.flatMap((slot, place) => {
    if (slot === undefined) return [];
    const { position, id, entry } = slot;
    return [
      [
        place,
        { position, resourceVersion: String(id), checksum: id, marker: markerOf(entry) },
      ] as const,
    ];
  });
  const { snapshot, leasePosition } = world;
  const masters = world.pods.map(({ published }) => ({
    nodeId: "",
    grpcAddress: "",
    position: published,
    isRunning: true,
  }));
  const place = snapshot && { position: snapshot.position, base: snapshot.base };
  return { ringSize, slots: new Map(slots), snapshot: place, leasePosition, masters };
}

function markerOf(entry: Entry): Marker | undefined {
  if (entry.kind === "rewrite") return { kind: "rewrite" };
  const isOfRaft = entry.kind === "epoch" && backendOf(entry.leader) === "raft";
  return isOfRaft ? { kind: "move", moveId: entry.moveId } : undefined;
}

/** `writer` is a small number that distinguishes the masters. */
export function slotOf(position: number, entry: Entry, writer: number, previous?: number): Slot {
  return { position, id: position * 16 + writer, previous, entry };
}

/** Appends after `view`. If the ring is full, saves a snapshot first. */
export function appending(world: World, view: View, entry: Entry, writer: number): Request[] {
  const position = view.position + 1;
  const over = slotAt(world, position)?.id.toString();
  const put = { kind: "put", slot: slotOf(position, entry, writer, view.checksum), over } as const;
  const hasRoom = position - ringSize <= (world.snapshot?.position ?? 0);
  return hasRoom ? [put] : [{ kind: "snapshot", view }, put];
}

export function startingLog(
  plan: NewLogPlan,
  first: { readonly entry: Entry; readonly writer: number },
  machine: View["machine"],
): Request[] {
  const checksum = -plan.claim.position;
  const puts = [plan.claim, ...plan.fences].map(
    ({ position, over }) =>
      ({ kind: "put", slot: slotOf(position, first.entry, first.writer, checksum), over }) as const,
  );
  const base = plan.claim.position - 1;
  return [
    ...puts,
    { kind: "verify", plan },
    { kind: "snapshot", view: { position: base, base, checksum, machine } },
  ];
}

export function conflicts(world: World, request: Request): boolean {
  if (request.kind === "verify") return !isFenced(surveyOf(world), request.plan);
  return (
    request.kind === "put" && slotAt(world, request.slot.position)?.id.toString() !== request.over
  );
}

/** Carries out a request that has no conflict. */
export function arrived(world: World, request: Request): World {
  if (request.kind === "put") {
    return { ...world, slots: world.slots.with(request.slot.position % ringSize, request.slot) };
  }
  if (request.kind === "verify") return world;
  const isNewer = request.view.position > (world.snapshot?.position ?? 0);
  return isNewer ? { ...world, snapshot: request.view } : world;
}

export function sending(world: World, flight: Flight): World {
  return flight.requests.length === 0 ? world : { ...world, flights: [...world.flights, flight] };
}

export function* apiSteps(world: World): Generator<Step, void> {
  for (const [at, flight] of world.flights.entries()) {
    const [request, ...requests] = flight.requests;
    if (request === undefined) continue;
    const others = { ...world, flights: world.flights.toSpliced(at, 1) };
    const next = sending(arrived(others, request), { ...flight, requests });
    yield progress(
      `${describe(request)} arrives`,
      flight.pod === undefined ? next : answered(next, flight.pod, request),
    );
  }
  if (world.budget.deletions > 0) yield* deletions(world);
}

export function describe(request: Request): string {
  if (request.kind !== "put") return request.kind === "verify" ? "the second survey" : "a snapshot";
  return `position ${String(request.slot.position)} (${request.slot.entry.kind})`;
}

/** A master applies its own write when the response arrives, without reading the log. */
function answered(world: World, at: number, request: Request): World {
  const pod = world.pods[at];
  if (pod?.view === undefined || request.kind !== "put") return world;
  if (request.slot.position !== pod.view.position + 1) return world;
  const view = after(pod.view, request.slot);
  const pods = world.pods.with(at, { ...pod, view });
  return acknowledging({ ...world, pods }, pod.view.machine, view.machine);
}

/**
 * The Lease records the newest position. Without any record of it, a deletion of the newest object
 * is a restore of etcd that no master can notice.
 */
function* deletions(world: World): Generator<Step, void> {
  const positions = world.slots.map((slot) => slot?.position ?? 0);
  const leasePosition = Math.max(world.leasePosition, ...positions);
  const marked = { ...world, leasePosition, wasDeleted: true };
  for (const [place, slot] of world.slots.entries()) {
    if (slot === undefined) continue;
    const slots = world.slots.with(place, undefined);
    yield* limited("deletions", `position ${String(slot.position)} is deleted`, {
      ...marked,
      slots,
    });
  }
  if (world.snapshot !== undefined) {
    yield* limited("deletions", "the snapshot is deleted", { ...marked, snapshot: undefined });
  }
  const slots = world.slots.map(() => undefined);
  yield* limited("deletions", "the log is deleted", { ...marked, slots, snapshot: undefined });
}
