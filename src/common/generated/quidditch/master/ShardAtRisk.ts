// Original file: proto/allocation.proto


export interface ShardAtRisk {
  'index_name'?: (string);
  'shard_id'?: (number);
  'why'?: (string);
}

export interface ShardAtRisk__Output {
  'index_name': (string);
  'shard_id': (number);
  'why': (string);
}
