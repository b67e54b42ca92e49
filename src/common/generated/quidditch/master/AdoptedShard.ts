// Original file: proto/allocation.proto


export interface AdoptedShard {
  'shard_id'?: (number);
  'node_id'?: (string);
  'is_away'?: (boolean);
}

export interface AdoptedShard__Output {
  'shard_id': (number);
  'node_id': (string);
  'is_away': (boolean);
}
