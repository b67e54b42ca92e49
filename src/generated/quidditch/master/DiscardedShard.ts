// Original file: proto/allocation.proto


export interface DiscardedShard {
  'shard_id'?: (number);
  'node_id'?: (string);
}

export interface DiscardedShard__Output {
  'shard_id': (number);
  'node_id': (string);
}
