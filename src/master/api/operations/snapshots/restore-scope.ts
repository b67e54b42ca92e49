/** Finds the indices of a restore, and the snapshots that can provide them. It reads no objects. */
import { errorText, hasErrorCode, MasterError } from "../../../../common/base/errors.js";
import type { Steps } from "../../../../common/base/steps.js";
import type { ListedSnapshot, RecordHistory } from "../../../leader/controller.js";
import type { HandlerRequest } from "../../../../common/net/protocol/methods.js";
import { type CatalogEntry, findRestorable } from "./catalog.js";
import { expressionParts, selectAmong } from "./content.js";
import { type Moment, timeText } from "./moments.js";
import { labelOf } from "./names.js";

type Request = HandlerRequest<"RestoreSnapshot">;

export interface RestoreScope {
  /** Newest first. All are from one cluster. */
  readonly snapshots: readonly ListedSnapshot[];
  /** The UUID of each selected index, by its name. */
  readonly uuids: ReadonlyMap<string, string>;
}

/** Returns the range in which the snapshot has ended according to the records. */
export type RecordedEnd = (snapshot: ListedSnapshot) => ReturnType<RecordHistory["timesOf"]>;

/** @throws MasterError */
export function* restoreScope(
  request: Request,
  entries: readonly CatalogEntry[],
  moment: Moment | undefined,
  { ownUuid, endOf }: { readonly ownUuid: string; readonly endOf: RecordedEnd },
): Steps<RestoreScope> {
  const allowed = entries.filter(({ clusterUuid }) =>
    ["", clusterUuid].includes(request.cluster_uuid),
  );
  const candidates =
    request.snapshot === ""
      ? snapshotsBefore(moment, request, allowed, endOf)
      : [namedSnapshot(request, allowed, ownUuid)];
  const scopes = new Map<string, RestoreScope>();
  for (const [uuid, snapshots] of Map.groupBy(candidates, ({ clusterUuid }) => clusterUuid)) {
    scopes.set(uuid, { snapshots, uuids: yield* selectIndices(request, snapshots) });
  }
  return chooseCluster(scopes, ownUuid);
}

/** Rejects a missing name. Call it for the chosen cluster, because another could have had it. */
export function* requireNames(request: Request, names: Iterable<string>): Steps<void> {
  try {
    if (!request.ignore_unavailable) yield* selectAmong(request, names);
  } catch (thrown) {
    // Clients of OpenSearch name a snapshot, and expect the usual error.
    if (request.snapshot !== "" || !hasErrorCode(thrown, "index_not_found")) throw thrown;
    const text =
      `${errorText(thrown)} in the snapshots up to that time; ` +
      "'quidditch-admin snapshot list --index NAME' shows the snapshots of an index";
    throw new MasterError("restore_rejected", text);
  }
}

function namedSnapshot(
  { repository, snapshot: name }: Request,
  entries: readonly CatalogEntry[],
  ownUuid: string,
): ListedSnapshot {
  const snapshot = findRestorable(name, entries, ownUuid);
  if (snapshot !== undefined) return snapshot;
  throw new MasterError("restore_rejected", `${labelOf(repository, name)} snapshot does not exist`);
}

function snapshotsBefore(
  moment: Moment | undefined,
  { repository, cluster_uuid: cluster }: Request,
  entries: readonly CatalogEntry[],
  endOf: RecordedEnd,
): ListedSnapshot[] {
  const usable = entries
    .filter((entry) => entry.kind === "finished")
    .filter(({ result }) => result !== "FAILED");
  const untilMs = typeof moment === "number" ? moment : Infinity;
  // One of these clocks can have been ahead.
  const earlier = usable.filter(
    (one) => Math.min(one.startedAtMs, one.firstMarkMs, endOf(one).toMs) <= untilMs,
  );
  if (earlier.length > 0) return earlier.reverse();
  const [oldest] = usable;
  const unreadable = entries.find((entry) => entry.kind === "unreadable");
  const rest =
    oldest === undefined
      ? `that can be restored; ${unreadable?.reason ?? "check its location"}`
      : `before ${timeText(untilMs)}; use a time after ${timeText(oldest.endedAtMs)}`;
  const owner = cluster === "" ? "" : "of that cluster ";
  throw new MasterError("restore_rejected", `[${repository}] has no snapshot ${owner}${rest}`);
}

export function* namesIn(snapshots: readonly ListedSnapshot[]): Steps<ReadonlySet<string>> {
  const names = new Set<string>();
  for (const { indices } of snapshots) {
    for (const { name } of indices) names.add(name);
    yield;
  }
  return names;
}

/**
 * A pattern must not revive each index that was deleted long ago. So it searches the snapshots of
 * each policy only back to the first scheduled one with a match. Manual snapshots can take the
 * place of extra ones, so they are searched as far, or without a policy back to the first match.
 * The archive of a lifecycle policy has one index, so it ends no search. The name of an index
 * searches all snapshots, and that of a data stream counts as a pattern.
 */
function* selectIndices(
  { indices }: Request,
  snapshots: readonly ListedSnapshot[],
): Steps<ReadonlyMap<string, string>> {
  const selection = { indices, ignore_unavailable: true };
  const selected = new Set(yield* selectAmong(selection, yield* namesIn(snapshots)));
  const named = new Set(expressionParts(indices));
  const hasPolicy = snapshots.some(
    (one) => one.policy !== "" && one.indices.some(({ name }) => selected.has(name)),
  );
  const searchedPolicies = new Set<string>();
  const uuids = new Map<string, string>();
  for (const { indices: stored, policy, isExtra, isArchive } of snapshots) {
    const matches = stored.filter(
      ({ name }) => selected.has(name) && (named.has(name) || !searchedPolicies.has(policy)),
    );
    for (const { name, uuid } of matches) if (!uuids.has(name)) uuids.set(name, uuid);
    const isSupplement = isExtra || isArchive === true || (hasPolicy && policy === "");
    if (!isSupplement && matches.some(({ name }) => !named.has(name))) {
      searchedPolicies.add(policy).add("");
    }
    yield;
  }
  return uuids;
}

/** A new cluster can already have its own snapshots, but without the requested indices. */
function chooseCluster(scopes: ReadonlyMap<string, RestoreScope>, ownUuid: string): RestoreScope {
  const matching = new Map([...scopes].filter(([, { uuids }]) => uuids.size > 0));
  const choices = matching.size > 0 ? matching : scopes;
  const chosen = choices.size === 1 ? [...choices.values()][0] : choices.get(ownUuid);
  if (chosen !== undefined) return chosen;
  const clusters = [...choices].map(
    ([uuid, { snapshots }]) => `${uuid} (until ${timeText(snapshots[0]?.endedAtMs ?? 0)})`,
  );
  const text = "several clusters have snapshots; choose one with --cluster or [cluster_uuid]: ";
  throw new MasterError("restore_rejected", text + clusters.join(", "));
}
