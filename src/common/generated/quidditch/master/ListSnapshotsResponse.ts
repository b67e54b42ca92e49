// Original file: proto/snapshots.proto

import type { SnapshotInfo as _quidditch_master_SnapshotInfo, SnapshotInfo__Output as _quidditch_master_SnapshotInfo__Output } from '../../quidditch/master/SnapshotInfo.js';

export interface ListSnapshotsResponse {
  'snapshots'?: (_quidditch_master_SnapshotInfo)[];
  'warnings'?: (string)[];
  'next_page_token'?: (string);
  '_next_page_token'?: "next_page_token";
}

export interface ListSnapshotsResponse__Output {
  'snapshots': (_quidditch_master_SnapshotInfo__Output)[];
  'warnings': (string)[];
  'next_page_token'?: (string);
  '_next_page_token'?: "next_page_token";
}
