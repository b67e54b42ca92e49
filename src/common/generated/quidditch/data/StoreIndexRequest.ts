// Original file: proto/data.proto

import type { ShardOrder as _quidditch_data_ShardOrder, ShardOrder__Output as _quidditch_data_ShardOrder__Output } from '../../quidditch/data/ShardOrder.js';
import type { StoredIndex as _quidditch_data_StoredIndex, StoredIndex__Output as _quidditch_data_StoredIndex__Output } from '../../quidditch/data/StoredIndex.js';

export interface StoreIndexRequest {
  'index_name'?: (string);
  'shard_id'?: (number);
  'order'?: (_quidditch_data_ShardOrder | null);
  'stored_index'?: (_quidditch_data_StoredIndex | null);
}

export interface StoreIndexRequest__Output {
  'index_name': (string);
  'shard_id': (number);
  'order': (_quidditch_data_ShardOrder__Output | null);
  'stored_index': (_quidditch_data_StoredIndex__Output | null);
}
