// Original file: proto/allocation.proto


export interface BusyShard {
  'index_name'?: (string);
  'shard_id'?: (number);
  'search_ms_per_sec'?: (number | string);
  'write_ms_per_sec'?: (number | string);
}

export interface BusyShard__Output {
  'index_name': (string);
  'shard_id': (number);
  'search_ms_per_sec': (number);
  'write_ms_per_sec': (number);
}
