// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface CopyConversion {
  'index_name'?: (string);
  'shard_id'?: (number);
  'node_id'?: (string);
  'docs_done'?: (number | string | Long);
  'docs_total'?: (number | string | Long);
  'problem'?: (string);
  '_docs_done'?: "docs_done";
}

export interface CopyConversion__Output {
  'index_name': (string);
  'shard_id': (number);
  'node_id': (string);
  'docs_done'?: (number);
  'docs_total': (number);
  'problem': (string);
  '_docs_done'?: "docs_done";
}
