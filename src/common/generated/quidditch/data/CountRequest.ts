// Original file: proto/data.proto


export interface CountRequest {
  'index_name'?: (string);
  'shard_id'?: (number);
  'query'?: (Buffer | Uint8Array | string);
  'filter_expression'?: (Buffer | Uint8Array | string);
}

export interface CountRequest__Output {
  'index_name': (string);
  'shard_id': (number);
  'query': (Buffer);
  'filter_expression': (Buffer);
}
