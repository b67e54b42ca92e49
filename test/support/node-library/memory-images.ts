/** The images of the fake engine. A part is JSON, so a changed byte can go unnoticed in it. */
import { assert, assertDefined } from "../../../src/common/base/assert.js";
import type {
  LogRecord,
  ReceivedPart,
  StoredDocument,
  StoreImage,
} from "../../../src/node/library/engine.js";

export const memoryImageKind = "memory-3";

export interface ImagedStore {
  readonly documents: Map<string, StoredDocument>;
  log: LogRecord[];
  /** The items of an incomplete image. */
  staged?: readonly Item[] | undefined;
  /** Number of the images that are not released. */
  pinsCount?: number;
}

type Item =
  | (Omit<StoredDocument, "body"> & { readonly body: string | undefined })
  | (Omit<LogRecord, "bytes"> & { readonly bytes: string });

type Read = <Result>(compute: () => Result) => Promise<Result>;

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");
const bytesOf = (text: string): Buffer => Buffer.from(text, "base64");

/** As in the real engine, the log is not pinned. */
export function pinImage(store: ImagedStore, read: Read): StoreImage {
  const documents = [...store.documents.values()];
  const positions = store.log.map(({ position }) => position);
  const itemAt = (at: number): Item => {
    const document = documents[at];
    if (document !== undefined)
      return { ...document, body: document.body && textOf(document.body) };
    const found = store.log.find(({ position }) => position === positions[at - documents.length]);
    const record = assertDefined(found, "the log keeps the records of an image");
    return { ...record, bytes: textOf(record.bytes) };
  };
  const count = documents.length + positions.length;
  store.pinsCount = (store.pinsCount ?? 0) + 1;
  return {
    totalBytes: 200 * count,
    read: (cursor, bytesTarget) =>
      read(() => {
        const texts: string[] = [];
        let at = Number(cursor);
        for (let bytes = 0; at < count && bytes < bytesTarget; at++)
          bytes += texts[texts.push(JSON.stringify(itemAt(at))) - 1]?.length ?? 0;
        return {
          bytes: Buffer.from(`[${texts.join()}]`),
          cursor: at < count ? String(at) : undefined,
        };
      }),
    release: () => {
      store.pinsCount = (store.pinsCount ?? 0) - 1;
    },
  };
}

export function isUnused({ documents, log }: ImagedStore): boolean {
  return documents.size + log.length === 0;
}

/** Must be called for each batch. */
export function applyImagePart(store: ImagedStore, part: ReceivedPart | undefined): void {
  const earlier = part?.isFirst === false ? store.staged : [];
  store.staged = undefined;
  if (part === undefined) return;
  assert(isUnused(store) && earlier !== undefined, "an empty store gets the parts in their order");
  const items = [...earlier, ...(JSON.parse(Buffer.from(part.bytes).toString()) as Item[])];
  if (!part.isLast) store.staged = items;
  for (const item of part.isLast ? items : []) {
    if ("bytes" in item) store.log.push({ ...item, bytes: bytesOf(item.bytes) });
    else {
      const body = item.body === undefined ? undefined : bytesOf(item.body);
      store.documents.set(item.id, { ...item, body });
    }
  }
}
