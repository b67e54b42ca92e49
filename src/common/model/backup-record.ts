/**
 * Records of completed backups in the cluster state, so that masters can report an overdue backup.
 */
import { list, natural, object, type Codec } from "./codec.js";

export interface BackupRecord {
  readonly version: number;
  /** Wall-clock time at which the completed backup was recorded in the state. */
  readonly atMs: number;
}
export const backupsCodec: Codec<readonly BackupRecord[]> = list(
  object<BackupRecord>({ version: natural, atMs: natural }),
);
