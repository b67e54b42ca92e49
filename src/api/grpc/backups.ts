/**
 * The handler of ReadBackup, which streams the cluster state in parts, as fast as the client reads
 * them. Meanwhile, the member keeps this version of the state in memory, so the call fails if the
 * client reads too slowly.
 */
import type { ServerWritableStream } from "@grpc/grpc-js";

import { MasterError } from "../../base/errors.js";
import type { BackupPiece, RunningBackup } from "../../cluster/member.js";
import type { HandlerRequest, HandlerResponse } from "../../net/protocol/methods.js";
import type { ServerDeps } from "../deps.js";
import { backupMsMax, backupSilenceMs, backupsMax } from "../limits.js";
import type { Gate } from "./call.js";
import type { CallContext } from "../call-context.js";
import { cancelledError, stoppingError } from "../call-errors.js";

export type BackupCall = ServerWritableStream<
  HandlerRequest<"ReadBackup">,
  HandlerResponse<"ReadBackup">
>;

export function readBackup(
  deps: ServerDeps,
  gate: Gate,
): (call: BackupCall, context: CallContext) => Promise<void> {
  let runningCount = 0;
  return async (call, context) => {
    if (runningCount >= backupsMax) {
      const text = `this member is already sending ${String(backupsMax)} backups, the maximum: use another member`;
      throw new MasterError("overloaded", text);
    }
    runningCount += 1;
    try {
      await new BackupSender(call, context, { deps, gate }).run();
    } finally {
      runningCount -= 1;
    }
  };
}

class BackupSender {
  readonly #call: BackupCall;
  readonly #context: CallContext;
  readonly #deps: ServerDeps;
  readonly #gate: Gate;
  readonly #readDeadlineMs: number;

  constructor(
    call: BackupCall,
    context: CallContext,
    { deps, gate }: { readonly deps: ServerDeps; readonly gate: Gate },
  ) {
    this.#call = call;
    this.#context = context;
    this.#deps = deps;
    this.#gate = gate;
    this.#readDeadlineMs = deps.clock.monotonicMs() + backupMsMax;
  }

  async run(): Promise<void> {
    const { backups, log, clock } = this.#deps;
    if (backups === undefined)
      throw new MasterError("unimplemented", "this program cannot create backups");
    const { deadlineMs, signal, origin } = this.#context;
    const startedMs = clock.monotonicMs();
    const backup = await backups.backup({ deadlineMs, signal });
    const { version } = backup;
    const { changeFacts } = this.#context;
    if (changeFacts !== undefined) changeFacts.version = version;
    let bytes = 0;
    for (const piece of backup.pieces) {
      this.#throwIfEnded();
      await this.#send(messageOf(piece, bytes === 0 ? backup : undefined));
      bytes += piece.bytes.byteLength;
    }
    const elapsedMs = Math.round(clock.monotonicMs() - startedMs);
    log.info({ event: "backup-sent", version, bytes, elapsedMs, origin }, "a backup was sent");
  }

  #throwIfEnded(): void {
    if (this.#context.signal.aborted) throw cancelledError();
    if (this.#gate.stopping) throw stoppingError("leader_lost");
    if (this.#deps.clock.monotonicMs() < this.#readDeadlineMs) return;
    const text = `the backup was not read within ${String(backupMsMax / 60_000)} minutes`;
    throw new MasterError("leader_lost", text);
  }

  /** Resolves when the message was sent, so that the next one can be encoded. */
  async #send(message: HandlerResponse<"ReadBackup">): Promise<void> {
    const { signal } = this.#context;
    await new Promise<void>((resolve, reject) => {
      const end = (error?: MasterError): void => {
        timer.cancel();
        signal.removeEventListener("abort", onAbort);
        if (error === undefined) resolve();
        else reject(error);
      };
      const onAbort = (): void => {
        end(cancelledError());
      };
      const timer = this.#deps.clock.after(backupSilenceMs, () => {
        const text = `the client has read nothing of the backup for ${String(backupSilenceMs / 1000)} s`;
        end(new MasterError("leader_lost", text));
      });
      signal.addEventListener("abort", onAbort, { once: true });
      this.#call.write(message, () => {
        end();
      });
      if (signal.aborted) onAbort();
    });
  }
}

function messageOf(
  { bytes, itemsCount }: BackupPiece,
  summary: RunningBackup | undefined,
): HandlerResponse<"ReadBackup"> {
  const data = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (summary === undefined) return { data, items_count: itemsCount };
  const { clusterUuid, clusterName, version, takenAtMs } = summary;
  return {
    data,
    items_count: itemsCount,
    summary: {
      cluster_uuid: clusterUuid,
      cluster_name: clusterName,
      version,
      taken_at_ms: takenAtMs,
      items_count: summary.itemsCount,
    },
  };
}
