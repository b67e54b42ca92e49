// Original file: proto/data.proto


export interface CopyPeers {
  'shard_id'?: (number);
  'node_ids'?: (string)[];
}

export interface CopyPeers__Output {
  'shard_id': (number);
  'node_ids': (string)[];
}
