/** The true history of the metadata of `home`, and the moments that its status has promised. */
import type { ClusterState, IndexRecord } from "../../../src/common/model/model.js";
import { settingLayers } from "../../../src/master/state/settings/transient-settings.js";
import { policyName } from "./config.js";
import type { RepositoryChecker } from "./repository-checker.js";
import type { Site } from "./site.js";

export interface Promised {
  readonly atMs: number;
  /** The state at the time of the promise. */
  readonly state: ClusterState;
  /** True if the moment is from before the election of the leader that has promised it. */
  readonly isInherited: boolean;
}

/** The leader computes the status at an interval. */
const statusAgeMsMax = 1000;

export class Past {
  readonly #home: Site;
  readonly #checker: RepositoryChecker;
  readonly #states: { readonly atMs: number; readonly state: ClusterState }[] = [];
  readonly #promises = new Map<number, Promised>();
  #leader = { epoch: 0, sinceMs: 0 };
  #wrongAtMs = -Infinity;

  constructor(home: Site, checker: RepositoryChecker) {
    this.#home = home;
    this.#checker = checker;
  }

  onState(state: ClusterState): void {
    this.#states.push({ atMs: this.#home.wallMs, state });
  }

  /** A time that the status gives with an exception, or on a wrong clock, is no promise. */
  askStatus(): void {
    const { cluster, state, hasWrongClock } = this.#home;
    const { epoch } = cluster.plane.leader();
    if (epoch !== this.#leader.epoch) this.#leader = { epoch, sinceMs: this.#home.wallMs };
    const health = cluster.controller.leader().snapshots()?.health().policies[0];
    const atMs = health?.restorableAtMs;
    if (hasWrongClock) this.#wrongAtMs = this.#home.wallMs;
    if (atMs === undefined || !health?.isEnabled || health.unprotected.length > 0) return;
    const isRight = this.#home.wallMs - this.#wrongAtMs > statusAgeMsMax;
    if (isRight && health.isKnown && state.repositories.sortedValues()[0]?.id !== undefined)
      this.#promises.set(atMs, { atMs, state, isInherited: atMs < this.#leader.sinceMs });
  }

  /** Returns the promises after the first record, unless their snapshots have been deleted. */
  validPromises(firstRecordMs: number): Promised[] {
    const listedIds = new Set(this.#checker.listed.map(({ head }) => head.id));
    const isKept = ({ state }: Pick<Promised, "state">): boolean => {
      const id = state.snapshotPolicies.get(policyName)?.tasks.creation.lastSuccess?.snapshotId;
      return id !== undefined && listedIds.has(id);
    };
    const keptFromMs = this.#states.findLast((one) => !isKept(one))?.atMs ?? 0;
    const firstKeptMs = this.#states.find(({ atMs }) => atMs > keptFromMs)?.atMs ?? Infinity;
    return [...this.#promises.values()].filter(
      ({ atMs }) => atMs >= Math.max(firstRecordMs, firstKeptMs),
    );
  }

  /** Two clocks that are read in the same millisecond can differ by one. */
  statesAround(momentMs: number): ClusterState[] {
    const first = this.#states.findLastIndex(({ atMs }) => atMs < momentMs - 1);
    return this.#states
      .slice(Math.max(0, first))
      .filter(({ atMs }) => atMs <= momentMs + 1)
      .map(({ state }) => state);
  }
}

/** Describes all that a restore must bring back. It omits UUIDs, versions and paused policies. */
export function metadataLines(
  state: ClusterState,
  isCompared: (index: IndexRecord) => boolean,
): string[] {
  const all = state.indices.sortedValues();
  const compared = all.filter(isCompared);
  const indices = compared.map((index) => withInheritedWrites(index, all, compared));
  const settings = Object.entries(settingLayers(state.settings).persistent);
  return [
    ...indices.map(
      ({ name, mappings, aliases, aliasOptions = {}, stream, lifecycle, settings: own }) =>
        JSON.stringify([
          name,
          mappings,
          aliases,
          aliasOptions,
          stream,
          lifecycle?.policy,
          own.refreshInterval,
        ]),
    ),
    ...state.templates.sortedValues().map(({ name, body }) => `${name} ${body}`),
    ...state.lifecyclePolicies
      .sortedValues()
      .map(({ name, description }) => `${name} ${description}`),
    ...state.snapshotPolicies
      .sortedValues()
      .map(({ name, description }) => `${name} ${description}`),
    ...settings.filter(([key]) => key === changedSetting).map((entry) => entry.join()),
  ];
}

/** If a restore omits the write index of a stream, the highest remaining generation writes. */
function withInheritedWrites(
  index: IndexRecord,
  all: readonly IndexRecord[],
  compared: readonly IndexRecord[],
): IndexRecord {
  const { stream } = index;
  if (stream === undefined) return index;
  const isNewer = ({ stream: other }: IndexRecord): boolean =>
    other?.name === stream.name && other.generation > stream.generation;
  if (!all.some(isNewer) || compared.some(isNewer)) return index;
  const aliasOptions = { ...index.aliasOptions, [stream.name]: { isWriteIndex: true } };
  return { ...index, aliasOptions };
}

export const changedSetting = "cluster.routing.allocation.node_concurrent_recoveries";
