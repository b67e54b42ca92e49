// Original file: proto/allocation.proto


export interface AllocatePrimaryCommand {
  'index_name'?: (string);
  'shard_id'?: (number);
  'node_id'?: (string);
  'accept_data_loss'?: (boolean);
  'replaces_active'?: (boolean);
}

export interface AllocatePrimaryCommand__Output {
  'index_name': (string);
  'shard_id': (number);
  'node_id': (string);
  'accept_data_loss': (boolean);
  'replaces_active': (boolean);
}
