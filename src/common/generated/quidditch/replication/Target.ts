// Original file: proto/replication.proto

import type { Long } from '@grpc/proto-loader';

export interface Target {
  'protocol'?: (number);
  'engine'?: (string);
  'node_id'?: (string);
  'index_uuid'?: (string);
  'shard_id'?: (number);
  'index_version'?: (number | string | Long);
  '_index_version'?: "index_version";
}

export interface Target__Output {
  'protocol': (number);
  'engine': (string);
  'node_id': (string);
  'index_uuid': (string);
  'shard_id': (number);
  'index_version'?: (number);
  '_index_version'?: "index_version";
}
