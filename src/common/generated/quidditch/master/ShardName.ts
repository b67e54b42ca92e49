// Original file: proto/allocation.proto


export interface ShardName {
  'index_name'?: (string);
  'shard_id'?: (number);
}

export interface ShardName__Output {
  'index_name': (string);
  'shard_id': (number);
}
