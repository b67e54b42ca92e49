// Original file: proto/data.proto

import type { SnapshotSource as _quidditch_data_SnapshotSource, SnapshotSource__Output as _quidditch_data_SnapshotSource__Output } from '../../quidditch/data/SnapshotSource.js';

export interface RestoreTestOrder {
  'id'?: (string);
  'source'?: (_quidditch_data_SnapshotSource | null);
  'shard_id'?: (number);
}

export interface RestoreTestOrder__Output {
  'id': (string);
  'source': (_quidditch_data_SnapshotSource__Output | null);
  'shard_id': (number);
}
