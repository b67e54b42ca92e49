// Original file: proto/allocation.proto


export interface ExplainShardRequest {
  'index_name'?: (string);
  'shard_id'?: (number);
  'slot'?: (number);
  'nodes_max'?: (number);
  '_slot'?: "slot";
}

export interface ExplainShardRequest__Output {
  'index_name': (string);
  'shard_id': (number);
  'slot'?: (number);
  'nodes_max': (number);
  '_slot'?: "slot";
}
