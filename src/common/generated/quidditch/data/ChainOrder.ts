// Original file: proto/data.proto


export interface ChainOrder {
  'repository'?: (string);
  'index_uuid'?: (string);
  'shard_id'?: (number);
  'chain'?: (string);
  'follows'?: (boolean);
  'snapshot_id'?: (string);
  'flush_id'?: (string);
  'keeps_chain'?: (boolean);
  'begins_chain'?: (boolean);
  'prefers_whole_log'?: (boolean);
  '_prefers_whole_log'?: "prefers_whole_log";
}

export interface ChainOrder__Output {
  'repository': (string);
  'index_uuid': (string);
  'shard_id': (number);
  'chain': (string);
  'follows': (boolean);
  'snapshot_id': (string);
  'flush_id': (string);
  'keeps_chain': (boolean);
  'begins_chain': (boolean);
  'prefers_whole_log'?: (boolean);
  '_prefers_whole_log'?: "prefers_whole_log";
}
