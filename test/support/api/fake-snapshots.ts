/** Fakes the leader's access to a repository. Tests add manifests, and set the public fields. */
import { Readable } from "node:stream";

import { assertDefined } from "../../../src/common/base/assert.js";
import type {
  Coverage,
  LeaderSnapshots,
  ListedSnapshot,
  RestoreTestStatus,
  UnreadableSnapshot,
} from "../../../src/master/leader/controller.js";
import type { StateLine } from "../../../src/common/repository/manifest.js";
import type { IndexMetadata } from "../../../src/common/model/model.js";
import { indexSettings } from "../state/commands.js";

export function storedIndex(name: string, overrides: Partial<IndexMetadata> = {}): StateLine {
  const identity = {
    name,
    uuid: `uuid-${name}`,
    version: 1,
    createdAtMs: 1,
    engineKind: "sqlite-1",
  };
  const content = { settings: indexSettings(), mappings: {}, aliases: {} };
  return { kind: "index", index: { ...identity, ...content, state: "open", ...overrides } };
}

export class FakeSnapshots {
  readonly unreadable: UnreadableSnapshot[] = [];
  coverage: Partial<Coverage> = {};
  isHanging = false;
  readonly #clusterUuid: string;
  readonly #snapshots: ListedSnapshot[] = [];
  readonly #lines = new Map<string, readonly StateLine[]>();
  #test: RestoreTestStatus | undefined;

  readonly leader: LeaderSnapshots = {
    verify: () => Promise.resolve({ nodeIds: ["n1"] }),
    refresh: () => (this.isHanging ? new Promise(() => undefined) : Promise.resolve()),
    list: () => ({ snapshots: this.#snapshots, unreadable: this.unreadable }),
    progress: () => undefined,
    readShards: () => Readable.from([]),
    readState: (_, { id }) => Readable.from(assertDefined(this.#lines.get(id), "it is listed")),
    flush: (_, { endedAtMs: fromMs }, uuids) => {
      const coverage = {
        fromMs,
        earliestMs: fromMs,
        untilMs: Infinity,
        possibleUntilMs: this.coverage.untilMs ?? Infinity,
        ...this.coverage,
      };
      return Promise.resolve(new Map(uuids.map((uuid) => [uuid, coverage])));
    },
    flushRecords: () => Promise.resolve(true),
    listRecords: () =>
      Promise.resolve({
        timesOf: () => ({ fromMs: -Infinity, toMs: Infinity }),
        lastUploadBefore: () => undefined,
        handovers: () => [],
        recordAt: () => Promise.resolve(undefined),
        lastFound: () => Promise.resolve([]),
      }),
    cleanUp: () => Promise.resolve(3),
    removeCluster: () => Promise.resolve(7),
    startTest: (_, { id: snapshotId, name: snapshotName }) => {
      const progress = { startedAtMs: 1, endedAtMs: 0, shardsCount: 1, testedShardsCount: 0 };
      this.#test = { snapshotId, snapshotName, state: "IN_PROGRESS", reason: "", ...progress };
      return this.#test;
    },
    testStatus: () => this.#test,
    runPolicy: (name) => Promise.resolve({ id: "id", name: `${name}-now` }),
    health: () => ({ repositories: [], policies: [], wallMs: 0, policyMs: 0 }),
  };

  constructor(clusterUuid: string) {
    this.#clusterUuid = clusterUuid;
  }

  /**
   * The nth snapshot has the ID `idN`, begins n * 10 s after 1970, and takes 2 s.
   * An index with the name `torn` lacks a shard.
   */
  add(name: string, lines: readonly StateLine[], overrides: Partial<ListedSnapshot> = {}): void {
    const number = this.#snapshots.length + 1;
    const id = `id${number}`;
    const indices = lines.flatMap((line) => (line.kind === "index" ? line.index : []));
    this.#lines.set(id, lines);
    this.#snapshots.push({
      id,
      name,
      number,
      folder: `${this.#clusterUuid}/snapshots/${id}/1.1.a/`,
      clusterUuid: this.#clusterUuid,
      clusterName: "test",
      featureVersion: 22,
      result: "SUCCESS",
      reason: "",
      startedAtMs: number * 10_000,
      endedAtMs: number * 10_000 + 2_000,
      includesGlobalState: true,
      metadataJson: "",
      policy: "",
      isExtra: false,
      shardPartsCount: 1,
      statePartsCount: 1,
      indices: indices.map((index) => ({
        ...index,
        isComplete: index.name !== "torn",
        shards: [],
      })),
      storedShardsCount: indices.length,
      failedShardsCount: 0,
      docsCount: 0,
      totalBytes: 0,
      addedBytes: 0,
      firstMarkMs: Infinity,
      hasWholeLog: false,
      failures: [],
      ...overrides,
    });
  }
}
