/**
 * Outcomes of commands. A rejection is a return value, because the state machine (`apply` in
 * commands.ts) never throws for a command. Rejections are not stored in the state, so their texts
 * may differ between releases.
 */
import type { ErrorCode, ErrorDetails } from "../../common/base/errors.js";
import type { Backend, IndexRecord } from "../../common/model/model.js";

/** A rejected command, or a rejected item of a batch, has not changed the state. */
export interface Rejection {
  readonly code: ErrorCode;
  readonly message: string;
  readonly details: ErrorDetails;
}

export type ItemResult = { readonly ok: true } | ({ readonly ok: false } & Rejection);

export type CommandResult =
  | {
      readonly ok: true;
      /** UUID of the index that was created, changed or deleted, or empty. */
      readonly indexUuid: string;
      /** One for each item of a batch, in the same order; empty for other commands. */
      readonly items: readonly ItemResult[];
    }
  | ({ readonly ok: false } & Rejection);

export const accepted: ItemResult = { ok: true };

export function done(indexUuid = ""): CommandResult {
  return { ok: true, indexUuid, items: [] };
}

export function doneItems(items: readonly ItemResult[]): CommandResult {
  return { ok: true, indexUuid: "", items };
}

export function rejected(why: Rejection): { readonly ok: false } & Rejection {
  return { ok: false, ...why };
}

/** For functions that return either their result or a rejection. No result has a field `code`. */
export function isRejection(value: object): value is Rejection {
  return "code" in value;
}

export function rejection(code: ErrorCode, message: string, details: ErrorDetails = {}): Rejection {
  return { code, message, details };
}

/** Existing clients search for "not found" in this message. */
export function indexNotFound(name: string): Rejection {
  return rejection("index_not_found", `index not found: ${name}`, { index: name });
}

export function indexUuidNotFound(name: string, uuid: string): Rejection {
  return rejection(
    "index_not_found",
    `index not found: ${name} with uuid ${uuid}; it was deleted or recreated, read it again`,
    { index: name, indexUuid: uuid },
  );
}

export function shardNotFound(index: IndexRecord, shard: number, what: string): Rejection {
  const text = `shard [${index.name}][${String(shard)}]: ${what}`;
  return rejection("shard_not_found", text, { index: index.name, shard });
}

export function nodeNotFound(nodeId: string): Rejection {
  const text = `node not found: ${nodeId}; it must register first`;
  return rejection("node_not_found", text, { nodeId });
}

export function clusterMovedRejection(backend: Backend): Rejection {
  const where = backend === "raft" ? "masters in Raft mode" : "masters in Kubernetes mode";
  return rejection("wrong_state", `the cluster has moved to ${where}: connect to one of them`, {
    home: backend,
  });
}

export function epochMismatch(epoch: number, current: number): Rejection {
  return rejection(
    "wrong_state",
    `the command is from leadership epoch ${String(epoch)}, but the current epoch is ${String(current)}; discard it`,
    { epoch, currentEpoch: current },
  );
}
