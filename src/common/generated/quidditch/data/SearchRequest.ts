// Original file: proto/data.proto


export interface SearchRequest {
  'index_name'?: (string);
  'shard_id'?: (number);
  'query'?: (Buffer | Uint8Array | string);
  'from'?: (number);
  'size'?: (number);
  'sort'?: (string)[];
  'track_total_hits'?: (boolean);
  'filter_expression'?: (Buffer | Uint8Array | string);
}

export interface SearchRequest__Output {
  'index_name': (string);
  'shard_id': (number);
  'query': (Buffer);
  'from': (number);
  'size': (number);
  'sort': (string)[];
  'track_total_hits': (boolean);
  'filter_expression': (Buffer);
}
