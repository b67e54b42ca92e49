// Original file: proto/allocation.proto


export interface CancelCopyCommand {
  'index_name'?: (string);
  'shard_id'?: (number);
  'node_id'?: (string);
}

export interface CancelCopyCommand__Output {
  'index_name': (string);
  'shard_id': (number);
  'node_id': (string);
}
