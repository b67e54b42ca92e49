// Original file: proto/replication.proto


export interface ExpungeCopyRequest {
  'node_id'?: (string);
  'index_uuid'?: (string);
  'shard_id'?: (number);
}

export interface ExpungeCopyRequest__Output {
  'node_id': (string);
  'index_uuid': (string);
  'shard_id': (number);
}
