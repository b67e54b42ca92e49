// Original file: proto/allocation.proto


export interface DiscardIndexRequest {
  'index_name'?: (string);
  'node_ids'?: (string)[];
  'accept_data_loss'?: (boolean);
  'dry_run'?: (boolean);
  'shard_id'?: (number);
  '_shard_id'?: "shard_id";
}

export interface DiscardIndexRequest__Output {
  'index_name': (string);
  'node_ids': (string)[];
  'accept_data_loss': (boolean);
  'dry_run': (boolean);
  'shard_id'?: (number);
  '_shard_id'?: "shard_id";
}
