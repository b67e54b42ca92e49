// Original file: proto/data.proto

import type { ShardOrder as _quidditch_data_ShardOrder, ShardOrder__Output as _quidditch_data_ShardOrder__Output } from '../../quidditch/data/ShardOrder.js';
import type { RecoverySource as _quidditch_data_RecoverySource, RecoverySource__Output as _quidditch_data_RecoverySource__Output } from '../../quidditch/data/RecoverySource.js';
import type { PeerCopy as _quidditch_data_PeerCopy, PeerCopy__Output as _quidditch_data_PeerCopy__Output } from '../../quidditch/data/PeerCopy.js';
import type { StoredIndex as _quidditch_data_StoredIndex, StoredIndex__Output as _quidditch_data_StoredIndex__Output } from '../../quidditch/data/StoredIndex.js';
import type { SnapshotSource as _quidditch_data_SnapshotSource, SnapshotSource__Output as _quidditch_data_SnapshotSource__Output } from '../../quidditch/data/SnapshotSource.js';
import type { Long } from '@grpc/proto-loader';

export interface CreateShardRequest {
  'index_name'?: (string);
  'shard_id'?: (number);
  'is_primary'?: (boolean);
  'settings'?: ({[key: string]: string});
  'order'?: (_quidditch_data_ShardOrder | null);
  'source'?: (_quidditch_data_RecoverySource);
  'primary'?: (_quidditch_data_PeerCopy | null);
  'accept_data_loss'?: (boolean);
  'shard_version'?: (number | string | Long);
  'stored_index'?: (_quidditch_data_StoredIndex | null);
  'allowed_disk_format'?: (number);
  'index_disk_format'?: (number);
  'snapshot'?: (_quidditch_data_SnapshotSource | null);
  'allows_disk_format_3'?: (boolean);
  '_shard_version'?: "shard_version";
  '_allowed_disk_format'?: "allowed_disk_format";
  '_index_disk_format'?: "index_disk_format";
  '_snapshot'?: "snapshot";
  '_allows_disk_format_3'?: "allows_disk_format_3";
}

export interface CreateShardRequest__Output {
  'index_name': (string);
  'shard_id': (number);
  'is_primary': (boolean);
  'settings': ({[key: string]: string});
  'order': (_quidditch_data_ShardOrder__Output | null);
  'source': (_quidditch_data_RecoverySource__Output);
  'primary': (_quidditch_data_PeerCopy__Output | null);
  'accept_data_loss': (boolean);
  'shard_version'?: (number);
  'stored_index': (_quidditch_data_StoredIndex__Output | null);
  'allowed_disk_format'?: (number);
  'index_disk_format'?: (number);
  'snapshot'?: (_quidditch_data_SnapshotSource__Output | null);
  'allows_disk_format_3'?: (boolean);
  '_shard_version'?: "shard_version";
  '_allowed_disk_format'?: "allowed_disk_format";
  '_index_disk_format'?: "index_disk_format";
  '_snapshot'?: "snapshot";
  '_allows_disk_format_3'?: "allows_disk_format_3";
}
