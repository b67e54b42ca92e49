import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeEach, describe, expect, it } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import type { S3ClientOptions } from "../../../../../src/node/library/stores/store-options.js";
import type { SealedStore } from "../../../../../src/common/repository/object-store.js";
import { sealedStore } from "../../../../../src/common/repository/sealing.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { MemoryStore } from "../../../../support/repository/memory-store.js";
import {
  hasSeaweed,
  type Seaweed,
  seaweedMissingReason,
  startSeaweed,
} from "../../../../support/repository/seaweed.js";
import {
  content,
  openStores,
  signal,
  testStoreContract,
} from "../../../../support/repository/store-contract.js";
import { scratchDirectory } from "../../../../support/storage/scratch.js";

describe("a store in memory", () => {
  testStoreContract(() => sealedStore(new MemoryStore()));
});

describe("a store in a folder", () => {
  testStoreContract(() => {
    const stores = openStores({ folders: [scratchDirectory()] }, new VirtualClock());
    return stores.find({ type: "fs", path: "a/b" });
  });
});

describe("a store in SeaweedFS", () => {
  let started: Seaweed | undefined;
  let storesCount = 0;
  const server = (): Seaweed => assertDefined(started, "SeaweedFS runs");

  beforeEach(async (context) => {
    if (!hasSeaweed) context.skip(seaweedMissingReason);
    started ??= await startSeaweed();
  }, 120_000);
  afterAll(() => started?.stop(), 60_000);

  function open(changes: Partial<S3ClientOptions> = {}, bucket = server().bucket): SealedStore {
    const s3Clients = new Map([["default", { ...server().options, ...changes }]]);
    const basePath = `my bäckups+&/${storesCount++}`;
    return openStores({ s3Clients }).find({ type: "s3", client: "default", bucket, basePath });
  }

  testStoreContract(open);

  it("reports a wrong key, and uses a corrected file without a restart", async () => {
    const { accessKey, secretKey } = server();
    const keysFile = join(scratchDirectory(), "keys");
    const store = open({ credentials: { keysFile } });
    writeFileSync(keysFile, `access_key: ${accessKey}\nsecret_key: wrong`);
    await expect(store.read("c/format", signal)).rejects.toThrow(/status 403.*s3.keys_file/);
    writeFileSync(keysFile, `access_key: ${accessKey}\nsecret_key: ${secretKey}`);
    await store.write("c/format", content, signal);
  });

  it("reports a missing bucket instead of an empty list", async () => {
    const listing = open({}, "missing").list({ prefix: "", isShallow: true }, signal);
    await expect(listing).rejects.toThrow("create the bucket");
  });
});
