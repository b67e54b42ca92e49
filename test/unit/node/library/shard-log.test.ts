import { status } from "@grpc/grpc-js";
import { expect, it } from "vitest";

import type { ShardStore } from "../../../../src/node/library/engine.js";
import { emptyHistory } from "../../../../src/node/library/replication/history.js";
import { ShardLog } from "../../../../src/node/library/replication/shard-log.js";

const query = Uint8Array.of(1);
const index = { name: "books", uuid: "u" };
const search = (log: ShardLog): Promise<unknown> => log.search(query, index);
const read = (log: ShardLog): Promise<unknown> => log.use((store) => store.read(["a"], 1));

it.each([
  ["searching an open shard", "INVALID_ARGUMENT", search, false],
  ["searching a closing shard", "INTERNAL", search, true],
  ["reading from a closing shard", "INTERNAL", read, true],
] as const)("%s returns the gRPC status %s if the store fails", async (_, code, call, closes) => {
  const fail = async (): Promise<never> => {
    if (closes) await log.close();
    throw new Error("the store has failed");
  };
  const store: Partial<ShardStore> = { search: fail, read: fail, close: () => Promise.resolve() };
  const hooks = { beforeChange: () => Promise.resolve(), onError: () => undefined };
  const log: ShardLog = new ShardLog(store as ShardStore, emptyHistory, hooks);
  // The router repeats a request after INTERNAL, but not after INVALID_ARGUMENT.
  await expect(call(log)).rejects.toMatchObject({ code: status[code] });
});
