// Original file: proto/data.proto

import type { BulkIndexItem as _quidditch_data_BulkIndexItem, BulkIndexItem__Output as _quidditch_data_BulkIndexItem__Output } from '../../quidditch/data/BulkIndexItem.js';

export interface BulkIndexRequest {
  'index_name'?: (string);
  'shard_id'?: (number);
  'items'?: (_quidditch_data_BulkIndexItem)[];
}

export interface BulkIndexRequest__Output {
  'index_name': (string);
  'shard_id': (number);
  'items': (_quidditch_data_BulkIndexItem__Output)[];
}
