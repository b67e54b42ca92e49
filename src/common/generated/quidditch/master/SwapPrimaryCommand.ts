// Original file: proto/allocation.proto


export interface SwapPrimaryCommand {
  'index_name'?: (string);
  'shard_id'?: (number);
  'node_id'?: (string);
}

export interface SwapPrimaryCommand__Output {
  'index_name': (string);
  'shard_id': (number);
  'node_id': (string);
}
