// Original file: proto/allocation.proto


export interface DiscardedShard {
  'shard_id'?: (number);
  'node_id'?: (string);
  'lost_text'?: (string);
  '_lost_text'?: "lost_text";
}

export interface DiscardedShard__Output {
  'shard_id': (number);
  'node_id': (string);
  'lost_text'?: (string);
  '_lost_text'?: "lost_text";
}
