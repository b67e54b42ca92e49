/** Reads the shard copies on the disk of a stopped data node, so that tests can compare them. */
import { createHash } from "node:crypto";
import { readdirSync } from "node:fs";
import { join } from "node:path";

import type { ShardStore } from "../../../src/node/library/engine.js";
import { diskFiles } from "../../../src/node/library/files.js";
import { StoredCopy } from "../../../src/node/library/replication/stored-copy.js";
import { emptyRules } from "../../../src/node/search/fields/index-rules.js";
import { createSqliteEngine } from "../../../src/node/server/sqlite/engine.js";

export interface StoredContent {
  readonly dataDir: string;
  /** Full path of the copy, which starts with `dataDir`. */
  readonly folder: string;
  readonly index: string;
  readonly shard: number;
  /** False if the copy was never written. */
  readonly hasStore: boolean;
  readonly documentsCount: number;
  /** Hash of the ID, sequence number, term, version and body of each undeleted document. */
  readonly hash: string;
}

/** Lists the copies that have valid metadata. Each is in `shards/i-<index UUID>.<shard>`. */
export async function copiesIn(
  dataDir: string,
): Promise<Pick<StoredContent, "dataDir" | "folder" | "index" | "shard">[]> {
  const names = readdirSync(join(dataDir, "shards")).filter((name) => name.startsWith("i-"));
  const copies = names.map(async (name) => {
    const folder = join(dataDir, "shards", name);
    const metadata = await StoredCopy.recordIn(diskFiles, folder);
    if (metadata === undefined) return [];
    return [{ dataDir, folder, index: metadata.indexName, shard: metadata.shard }];
  });
  return (await Promise.all(copies)).flat();
}

/** Counts and hashes the documents of each copy. Throws DamagedStoreError for a corrupt copy. */
export async function storedContents(
  dataDirs: readonly string[],
  includesIndex: (index: string) => boolean,
): Promise<StoredContent[]> {
  const engine = createSqliteEngine({
    rulesOf: () => Promise.resolve(emptyRules),
    writeThreadsCount: 1,
  });
  const contents: StoredContent[] = [];
  try {
    const copiesByDirectory = await Promise.all(dataDirs.map(copiesIn));
    for (const copy of copiesByDirectory.flat()) {
      if (!includesIndex(copy.index)) continue;
      if ((await StoredCopy.recordIn(diskFiles, copy.folder))?.hasStore === false) {
        const hash = await hashDocuments(engine.openEmpty(join(copy.folder, "store")));
        contents.push({ ...copy, hasStore: false, documentsCount: 0, hash });
        continue;
      }
      const store = await engine.open(join(copy.folder, "store"));
      try {
        await store.check();
        const { documentsCount } = store.sizes;
        contents.push({
          ...copy,
          hasStore: true,
          documentsCount,
          hash: await hashDocuments(store),
        });
      } finally {
        await store.close();
      }
    }
  } finally {
    await engine.stop();
  }
  return contents;
}

async function hashDocuments(store: ShardStore): Promise<string> {
  const hash = createHash("sha256");
  for (let afterId: string | undefined = ""; afterId !== undefined;) {
    // A page has about 1 MiB of documents. It is empty when no documents remain.
    const page = await store.scan(afterId, 2 ** 20);
    for (const { id, sequence, term, version, body } of page) {
      if (body === undefined) continue; // A deleted document.
      hash.update(JSON.stringify([id, sequence, term, version, body.length])).update(body);
    }
    afterId = page.at(-1)?.id;
  }
  return hash.digest("hex").slice(0, 16);
}
