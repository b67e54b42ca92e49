// Original file: proto/data.proto

import type { ShardSearchStats as _quidditch_data_ShardSearchStats, ShardSearchStats__Output as _quidditch_data_ShardSearchStats__Output } from '../../quidditch/data/ShardSearchStats.js';
import type { SearchHits as _quidditch_data_SearchHits, SearchHits__Output as _quidditch_data_SearchHits__Output } from '../../quidditch/data/SearchHits.js';
import type { Long } from '@grpc/proto-loader';

export interface SearchResponse {
  'took_millis'?: (number | string | Long);
  'timed_out'?: (boolean);
  'shards'?: (_quidditch_data_ShardSearchStats | null);
  'hits'?: (_quidditch_data_SearchHits | null);
}

export interface SearchResponse__Output {
  'took_millis': (number);
  'timed_out': (boolean);
  'shards': (_quidditch_data_ShardSearchStats__Output | null);
  'hits': (_quidditch_data_SearchHits__Output | null);
}
