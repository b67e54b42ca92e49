/** Reads the objects on the API server directly, without the product's code for the log. */
import type { ModelServer } from "../../support/kubernetes/model-server.js";

export type Plural = "quidditchlogs" | "quidditchsnapshots" | "quidditchmasters" | "leases";

export interface StoredName {
  /** Path for a request. */
  readonly path: string;
  readonly name: string;
  /** Log position that the object holds or reports. */
  readonly position: number;
  readonly uid: string;
  /** UID of the log object for the next position, if this object names one. */
  readonly nextUid: string | undefined;
}

interface Content {
  readonly position?: number;
  readonly data?: string;
  readonly chunks?: number;
  readonly writer?: string;
}

export class StoredObjects {
  readonly #objects: ReturnType<ModelServer["backup"]>["objects"];

  constructor(server: ModelServer) {
    this.#objects = server.backup().objects;
  }

  /** Sorted by position. */
  of(plural: Plural): (StoredName & Content)[] {
    const [path = "", objects] = [...this.#objects].find(([key]) => key.endsWith(plural)) ?? [];
    const all = [...(objects?.values() ?? [])].map(({ metadata, spec, status }) => {
      const content = { ...(spec as Content), ...(status as Content | undefined) };
      const { name, uid, annotations } = metadata;
      const stored = content.position ?? Number(annotations?.["quidditch.io/position"] ?? 0);
      const position = isReserved(content) ? 0 : stored;
      const [nextUid] = annotations?.["quidditch.io/next"]?.split(" ") ?? [];
      return { ...content, path: `${path}/${name}`, name, position, uid, nextUid };
    });
    return all.sort((a, b) => a.position - b.position);
  }

  /** Highest position that a master at `from` can reach with the log and the snapshot. */
  reachFrom(from: number): number {
    const batches = this.of("quidditchlogs").filter(({ data }) => data !== "");
    const positions = new Set(batches.map(({ position }) => position));
    let position = Math.max(from, this.#snapshotPosition());
    while (positions.has(position + 1)) position += 1;
    return position;
  }

  /** True if the objects prove to a new master that it cannot read the log to its end. */
  showsGap(): boolean {
    const reach = this.reachFrom(0);
    const startsLog = (one: StoredName): boolean => one.position === reach && isFirstSnapshot(one);
    if (this.of("quidditchsnapshots").some(startsLog)) return true;
    const objects = this.of("quidditchlogs");
    const nextUid = objects.find(({ position }) => position === reach)?.nextUid;
    const next = objects.find(({ uid }) => uid === nextUid);
    return nextUid !== undefined && next?.position !== 0;
  }

  /** Highest position that the Lease or the snapshot records. */
  recordedPosition(): number {
    const pointers = this.of("quidditchsnapshots").filter(({ chunks }) => chunks !== undefined);
    return Math.max(0, ...[...pointers, ...this.of("leases")].map(({ position }) => position));
  }

  /** Version in the mark of the Raft masters, or 0. */
  markedVersion(clusterUuid: string): number {
    const [, leases] = [...this.#objects].find(([key]) => key.endsWith("leases")) ?? [];
    const [lease] = leases?.values() ?? [];
    const marks = lease?.metadata.annotations?.["quidditch.io/on-raft"]?.split(",") ?? [];
    return Number.parseInt(marks.find((one) => one.endsWith(` ${clusterUuid}`)) ?? "0", 10);
  }

  /** Highest position that the log, the Lease or the snapshot has. */
  highestPosition(): number {
    return Math.max(this.recordedPosition(), this.of("quidditchlogs").at(-1)?.position ?? 0);
  }

  /** 0 if there is no complete snapshot. */
  #snapshotPosition(): number {
    const all = this.of("quidditchsnapshots");
    const {
      position = 0,
      chunks = 0,
      writer = "",
    } = all.find((one) => one.chunks !== undefined) ?? {};
    const prefix = `sim-${String(position)}-${writer}-`;
    return all.filter(({ name }) => name.startsWith(prefix)).length === chunks ? position : 0;
  }
}

/** True for the content of a log object that was created ahead, and is not written yet. */
export function isReserved(spec: unknown): boolean {
  const { position, data } = spec as Content;
  return position === 1 && data === "";
}

/** True for the content of the snapshot with which a copy or a rewritten log starts. */
export function isFirstSnapshot(spec: unknown): boolean {
  const { chunks, position, data = "{}" } = (spec ?? {}) as Content;
  return chunks !== undefined && (JSON.parse(data) as { readonly base?: number }).base === position;
}
