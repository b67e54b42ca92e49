// Original file: proto/data.proto


export interface CompareCopyRequest {
  'index_uuid'?: (string);
  'shard_id'?: (number);
  'other_history'?: (string);
}

export interface CompareCopyRequest__Output {
  'index_uuid': (string);
  'shard_id': (number);
  'other_history': (string);
}
