// Original file: proto/admin.proto

import type { BackupSummary as _quidditch_master_BackupSummary, BackupSummary__Output as _quidditch_master_BackupSummary__Output } from '../../quidditch/master/BackupSummary.js';
import type { Long } from '@grpc/proto-loader';

export interface ReadBackupResponse {
  'data'?: (Buffer | Uint8Array | string);
  'items_count'?: (number | string | Long);
  'summary'?: (_quidditch_master_BackupSummary | null);
}

export interface ReadBackupResponse__Output {
  'data': (Buffer);
  'items_count': (number);
  'summary': (_quidditch_master_BackupSummary__Output | null);
}
