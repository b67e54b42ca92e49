/** Runs in the thread of a repository: compresses and checks objects, and calls the store. */
import { constants, getPriority, setPriority } from "node:os";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { parentPort } from "node:worker_threads";

import { errorText } from "../../../common/base/errors.js";
import {
  BadObjectError,
  type ListRequest,
  type ObjectFault,
  type ObjectStore,
  type SealedStore,
} from "../../../common/repository/object-store.js";
import { sealedStore } from "../../../common/repository/sealing.js";

export type StoreCall =
  | { readonly method: "write"; readonly key: string; readonly content: Uint8Array }
  | { readonly method: "read" | "delete"; readonly key: string }
  | { readonly method: "list"; readonly request: ListRequest };

export interface StoreRequest {
  readonly id: number;
  readonly call: StoreCall | "abort";
}

type Outcome =
  | { readonly result: unknown; readonly moved?: ArrayBuffer[] }
  | { readonly key: string; readonly fault: ObjectFault }
  | { readonly error: string };

/** Each call gets one reply, even after it was aborted. */
export type StoreReply = Outcome & { readonly id: number };

export function serveStore(objects: ObjectStore): void {
  lowerPriority();
  const collectGarbage = youngCollector();
  const store = sealedStore(objects);
  const running = new Map<number, AbortController>();
  parentPort?.on("message", ({ id, call }: StoreRequest) => {
    if (call === "abort") {
      running.get(id)?.abort();
      return;
    }
    const aborter = new AbortController();
    running.set(id, aborter);
    const reply = (outcome: Outcome): void => {
      running.delete(id);
      parentPort?.postMessage({ id, ...outcome }, "moved" in outcome ? outcome.moved : []);
      if (call.method === "write" || call.method === "read") setImmediate(collectGarbage);
    };
    run(store, call, aborter.signal).then(reply, (error: unknown) => {
      const isBad = error instanceof BadObjectError;
      reply(isBad ? { key: error.key, fault: error.fault } : { error: errorText(error) });
    });
  });
}

async function run(store: SealedStore, call: StoreCall, signal: AbortSignal): Promise<Outcome> {
  switch (call.method) {
    case "write":
      try {
        return { result: await store.write(call.key, call.content, signal) };
      } finally {
        // During a long upload, the content has left the young generation.
        (call.content.buffer as ArrayBuffer).transfer(0);
      }
    case "read": {
      const result = await store.read(call.key, signal);
      const { buffer, length } = result.content;
      // Small contents share their buffer, so they are copied.
      if (length === buffer.byteLength) return { result, moved: [buffer as ArrayBuffer] };
      return { result: { ...result, content: new Uint8Array(result.content) } };
    }
    case "list":
      return { result: await store.list(call.request, signal) };
    case "delete":
      await store.delete(call.key, signal);
      return { result: undefined };
  }
}

/** The thread creates few objects, so V8 would keep about 60 MiB of unused buffers. */
function youngCollector(): () => void {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as (options: { type: "minor" }) => void;
  return () => {
    collect({ type: "minor" });
  };
}

/** Lets writes and searches run first. Only Linux has a priority for each thread. */
function lowerPriority(): void {
  if (process.platform !== "linux") return;
  try {
    setPriority(Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL));
  } catch (error) {
    // A sandbox can forbid this system call.
    if ((error as NodeJS.ErrnoException).code !== "ERR_SYSTEM_ERROR") throw error;
  }
}
