/**
 * Follows the metadata that the running policies of one repository select together. So one record
 * is enough for a restore, however many policies there are. A change costs time for its size only.
 */
import type { ClusterState, IndexMetadata } from "../../../../common/model/model.js";
import type { SnapshotPolicy } from "../../../../common/model/snapshot-policy.js";
import { type StateLine, stateLineCodec } from "../../../../common/repository/manifest.js";
import {
  type ChangeLine,
  indexLineName,
  nameOfLine,
  type RecordLine,
} from "../../../../common/repository/records.js";
import type { StateDelta } from "../../../state/changes.js";
import { selectsIndex } from "../index-selection.js";
import { globalLines, repositoryLines } from "./state-lines.js";

export type Scope = Pick<ChangeLine, "policies" | "hasGlobalState">;

export function isUploading({ isEnabled, creation }: SnapshotPolicy): boolean {
  return isEnabled && creation !== undefined;
}

export class MetadataTracker {
  readonly #repository: string;
  #policies: readonly SnapshotPolicy[] = [];
  /** Both by the name of the line. */
  readonly #indices = new Map<string, StateLine>();
  #global = new Map<string, StateLine>();

  constructor(repository: string, state: ClusterState) {
    this.#repository = repository;
    this.#policies = this.#policiesIn(state);
    this.#updateIndices(state, state.indices.keys());
    this.#updateGlobal(state);
  }

  get scope(): Scope {
    return {
      policies: this.#policies.map(({ name }) => name),
      hasGlobalState: this.#policies.some(({ includesGlobalState }) => includesGlobalState),
    };
  }

  allLines(): RecordLine[] {
    return [...this.#indices.values(), ...this.#global.values()].map((line) => ({
      kind: "set",
      line,
    }));
  }

  /** Returns undefined if the record stays the same. */
  note({ before, after, changes }: StateDelta): RecordLine[] | undefined {
    const policies =
      before.snapshotPolicies === after.snapshotPolicies ? this.#policies : this.#policiesIn(after);
    const hasNewScope = versionsOf(policies) !== versionsOf(this.#policies);
    this.#policies = policies;
    const names = hasNewScope
      ? new Set([...before.indices.keys(), ...after.indices.keys()])
      : changes.flatMap((change) => (change.kind === "index" ? change.name : []));
    const isGlobal = globalFields.some((field) => before[field] !== after[field]);
    const lines = [
      ...this.#updateIndices(after, names),
      ...(isGlobal ? this.#updateGlobal(after) : []),
    ];
    return lines.length > 0 || hasNewScope ? lines : undefined;
  }

  #policiesIn({ snapshotPolicies }: ClusterState): SnapshotPolicy[] {
    return snapshotPolicies
      .sortedValues()
      .filter((policy) => policy.repository === this.#repository && isUploading(policy));
  }

  #updateIndices({ indices }: ClusterState, names: Iterable<string>): RecordLine[] {
    const lines: RecordLine[] = [];
    for (const indexName of names) {
      const name = indexLineName(indexName);
      const record = indices.get(indexName);
      if (record === undefined || !this.#policies.some((one) => selectsIndex(one, record))) {
        if (this.#indices.delete(name)) lines.push({ kind: "remove", name });
        continue;
      }
      const line = { kind: "index", index: record } as const;
      if (isSame(this.#indices.get(name), line)) continue;
      this.#indices.set(name, line);
      lines.push({ kind: "set", line });
    }
    return lines;
  }

  #updateGlobal(state: ClusterState): RecordLine[] {
    const all = this.scope.hasGlobalState ? [...globalLines(state), ...repositoryLines(state)] : [];
    const known = this.#global;
    this.#global = new Map(all.map((line) => [nameOfLine(line), line]));
    const removed = [...known.keys()].filter((name) => !this.#global.has(name));
    const changed = [...this.#global].filter(([name, line]) => !isSame(known.get(name), line));
    return [
      ...removed.map((name) => ({ kind: "remove", name }) as const),
      ...changed.map(([, line]) => ({ kind: "set", line }) as const),
    ];
  }
}

const globalFields = [
  "settings",
  "templates",
  "repositories",
  "snapshotPolicies",
  "lifecyclePolicies",
] as const;

function versionsOf(policies: readonly SnapshotPolicy[]): string {
  return policies.map(({ version }) => version).join();
}

/** Records share their unchanged parts, so only a changed one needs its text. */
function isSame(known: StateLine | undefined, line: StateLine): boolean {
  if (known === undefined) return false;
  const [before, after] = [known, line].map((one) => Object.values(one).at(-1) as unknown);
  if (before === after) return true;
  if (known.kind === "index" && line.kind === "index") {
    const fields = new Set([...Object.keys(known.index), ...Object.keys(line.index)]);
    fields.delete("shards");
    return [...(fields as Set<keyof IndexMetadata>)].every(
      (one) => known.index[one] === line.index[one],
    );
  }
  return stateLineCodec.text(known) === stateLineCodec.text(line);
}
