// Original file: proto/replication.proto


export interface Target {
  'protocol'?: (number);
  'engine'?: (string);
  'node_id'?: (string);
  'index_uuid'?: (string);
  'shard_id'?: (number);
}

export interface Target__Output {
  'protocol': (number);
  'engine': (string);
  'node_id': (string);
  'index_uuid': (string);
  'shard_id': (number);
}
