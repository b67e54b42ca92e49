/**
 * The handler of ReadBackup, which streams the cluster state in parts, as fast as the client reads
 * them. Meanwhile, the member keeps this version of the state in memory, so the call fails if the
 * client reads too slowly.
 */
import type { ServerWritableStream } from "@grpc/grpc-js";

import type { CancelSignal } from "../../../common/base/cancel-signal.js";
import type { Clock } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import type { BackupPiece, RunningBackup } from "../../cluster/member.js";
import type { HandlerRequest, HandlerResponse } from "../../../common/net/protocol/methods.js";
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
      await sendBackup(call, context, deps, gate);
    } finally {
      runningCount -= 1;
    }
  };
}

async function sendBackup(
  call: BackupCall,
  { deadlineMs, signal, origin, changeFacts }: CallContext,
  { backups, log, clock }: ServerDeps,
  gate: Gate,
): Promise<void> {
  if (backups === undefined)
    throw new MasterError("unimplemented", "this program cannot create backups");
  const startedMs = clock.monotonicMs();
  const backup = await backups.backup({ deadlineMs, signal });
  const { version } = backup;
  if (changeFacts !== undefined) changeFacts.version = version;
  let bytes = 0;
  for (const piece of backup.pieces) {
    if (signal.aborted) throw cancelledError();
    if (gate.stopping) throw stoppingError("leader_lost");
    if (clock.monotonicMs() >= startedMs + backupMsMax) {
      const text = `the backup was not read within ${String(backupMsMax / 60_000)} minutes`;
      throw new MasterError("leader_lost", text);
    }
    await send(call, messageOf(piece, bytes === 0 ? backup : undefined), signal, clock);
    bytes += piece.bytes.byteLength;
  }
  const elapsedMs = Math.round(clock.monotonicMs() - startedMs);
  log.info({ event: "backup-sent", version, bytes, elapsedMs, origin }, "a backup was sent");
}

/** Resolves when the message was sent, so that the next one can be encoded. */
function send(
  call: BackupCall,
  message: HandlerResponse<"ReadBackup">,
  signal: CancelSignal,
  clock: Clock,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const end = (error?: MasterError): void => {
      timer.cancel();
      signal.removeEventListener("abort", onAbort);
      if (error === undefined) resolve();
      else reject(error);
    };
    const onAbort = (): void => {
      end(cancelledError());
    };
    const timer = clock.after(backupSilenceMs, () => {
      const text = `the client has read nothing of the backup for ${String(backupSilenceMs / 1000)} s`;
      end(new MasterError("leader_lost", text));
    });
    signal.addEventListener("abort", onAbort, { once: true });
    call.write(message, () => {
      end();
    });
    if (signal.aborted) onAbort();
  });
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
