// Original file: proto/allocation.proto


export interface MoveCopyCommand {
  'index_name'?: (string);
  'shard_id'?: (number);
  'from_node'?: (string);
  'to_node'?: (string);
}

export interface MoveCopyCommand__Output {
  'index_name': (string);
  'shard_id': (number);
  'from_node': (string);
  'to_node': (string);
}
