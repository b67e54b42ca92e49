// Original file: proto/snapshots.proto

import type { RestoredIndex as _quidditch_master_RestoredIndex, RestoredIndex__Output as _quidditch_master_RestoredIndex__Output } from '../../quidditch/master/RestoredIndex.js';

export interface RestoreSnapshotResponse {
  'snapshot'?: (string);
  'indices'?: (_quidditch_master_RestoredIndex)[];
  'warnings'?: (string)[];
}

export interface RestoreSnapshotResponse__Output {
  'snapshot': (string);
  'indices': (_quidditch_master_RestoredIndex__Output)[];
  'warnings': (string)[];
}
