// Original file: proto/allocation.proto


export interface AllocateReplicaCommand {
  'index_name'?: (string);
  'shard_id'?: (number);
  'node_id'?: (string);
}

export interface AllocateReplicaCommand__Output {
  'index_name': (string);
  'shard_id': (number);
  'node_id': (string);
}
