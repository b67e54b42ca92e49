// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface IndexFigures {
  'index_name'?: (string);
  'shard_ids'?: (number)[];
  'docs_counts'?: (number | string | Long)[];
  'sizes_bytes'?: (number | string | Long)[];
}

export interface IndexFigures__Output {
  'index_name': (string);
  'shard_ids': (number)[];
  'docs_counts': (number)[];
  'sizes_bytes': (number)[];
}
