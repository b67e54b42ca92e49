/** The backups that the state lists, so that overdue ones can be reported. */
import { list, natural, object, withText, type TextCodec } from "./codec.js";

export interface BackupRecord {
  /** Version of the state in the backup. */
  readonly version: number;
  /** Time of the report that the backup is complete. */
  readonly atMs: number;
}
export const backupsCodec: TextCodec<readonly BackupRecord[]> = withText(
  list(object<BackupRecord>({ version: natural, atMs: natural })),
);
