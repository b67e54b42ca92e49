// Original file: proto/data.proto


export interface CopyLoad {
  'index_name'?: (string);
  'shard_id'?: (number);
  'allocation_id'?: (string);
  'search_ms_per_sec'?: (number | string);
  'write_ms_per_sec'?: (number | string);
}

export interface CopyLoad__Output {
  'index_name': (string);
  'shard_id': (number);
  'allocation_id': (string);
  'search_ms_per_sec': (number);
  'write_ms_per_sec': (number);
}
