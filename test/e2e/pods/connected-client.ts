/** A gRPC client with default options that changes the cluster state through the Service. */
import assert from "node:assert/strict";
import type { RequestOptions } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";

import { Client, credentials, type ServiceError, status } from "@grpc/grpc-js";

import { unaryCall } from "../../../src/common/net/protocol/grpc-client.js";
import { wire } from "../../../src/common/net/protocol/load.js";

const { GetClusterSettings, UpdateClusterSettings } = wire.AllocationAdmin.service;
const key = "cluster.metadata.changes";
const callMs = 10_000;
const changeMsMax = 60_000;

/** Repeats a call for as long as it fails with `UNAVAILABLE`, as gRPC recommends. */
async function insist<Response>(call: (deadline: number) => Promise<Response>): Promise<Response> {
  for (const endMs = Date.now() + changeMsMax; ;) {
    try {
      return await call(Date.now() + callMs);
    } catch (thrown) {
      if ((thrown as ServiceError).code !== status.UNAVAILABLE || Date.now() > endMs) throw thrown;
    }
    await sleep(50);
  }
}

/** Returns the longest time that a change and its check took. Fails if a change is lost. */
export async function whileConnected(
  { ca, key: secret, cert }: RequestOptions,
  work: () => Promise<unknown>,
): Promise<number> {
  const security =
    ca === undefined
      ? credentials.createInsecure()
      : credentials.createSsl(ca as Buffer, secret as Buffer, cert as Buffer);
  const client = new Client("quidditch-master.search.svc.cluster.local:9301", security);
  const ended = new AbortController();
  let longestMs = 0;
  const change = async (): Promise<void> => {
    for (let count = 0; !ended.signal.aborted; count += 1) {
      const startMs = performance.now();
      const { settings } = await insist((deadline) =>
        unaryCall(client, GetClusterSettings, { request: { prefixes: [key] }, deadline }),
      );
      if (count > 0) assert.equal(settings[0]?.value, String(count - 1), "a change is lost");
      const request = { changes: [{ key, value: String(count) }] };
      await insist((deadline) => unaryCall(client, UpdateClusterSettings, { request, deadline }));
      longestMs = Math.max(longestMs, performance.now() - startMs);
      await sleep(100);
    }
  };
  const end = (): void => {
    ended.abort();
  };
  await Promise.all([change(), work().finally(end)]).finally(() => {
    end();
    client.close();
  });
  return longestMs;
}
