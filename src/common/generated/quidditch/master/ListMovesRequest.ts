// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface ListMovesRequest {
  'index_name'?: (string);
  'shard_id'?: (number);
  'since_version'?: (number | string | Long);
  'page_size'?: (number);
  'page_token'?: (string);
}

export interface ListMovesRequest__Output {
  'index_name': (string);
  'shard_id': (number);
  'since_version': (number);
  'page_size': (number);
  'page_token': (string);
}
