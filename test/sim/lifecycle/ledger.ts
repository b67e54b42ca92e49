/** Records the lines that primaries have acknowledged, and finds them in indices and snapshots. */
import { textOf } from "../../../src/node/library/call-error.js";
import type { StoredDocument } from "../../../src/node/library/engine.js";
import { chainFolder, snapshotsFolder } from "../../../src/common/repository/keys.js";
import { type IndexRecord, primaryOf } from "../../../src/common/model/model.js";
import { listedFolderOf } from "../snapshots/repository-checker.js";
import { SnapshotReader } from "../snapshots/stored-snapshots.js";
import type { LifecycleScene } from "./scene.js";

export class Ledger {
  readonly #scene: LifecycleScene;
  /** The UUID of the index of each line. */
  readonly #uuids = new Map<string, string>();
  /** The text in the snapshot of each deleted index, by UUID. */
  readonly #archived = new Map<string, string>();

  constructor(scene: LifecycleScene) {
    this.#scene = scene;
    scene.onAcknowledged = (_node, { target, operations }) => {
      for (const { source } of operations) this.#add(source.toString(), target?.index_uuid ?? "");
    };
  }

  get linesCount(): number {
    return this.#uuids.size;
  }

  /** The index exists again, and can get further lines. */
  revive({ uuid }: IndexRecord): void {
    this.#archived.delete(uuid);
  }

  /** Must be called when a policy deletes an index that has passed a `snapshot` action. */
  checkArchive(index: IndexRecord): void {
    try {
      const text = bodiesOf(this.#readArchive(index));
      this.#archived.set(index.uuid, text);
      this.#checkLines(index, text, "archive");
    } catch (error) {
      this.#scene.findings.add("archive", `${index.name} is deleted, but ${textOf(error)}`);
    }
  }

  checkPrimaries(index: IndexRecord): void {
    const documents = index.shards.flatMap((shard) => {
      const node = this.#scene.nodes.find(({ nodeId }) => nodeId === primaryOf(shard)?.nodeId);
      const copy = node?.find(index.uuid, shard.number);
      return [...((copy && node?.storeOf(copy))?.documents.values() ?? [])];
    });
    this.#checkLines(index, bodiesOf(documents), "writes");
  }

  #add(line: string, uuid: string): void {
    const { findings } = this.#scene;
    if ((this.#uuids.get(line) ?? uuid) !== uuid)
      findings.add("writes", `two indices have ${line}`);
    this.#uuids.set(line, uuid);
    this.#scene.note(`  ${uuid} acknowledges ${line}`);
    const isLost = this.#archived.get(uuid)?.includes(line) === false;
    if (isLost) findings.add("archive", `${line} is acknowledged after the deletion of ${uuid}`);
  }

  #checkLines({ name, uuid }: IndexRecord, text: string, checker: string): void {
    for (const [line, owner] of this.#uuids) {
      const isLost = owner === uuid && !text.includes(line);
      if (isLost) this.#scene.findings.add(checker, `${line} of ${name} is lost`);
    }
  }

  /** Omits the logs of the chains, because the proof does not read them. */
  #readArchive({ uuid: indexUuid, lifecycle }: IndexRecord): StoredDocument[] {
    const { store, state } = this.#scene;
    const { clusterUuid } = state;
    const id = lifecycle?.snapshot?.id ?? "";
    const prefix = `${snapshotsFolder(clusterUuid)}${id}/`;
    const keys = [...store.objects.keys()].filter((key) => key.startsWith(prefix));
    const folder = listedFolderOf(new Set(keys));
    if (folder === undefined || state.snapshotJobs.has(id)) throw new Error("it has no snapshot");
    const reader = new SnapshotReader(store.objects);
    const stored = reader.manifest(folder).indices.find(({ uuid }) => uuid === indexUuid);
    if (stored?.failures.length !== 0) throw new Error("its snapshot lacks a shard");
    const documents = stored.shards.flatMap(({ number: shard, chain }) =>
      reader.base(chainFolder({ clusterUuid, indexUuid, shard, chain })),
    );
    const damaged = [...reader.usedKeys].find((key) => store.damagedKeys.has(key));
    if (damaged !== undefined) throw new Error(`${damaged} is damaged`);
    return documents;
  }
}

function bodiesOf(documents: readonly StoredDocument[]): string {
  return Buffer.concat(documents.flatMap(({ body }) => (body ? [body] : []))).toString();
}
