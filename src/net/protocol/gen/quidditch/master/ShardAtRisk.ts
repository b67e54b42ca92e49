// Original file: proto/allocation.proto


export interface ShardAtRisk {
  'index_name'?: (string);
  'shard_id'?: (number);
  'why'?: (string);
  'is_other_copy_opening'?: (boolean);
}

export interface ShardAtRisk__Output {
  'index_name': (string);
  'shard_id': (number);
  'why': (string);
  'is_other_copy_opening': (boolean);
}
