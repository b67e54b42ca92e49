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
}
